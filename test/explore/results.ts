/**
 * Runs scenarios, and keeps their results in a file with one line of JSON for each.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { exists } from "../hosts/place.ts";
import { spawn, within } from "../hosts/process.ts";
import type { Verdict } from "./findings.ts";
import { lineOf } from "./scenario.ts";
import type { Job, Played } from "./worker.ts";

export interface Result extends Played {
  /** The scenario in the format of `lineOf`. */
  readonly scenario: string;
  /** The seed of a drawn scenario. The scenarios of a seed are numbered from 1. */
  readonly seed?: number;
  readonly number?: number;
  readonly commit: string;
  readonly time: string;
  readonly seconds: number;
  /** The folder with the evidence. It is omitted if the scenario has passed. */
  readonly folder?: string;
}

const WORKER = fileURLToPath(new URL("./worker.ts", import.meta.url));
const WORKER_MS = 30 * 60_000;

/** Plays a scenario. Its folder is deleted if it passes, unless `keep` is set. */
export async function resultOf(job: Job, keep = false): Promise<Result> {
  const began = new Date();
  const worker = spawn([Deno.execPath(), "run", "-qA", "--no-check", WORKER, JSON.stringify(job)]);
  if (await within(worker.exited, WORKER_MS) === undefined) worker.kill("SIGTERM");
  const { code, stdout, stderr } = await worker.exited;
  const played: Played = code === 0
    ? JSON.parse(stdout.trimEnd().split("\n").at(-1) ?? "")
    : { outcome: "harness", findings: [], error: `exit code ${code}: ${stderr}`, notes: [], cpuSeconds: 0 };
  const isKept = keep || played.outcome !== "passed";
  if (!isKept) await Deno.remove(job.folder, { recursive: true });
  return {
    scenario: lineOf(job.scenario),
    commit: job.program.commit,
    time: began.toISOString(),
    seconds: Math.round((Date.now() - +began) / 1000),
    ...played,
    ...isKept && { folder: job.folder },
  };
}

export const readResults = (file: string): readonly Result[] =>
  exists(file)
    ? Deno.readTextFileSync(file).split("\n").filter((line) => line !== "").map((line) => JSON.parse(line))
    : [];

export function resultText(result: Result): string {
  const cut = (text: string) => text.replace(/\s+/g, " ").slice(0, 700);
  return [
    `${result.outcome.padEnd(9)} ${
      result.number === undefined ? "" : `#${result.number} `
    }${result.scenario} (${result.seconds} s, ${result.cpuSeconds} s CPU)`,
    ...result.findings.map(({ check, text }) => `  ${check}: ${cut(text)}`),
    ...result.error === undefined ? [] : [`  error: ${cut(result.error)}`],
    ...result.notes.map((note) => `  note: ${cut(note)}`),
    ...result.folder === undefined ? [] : [`  evidence: ${result.folder}`],
    ...result.outcome === "passed" ? [] : [`  replay: deno task explore '${result.scenario}'`],
  ].join("\n");
}

/**
 * Summarizes the drawn scenarios in groups of a hundred, in the order in which they were first played. Each
 * counts with its first result that is not a harness error. `failing` counts those whose latest result is a
 * failure.
 */
export function summaryOf(results: readonly Result[]): string {
  const scenarios = [
    ...Map.groupBy(results.filter((r) => r.number !== undefined), (r) => r.scenario).values(),
  ]
    .map((all) => ({ all, judged: all.filter((r) => r.outcome !== "harness") }));
  const rows = [["scenarios", "passed", "dangerous", "other", "harness", "failing"]];
  for (let at = 0; at < scenarios.length; at += 100) {
    const part = scenarios.slice(at, at + 100);
    const count = (outcome: Verdict) =>
      part.filter(({ judged }) => (judged[0]?.outcome ?? "harness") === outcome).length;
    const failing = part.filter(({ judged }) => (judged.at(-1)?.outcome ?? "passed") !== "passed").length;
    const counts = [count("passed"), count("dangerous"), count("other"), count("harness"), failing];
    rows.push([`${at + 1}-${at + part.length}`, ...counts.map(String)]);
  }
  const firsts = scenarios.flatMap(({ judged }) => judged.slice(0, 1));
  const costs = [...Map.groupBy(firsts, (r) => r.scenario.split(" ")[0])].map(([service, all]) => {
    const median = all.map((r) => r.seconds).toSorted((a, b) => a - b)[all.length >> 1];
    const cpu = all.reduce((sum, r) => sum + r.cpuSeconds, 0) / all.length;
    return `${service}: ${all.length} scenarios, median ${median} s, mean ${cpu.toFixed(1)} s CPU`;
  });
  return [...rows.map((row) => row.map((cell) => cell.padStart(10)).join("")), ...costs].join("\n");
}

/**
 * `quorate journal` on a new journal, and on more equal refusals than the rotation would keep. Both consist of copies of real runs.
 *
 * @module
 */
import { gunzipSync } from "node:zlib";
import type { Event } from "../../../src/model/runs/event.ts";
import { statePaths } from "../../../src/state/paths.ts";
import { Series } from "./series.ts";

const RECORDED = new URL("../../../test/unit/released/journal-5fc607d4.jsonl.gz", import.meta.url);
const RUN_EVERY_MS = 60_000;
/** With the default rotation, a full journal has six files. */
const FILES = 6;

type Run = readonly Event[];

export async function journals(dir: string, rounds: number): Promise<readonly Series[]> {
  const inputs = [
    { title: "new", run: recordedRun("converged"), copies: 1 },
    { title: "100,000 equal refusals", run: recordedRun("quorumLost"), copies: 100_000 },
  ];
  const all: Series[] = [];
  for (const { title, run, copies } of inputs) {
    const state = await Deno.makeTempDir({ dir });
    writeJournal(state, run, copies);
    // `journal` reads no config.
    const series = new Series({ title, config: "/dev/null", state }, rounds);
    await series.measure("journal");
    all.push(series);
  }
  return all;
}

/** The recorded run with this outcome. */
function recordedRun(outcome: "converged" | "quorumLost"): Run {
  const lines = gunzipSync(Deno.readFileSync(RECORDED)).toString().trim().split("\n");
  const events = lines.map((line): Event => JSON.parse(line));
  const end = events.find((event) => event.event === "runEnded" && event.outcome === outcome);
  return events.filter(({ run }) => run === end?.run);
}

/** Writes copies of a run, one for each minute until now. */
function writeJournal(state: string, run: Run, copies: number): void {
  const base = statePaths(state).journal;
  const copyAt = (time: string): string => {
    const own = { time, run: crypto.randomUUID(), service: "kv" };
    return run.map((event) => `${JSON.stringify({ ...event, ...own })}\n`).join("");
  };
  const perFile = Math.ceil(copies / FILES);
  const nowMs = Date.now();
  for (let age = 0; age * perFile < copies; age++) {
    const lines: string[] = [];
    for (let ago = Math.min(copies, (age + 1) * perFile); ago > age * perFile; ago--) {
      lines.push(copyAt(new Date(nowMs - ago * RUN_EVERY_MS).toISOString()));
    }
    Deno.writeTextFileSync(age === 0 ? base : `${base}.${age}`, lines.join(""), { mode: 0o600 });
  }
}

/**
 * Fills a state directory as long use does: the journal with copies of real runs, and the history with a busy year.
 *
 * @module
 */
import { gunzipSync } from "node:zlib";
import type { Event } from "../../../src/model/runs/event.ts";
import { statePaths } from "../../../src/state/paths.ts";
import { cluster, CRASHED, Night, OUTAGE } from "../../../test/files/features/history/kit.ts";

/** The service of the history. */
export const SERVICE = "kv";

const RECORDED = new URL("../../../test/unit/released/journal-5fc607d4.jsonl.gz", import.meta.url);
const RUN_EVERY_MS = 60_000;
/** With the default rotation, a full journal has six files of 10 MiB. */
const FILES = 6;
const FULL_BYTES = FILES * 10 * 1024 ** 2;

type Run = readonly Event[];

/** The recorded run with this outcome. */
export function recordedRun(outcome: "converged" | "quorumLost"): Run {
  const lines = gunzipSync(Deno.readFileSync(RECORDED)).toString().trim().split("\n");
  const events = lines.map((line): Event => JSON.parse(line));
  const end = events.find((event) => event.event === "runEnded" && event.outcome === outcome);
  return events.filter(({ run }) => run === end?.run);
}

/** How many copies of this run fill the journal. */
export const copiesToFill = (run: Run): number => Math.floor(FULL_BYTES / JSON.stringify(run).length);

/** Replaces the journal by copies of a run, one for each minute until now. */
export function writeJournal(state: string, run: Run, copies: number): void {
  Deno.mkdirSync(state, { recursive: true, mode: 0o700 });
  const base = statePaths(state).journal;
  const copyAt = (time: string): string => {
    const own = { time, run: crypto.randomUUID(), service: SERVICE };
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

/** Records days with a backup every hour, an incident every day, and a rolling restart every week. */
export function writeHistory(state: string, days: number): void {
  const night = new Night(state);
  night.nowMs = Date.now() - (days + 1) * 86_400_000;
  const healthy = cluster();
  for (let day = 0; day < days; day++) {
    for (let hour = 0; hour < 24; hour++) night.change(night.check(3_597, healthy), "task", "backup on n2");
    const isOutage = day % 30 === 0;
    const down = cluster({ n2: CRASHED, ...isOutage && { n3: CRASHED } });
    night.change(night.check(30, down, isOutage ? OUTAGE : undefined), "restart", "n2", healthy);
    for (const node of day % 7 === 0 ? ["n3", "n2", "n1"] : []) {
      night.change(night.run(1), "repairConfig", node, cluster({ [node]: CRASHED }), healthy);
    }
    night.check(1, healthy);
  }
}

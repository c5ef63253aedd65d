/**
 * `quorate journal` on a new and on a full journal, and on more equal refusals than the rotation would keep.
 *
 * @module
 */
import { copiesToFill, recordedRun, SERVICE, writeHistory, writeJournal } from "./old_state.ts";
import { Series } from "./series.ts";

const COMMANDS = [
  "journal",
  `journal ${SERVICE}`,
  "journal -o markdown",
  "journal --since 365d",
  "journal --since 365d -o json",
  "journal --since 365d -v",
];

export async function journals(dir: string): Promise<readonly Series[]> {
  const repair = recordedRun("converged");
  const inputs = [
    { title: "new", run: repair, copies: 1, days: 1 },
    { title: "full, and a year of history", run: repair, copies: copiesToFill(repair), days: 365 },
    { title: "100,000 equal refusals", run: recordedRun("quorumLost"), copies: 100_000, days: 1 },
  ];
  const all: Series[] = [];
  for (const { title, run, copies, days } of inputs) {
    const state = await Deno.makeTempDir({ dir });
    writeJournal(state, run, copies);
    writeHistory(state, days);
    // `journal` reads no config.
    const series = new Series({ title, config: "/dev/null", state });
    for (const command of COMMANDS) await series.measure(command);
    all.push(series);
  }
  return all;
}

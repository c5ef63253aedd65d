/**
 * `quorate simulate` runs a playbook against a simulated cluster with faults.
 *
 * @module
 */
import { type PlayedSchedule, playSchedule } from "../../sim/scenario.ts";
import { noTally, rowsOf, type Tally, tallyOf, together } from "../../sim/tally.ts";
import type { Line } from "../../report/lines.ts";
import { duration } from "../../model/text/duration.ts";
import { type Cli, EXIT, type GlobalFlags, misused, print, say } from "../cli.ts";
import { selectServices } from "../config.ts";
import { simulationFor } from "../../manager/simulator_models.ts";
import { atLeastOne, oneArgument, oneService } from "../flags.ts";
import { command } from "../command.ts";

type SimulateFlags = GlobalFlags & { readonly seeds: number; readonly seed?: number };

export default command<SimulateFlags, [string | undefined]>("simulate", simulate, {
  flags: {
    seeds: {
      kind: "parsed",
      parse: atLeastOne,
      default: "1000",
      placeholder: "N",
      brief: "The number of runs",
    },
    seed: {
      kind: "parsed",
      parse: atLeastOne,
      optional: true,
      placeholder: "S",
      brief: "Repeat this run, and print everything that happens",
    },
  },
  positional: oneArgument({ ...oneService, brief: "A service of the config [default: the first]" }),
});

/** How many lines of a timeline are printed. That usually explains a violation; `--seed` prints all of them. */
const TRACE_LINES = 40;
const REDRAW_MS = 200;

export async function simulate(cli: Cli, flags: SimulateFlags, name?: string): Promise<number> {
  const read = await selectServices(cli, flags, name === undefined ? [] : [name]);
  const [first] = read.services;
  if (first === undefined) return misused(cli, flags, `${read.path} has no service`);
  const { service } = first;
  const { subject, notes } = simulationFor(first);

  if (flags.seed !== undefined) {
    const played = await playSchedule(subject, flags.seed);
    print(cli, flags, [...played.trace.map((line): Line => [line]), verdict(played)]);
    return played.violation === undefined ? EXIT.ok : EXIT.failed;
  }
  let tally = noTally;
  const bar = progressBar(cli, flags);
  for (let seed = 1; seed <= flags.seeds; seed++) {
    const played = await playSchedule(subject, seed);
    tally = together(tally, tallyOf(played));
    bar.show(seed);
    if (played.violation === undefined) continue;
    bar.clear();
    const left = Math.max(0, played.trace.length - TRACE_LINES);
    print(cli, flags, [
      ...(left === 0 ? [] : [[["dim", `… ${left} lines before`]] satisfies Line]),
      ...played.trace.slice(left).map((line): Line => [line]),
      verdict(played),
      ...table(tally),
    ]);
    say(cli, flags, [[`to see all events of this run: quorate simulate ${service.name} --seed ${seed}`]]);
    return EXIT.failed;
  }
  bar.clear();
  print(cli, flags, [
    [["green", `${service.name}: every invariant held`]],
    ...table(tally),
    ...notes.map((note) => [`note: ${note}`]),
  ]);
  return EXIT.ok;
}

const verdict = ({ seed, violation, outcome }: PlayedSchedule): Line =>
  violation === undefined
    ? [["green", `seed ${seed}: every invariant held`], `; the last run ended ${outcome}`]
    : [["red", `seed ${seed}: ${violation.invariant}`], `: ${violation.story}`];

const table = (tally: Tally): readonly Line[] =>
  rowsOf(tally).map(({ count, what }): Line =>
    count === undefined ? [["bold", what]] : [String(count).padStart(10), `  ${what}`]
  );

/** Shows the progress and the remaining time, but only on a terminal. */
function progressBar(cli: Cli, { quiet, seeds }: SimulateFlags) {
  const { err } = cli;
  const began = performance.now();
  const shown = err.terminal && !quiet;
  let drawn = -Infinity;
  return {
    show(done: number): void {
      const now = performance.now();
      if (!shown || now - drawn < REDRAW_MS) return;
      drawn = now;
      const left = duration(((now - began) / done) * (seeds - done));
      const text = ` ${done} of ${seeds}, ${left} left`;
      const width = Math.max(0, Math.min(30, err.size().columns - text.length - 1));
      const full = Math.round((done / seeds) * width);
      err.write(`\r${"█".repeat(full)}${"░".repeat(width - full)}${text}\x1b[K`);
    },
    clear(): void {
      if (shown) err.write("\r\x1b[K");
    },
  };
}

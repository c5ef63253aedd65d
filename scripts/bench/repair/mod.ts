/**
 * The time from a fault until the repaired member serves as a voter, for each service, size and fault. docs/performance.md has the
 * method.
 *
 * @module
 */
import { FAULTS } from "../faults.ts";
import { markdown, mean, type Row, seconds, spread, verdict } from "../rows.ts";
import { Bench, type BenchOptions, type Repairer, type Samples } from "./bench.ts";
import type { Selection, Target } from "./selection.ts";

const TITLES: Readonly<Record<Repairer, string>> = {
  watch: "`watch`",
  previous: "other version",
  documented: "documented",
  fastest: "fastest",
};

/** A round is one fault for each repairer. After a row that fails, the next one gets a new cluster. */
export async function repair(
  selection: Selection,
  options: BenchOptions,
  rounds = 3,
): Promise<readonly Row[]> {
  const scripts = ["documented", "fastest"] as const;
  const peers = options.against === undefined ? scripts : ["previous", ...scripts] as const;
  const head = [
    "service",
    "database",
    "fault",
    "rounds",
    TITLES.watch,
    ...peers.map((peer) => TITLES[peer]),
    ...peers.map((peer) => `÷ ${TITLES[peer]}`),
    "longest write stalls, in that order",
    "target",
  ];
  const table: (readonly string[])[] = [];
  const failures: string[] = [];
  let labs = 0;
  for (const { name, rows } of selection) {
    let bench: Bench | undefined;
    for (const { megabytes, kind, target } of rows) {
      const what = [name, megabytes === 0 ? "empty" : `${megabytes} MB`, FAULTS[kind]];
      try {
        // Several processes can measure other rows at the same time.
        bench ??= await Bench.up(name, `bench-${Deno.pid}-${labs++}`, options);
        const samples = await bench.row(megabytes, kind, rounds);
        table.push([...what, `${rounds}`, ...figures(samples, peers), judged(samples, target)]);
        console.log(`\n${markdown(head, table.slice(-1))}\n`);
      } catch (error) {
        console.log(error);
        failures.push(`${what.join(", ")}: FAILED, see above`);
        Deno.exitCode = 1;
        await bench?.subject[Symbol.asyncDispose]();
        bench = undefined;
      }
    }
    await bench?.subject[Symbol.asyncDispose]();
  }
  console.log(["", markdown(head, table), "", ...failures].join("\n"));
  return [];
}

const timesOf = (samples: Samples, by: Repairer): readonly number[] => samples[by].map(({ ms }) => ms);

const ratioTo = (samples: Samples, peer: Repairer): number =>
  mean(timesOf(samples, "watch")) / mean(timesOf(samples, peer));

/** The cells with the times, the ratios and the stalls. */
function figures(samples: Samples, peers: readonly Repairer[]): readonly string[] {
  const all = ["watch", ...peers] as const;
  return [
    ...all.map((by) => spread(timesOf(samples, by))),
    ...peers.map((peer) => ratioTo(samples, peer).toFixed(2)),
    all.map((by) => seconds(Math.max(...samples[by].map(({ stallMs }) => stallMs)))).join(", "),
  ];
}

function judged(samples: Samples, target: Target | undefined): string {
  if (target === undefined) return "";
  const limit = `${target.times} × ${TITLES[target.of]}`;
  if (samples[target.of].length === 0) return `${limit}: needs --against`;
  return `${limit}: ${verdict(ratioTo(samples, target.of) <= target.times)}`;
}

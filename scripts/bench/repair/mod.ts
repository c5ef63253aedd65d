/**
 * The time from a fault until the repaired member serves as a voter, for each service, size and fault. docs/performance.md has the
 * method.
 *
 * @module
 */
import { FAULTS } from "../faults.ts";
import { markdown, mean, type Row, seconds, spread, verdict } from "../rows.ts";
import { Bench, type BenchOptions } from "./bench.ts";
import type { Selection } from "./selection.ts";

const HEAD = [
  "service",
  "database",
  "fault",
  "faults",
  "`watch`",
  "documented commands",
  "fastest script",
  "÷ documented",
  "÷ fastest",
  "longest write stalls",
];

/** A round is one fault for `watch`, and one for each script. After a row that fails, the next one gets a new cluster. */
export async function repair(
  selection: Selection,
  options: BenchOptions,
  rounds = 10,
): Promise<readonly Row[]> {
  const table: (readonly string[])[] = [];
  const notes: string[] = [];
  let labs = 0;
  for (const { name, rows } of selection) {
    let bench: Bench | undefined;
    for (const { megabytes, kind } of rows) {
      const what = [name, megabytes === 0 ? "empty" : `${megabytes} MB`, FAULTS[kind]];
      try {
        // Several processes can measure other rows at the same time.
        bench ??= await Bench.up(name, `bench-${Deno.pid}-${labs++}`, options);
        const samples = await bench.row(megabytes, kind, rounds);
        const series = [samples.watch, samples.documented, samples.fastest];
        const times = series.map((some) => some.map(({ ms }) => ms));
        const [ours = NaN, documented = NaN, fastest = NaN] = times.map(mean);
        table.push([
          ...what,
          `${rounds}`,
          ...times.map(spread),
          ...[documented, fastest].map((theirs) => (ours / theirs).toFixed(2)),
          series.map((some) => seconds(Math.max(...some.map(({ stallMs }) => stallMs)))).join(", "),
        ]);
        console.log(`\n${markdown(HEAD, table.slice(-1))}\n`);
        if (name === "kafka-kraft" && kind === "wiped") {
          notes.push(`${what.join(", ")}: less than the documented commands: ${verdict(ours < documented)}`);
        }
        if (name !== "etcd" || kind !== "wiped" || megabytes === 0) continue;
        notes.push(
          `${what.join(", ")}: at most 1.3 times the fastest script: ${verdict(ours <= 1.3 * fastest)}; ` +
            `less than the documented commands: ${verdict(ours < documented)}`,
        );
      } catch (error) {
        console.log(error);
        notes.push(`${what.join(", ")}: FAILED, see above`);
        Deno.exitCode = 1;
        await bench?.subject[Symbol.asyncDispose]();
        bench = undefined;
      }
    }
    await bench?.subject[Symbol.asyncDispose]();
  }
  console.log(["", markdown(HEAD, table), "", ...notes].join("\n"));
  return [];
}

/**
 * Benchmarks on real hosts of this machine: `deno task bench [NAME…] [--rounds N]`. Nothing is asserted: the table says
 * what is within its budget, and what is over. A peer is always measured in the same run, in turns with Quorate, so that
 * a busy machine is as busy for both; even so, read the load beside the numbers. `--against DIR` has `steady`, `operations` and
 * `check-cost` measure an older tree of Quorate as well, and `timeline` that one alone.
 *
 * @module
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import type { Row } from "../bench/rows.ts";
import { table } from "../bench/rows.ts";
import { warm } from "./warm.ts";

interface Options {
  readonly rounds?: number | undefined;
  readonly against?: string | undefined;
}
type Bench = (options: Options) => Promise<readonly Row[]>;

/** By name; what one of them needs is imported only for that one. */
const benches: Readonly<Record<string, Bench>> = {
  "steady": async ({ rounds, against }) => await (await import("../bench/steady.ts")).steady(rounds, against),
  "single": async ({ rounds }) => await (await import("../bench/single.ts")).single(rounds),
  "audit": async ({ rounds }) => await (await import("../bench/audit.ts")).audit(rounds),
  "check-cost": async ({ rounds, against }) =>
    await (await import("../bench/check_cost.ts")).checkCost(rounds, against),
  "memory-200": async ({ rounds }) => await (await import("../bench/memory.ts")).memory(rounds),
  "plan-1000": async ({ rounds }) => await (await import("../bench/plan.ts")).plan(rounds),
  "operations": async (options) => await (await import("../bench/operations.ts")).operations(options),
  "repair": async () => await (await import("../bench/repair.ts")).repair(),
  "download": async ({ rounds }) => await (await import("../bench/download.ts")).download(rounds),
  "backup": async ({ rounds }) => await (await import("../bench/backup.ts")).backup(rounds),
  "idle": async ({ rounds }) => await (await import("../bench/idle.ts")).idle(rounds),
  "timeline": async ({ against }) => await (await import("../bench/timeline.ts")).timelines(against),
};

const { values, positionals } = parseArgs({
  args: Deno.args,
  allowPositionals: true,
  options: { rounds: { type: "string" }, against: { type: "string" } },
});
const unknown = positionals.find((name) => benches[name] === undefined);
const rounds = values.rounds === undefined ? undefined : Number(values.rounds);
if (unknown !== undefined || !(rounds === undefined || rounds >= 1)) {
  console.error(
    `deno task bench [NAME…] [--rounds N] [--against DIR], with these names: ${
      Object.keys(benches).join(", ")
    }`,
  );
  Deno.exit(64);
}
// Another tree is read by a process that may stand elsewhere.
const against = values.against === undefined ? undefined : resolve(values.against);

await warm();
const load = (): string => Deno.loadavg().map((one) => one.toFixed(1)).join(" ");
for (const [name, bench] of Object.entries(benches)) {
  if (positionals.length > 0 && !positionals.includes(name)) continue;
  console.log(`── ${name} (load ${load()} on ${navigator.hardwareConcurrency} cores)`);
  const rows = await bench({ rounds, against });
  console.log(`\n${rows.length === 0 ? "" : `${table(rows)}\n`}── ${name} (load ${load()})\n`);
}

/**
 * Runs benchmarks on test hosts on this machine: `deno task bench [NAME…] [--rounds N]`. Nothing is asserted;
 * the table shows which results are within their budget. A program that Quorate is compared with is measured
 * in the same run, alternating with Quorate, so that load affects both equally. Even so, read the load
 * average beside the numbers.
 *
 * - `--against DIR` names the source of another version. `repair`, `steady`, `reports`, `operations`, `diagnosis`,
 *   `recover` and `check-cost` measure both versions. `release` uses it instead of the last release, and `timeline`
 *   measures only that version.
 * - `--service`, `--size` and `--kind` select the rows of `repair`. Each takes a comma-separated list.
 *   `--timelines` prints where the time of each repair goes, and that of `recover`.
 * - `--size` also sets the megabytes for `backup` and `recover`. `--hosts` and `--kind` set the size and the
 *   faults for `scale`.
 * - `--part` selects parts of `commands`: any of `config,journal,hosts,database`. `--hosts` and `--size` set its large
 *   inputs, and `QUORATE` names another executable.
 * - `large` takes `--service`, and a list for `--size`: megabytes of etcd, or znodes. It needs 60 GB in the
 *   temporary directory.
 *
 * @module
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import type { Kind } from "./bench/faults.ts";
import { type LargeSelection, largeSelectionOf } from "./bench/large/sizes.ts";
import { type Selection, selectionOf } from "./bench/repair/selection.ts";
import type { Row } from "./bench/rows.ts";
import { table } from "./bench/rows.ts";
import { warm } from "./warm.ts";

interface Options {
  readonly rounds?: number | undefined;
  readonly against?: string | undefined;
  readonly parts?: string | undefined;
  readonly hosts?: number | undefined;
  readonly megabytes?: number | undefined;
  readonly kinds?: readonly Kind[] | undefined;
  readonly selection: Selection;
  readonly largeSelection: LargeSelection;
  readonly hasTimelines?: boolean | undefined;
}
type Bench = (options: Options) => Promise<readonly Row[]>;

/** The benchmarks by name. Each imports its modules only when it runs. */
const benches: Readonly<Record<string, Bench>> = {
  "release": async ({ rounds, against }) =>
    await (await import("./bench/release.ts")).release(rounds, against),
  "commands": async (options) => await (await import("./bench/commands/mod.ts")).commands(options),
  "steady": async ({ rounds, against }) => await (await import("./bench/steady.ts")).steady(rounds, against),
  "single": async ({ rounds }) => await (await import("./bench/single.ts")).single(rounds),
  "reports": async ({ rounds, against }) =>
    await (await import("./bench/reports.ts")).reports(rounds, against),
  "silent-host": async ({ rounds }) => await (await import("./bench/silent_host.ts")).silentHost(rounds),
  "check-cost": async ({ rounds, against }) =>
    await (await import("./bench/check_cost.ts")).checkCost(rounds, against),
  "check-cost-kafka": async ({ rounds }) =>
    await (await import("./bench/kafka_check_cost.ts")).kafkaCheckCost(rounds),
  "diagnosis": async ({ rounds, against }) =>
    await (await import("./bench/diagnosis.ts")).diagnosis(rounds, against),
  "plan-1000": async ({ rounds }) => await (await import("./bench/plan.ts")).plan(rounds),
  "operations": async (options) => await (await import("./bench/operations.ts")).operations(options),
  "repair": async ({ rounds, selection, against, hasTimelines }) =>
    await (await import("./bench/repair/mod.ts")).repair(selection, { against, hasTimelines }, rounds),
  "links": async ({ rounds }) => await (await import("./bench/links/mod.ts")).links(rounds),
  "scale": async ({ rounds, hosts, kinds }) =>
    await (await import("./bench/scale.ts")).scale(rounds, hosts, kinds),
  "download": async ({ rounds }) => await (await import("./bench/download.ts")).download(rounds),
  "backup": async ({ rounds, megabytes }) =>
    await (await import("./bench/backup.ts")).backup(rounds, megabytes),
  "recover": async ({ rounds, megabytes, against, hasTimelines }) =>
    await (await import("./bench/recover.ts")).recover(rounds, megabytes, { against, hasTimelines }),
  "large": async ({ largeSelection }) => await (await import("./bench/large/mod.ts")).large(largeSelection),
  "connections": async ({ rounds }) => await (await import("./bench/connections.ts")).connections(rounds),
  "idle": async ({ rounds }) => await (await import("./bench/idle.ts")).idle(rounds),
  "timeline": async ({ against }) => await (await import("./bench/timeline.ts")).timelines(against),
};

function refuse(problem: string): never {
  console.error(`${problem}
deno task bench [NAME…] [--rounds N] [--against DIR] [--service LIST] [--size LIST] [--kind LIST] [--part LIST] [--hosts N] [--timelines]
NAME is one of: ${Object.keys(benches).join(", ")}`);
  Deno.exit(64);
}

function countOf(flag: string, text: string | undefined, least: number, most = Infinity): number | undefined {
  if (text === undefined) return undefined;
  const count = Number(text);
  const range = most === Infinity ? `at least ${least}` : `${least} to ${most}`;
  return Number.isInteger(count) && count >= least && count <= most
    ? count
    : refuse(`${flag} takes a whole number, ${range}`);
}

const text = { type: "string" } as const;
const { values, positionals } = parseArgs({
  args: Deno.args,
  allowPositionals: true,
  options: {
    rounds: text,
    against: text,
    service: text,
    size: text,
    kind: text,
    hosts: text,
    part: text,
    timelines: { type: "boolean" },
  },
});
const unknown = positionals.find((name) => benches[name] === undefined);
if (unknown !== undefined) refuse(`there is no benchmark "${unknown}"`);
const rounds = countOf("--rounds", values.rounds, 1);
const hosts = countOf("--hosts", values.hosts, 6, 450);
const isSelected = (name: string): boolean => positionals.length === 0 || positionals.includes(name);
const megabytes = ["backup", "recover", "commands"].some(isSelected)
  ? countOf("--size", values.size, 1)
  : undefined;
const selection = selectionOf(isSelected("repair") ? values : {});
if (typeof selection === "string") refuse(selection);
const largeSelection = isSelected("large") ? largeSelectionOf(values.service, values.size) : [];
if (typeof largeSelection === "string") refuse(largeSelection);
const kinds = (isSelected("scale") ? values.kind : undefined)?.split(",").map((kind): Kind =>
  kind === "killed" || kind === "wiped" ? kind : refuse("for scale, --kind takes any of killed,wiped")
);
// Make the path absolute, because the process that reads it may have another working directory.
const against = values.against === undefined ? undefined : resolve(values.against);

await warm();
const load = (): string => Deno.loadavg().map((one) => one.toFixed(1)).join(" ");
for (const [name, bench] of Object.entries(benches)) {
  if (!isSelected(name)) continue;
  console.log(`── ${name} (load ${load()} on ${navigator.hardwareConcurrency} cores)`);
  const rows = await bench({
    rounds,
    against,
    parts: values.part,
    hosts,
    megabytes,
    kinds,
    selection,
    largeSelection,
    hasTimelines: values.timelines,
  }).catch((error: Error) => {
    // A plain `Error` reports a missing prerequisite. Any other class is a bug, so its stack is printed.
    console.error(`${name} has failed: ${error.constructor === Error ? error.message : error.stack}`);
    Deno.exitCode = 1;
    return [];
  });
  console.log(`\n${rows.length === 0 ? "" : `${table(rows)}\n`}── ${name} (load ${load()})\n`);
}

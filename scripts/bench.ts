/**
 * Runs benchmarks on test hosts on this machine: `deno task bench [NAME…] [--rounds N]`. Nothing is asserted;
 * the table shows which results are within their budget. A program that Quorate is compared with is measured
 * in the same run, alternating with Quorate, so that load affects both equally. Even so, read the load
 * average beside the numbers.
 *
 * - `--against DIR` names the source of another version. `repair`, `ansible`, `reports` and `recover` measure both.
 * - `--service`, `--size` and `--kind` select the rows of `repair`. Each takes a comma-separated list.
 *   `--timelines` prints where the time of each repair goes, and that of `ansible` and `recover`.
 * - `--size` also sets the megabytes for `recover`. `--hosts` and `--kind` set the size and the
 *   faults for `scale`.
 * - `--part` selects parts of `commands`: any of `config,journal,hosts,services,logs,database`. `--hosts` and
 *   `--size` set the large inputs of `hosts` and `database`, and `QUORATE` names another executable.
 *
 * @module
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import type { Kind } from "./bench/faults.ts";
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
  readonly hasTimelines?: boolean | undefined;
}
type Bench = (options: Options) => Promise<readonly Row[]>;

/** The benchmarks by name. Each imports its modules only when it runs. */
const benches: Readonly<Record<string, Bench>> = {
  "commands": async (options) => await (await import("./bench/commands/mod.ts")).commands(options),
  "reports": async ({ rounds, against }) =>
    await (await import("./bench/reports.ts")).reports(rounds, against),
  "ansible": async ({ rounds, against, hasTimelines }) =>
    await (await import("./bench/ansible.ts")).ansible(rounds, { against, hasTimelines }),
  "repair": async ({ rounds, selection, against, hasTimelines }) =>
    await (await import("./bench/repair/mod.ts")).repair(selection, { against, hasTimelines }, rounds),
  "scale": async ({ rounds, hosts, kinds }) =>
    await (await import("./bench/scale.ts")).scale(rounds, hosts, kinds),
  "recover": async ({ rounds, megabytes, against, hasTimelines }) =>
    await (await import("./bench/recover.ts")).recover(rounds, megabytes, { against, hasTimelines }),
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
const megabytes = ["recover", "commands"].some(isSelected) ? countOf("--size", values.size, 1) : undefined;
const selection = selectionOf(isSelected("repair") ? values : {});
if (typeof selection === "string") refuse(selection);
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
    hasTimelines: values.timelines,
  }).catch((error: Error) => {
    // A plain `Error` reports a missing prerequisite. Any other class is a bug, so its stack is printed.
    console.error(`${name} has failed: ${error.constructor === Error ? error.message : error.stack}`);
    Deno.exitCode = 1;
    return [];
  });
  console.log(`\n${rows.length === 0 ? "" : `${table(rows)}\n`}── ${name} (load ${load()})\n`);
}

/**
 * What `deno task test` runs, in jobs: each is a process of its own. Tests on real hosts are a job a file; where Deno's
 * start would cost more than the tests, a job is a folder.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import written from "./times.json" with { type: "json" };

export interface Job {
  readonly group: string;
  /** A test file or folder, or the group's name. */
  readonly name: string;
  /** Of `deno`. */
  readonly args: readonly string[];
  /** It needs real hosts, or packages beyond Deno. */
  readonly real: boolean;
}

const root = fileURLToPath(new URL("../../", import.meta.url));
/** There are more jobs than cores: helpers of V8's own would only take turns with the other jobs. */
const test = ["test", "-A", "--no-check", "--v8-flags=--single-threaded"];

interface Group {
  /** A job for each of these. */
  readonly each?: readonly string[];
  readonly args: readonly string[];
  readonly real?: boolean;
}

const SIMULATED = "test/conformance/simulator_test.ts";

const groups: Readonly<Record<string, Group>> = {
  format: { args: ["fmt", "-q", "--check"] },
  lint: { args: ["lint", "-q"] },
  shellcheck: { args: ["run", "-A", "--no-check", "scripts/shellcheck.ts"], real: true },
  types: { args: ["check", "-q", "--doc"] },
  unit: { args: [...test, "test/together.ts", "--"], each: ["test/unit", "test/golden", "test/property"] },
  doc: { args: ["test", "-A", "--no-check", "--doc", "mod.ts", "src", "plugins"] },
  sim: { args: test, each: [...filesIn("test/sim"), ...filesIn("test/planner"), SIMULATED] },
  exe: { args: test, each: filesIn("test/exe"), real: true },
  sshd: { args: [...test, "--sanitize-ops", "--sanitize-resources"], each: ["test/sshd"], real: true },
  conformance: {
    args: test,
    each: filesIn("test/conformance").filter((file) => file !== SIMULATED),
    real: true,
  },
  lab: { args: test, each: filesIn("test/lab"), real: true },
};

/** These vary what other tests on real hosts show. A whole run has them only with `--long`, to save time. */
const VARIATIONS: ReadonlySet<string> = new Set(
  `adopt_zookeeper begins_again bootstrap_killed fleets forms frozen managers partition_add slow_start`
    .split(/\s+/).map((name) => `test/lab/${name}_test.ts`),
);

/** The names that a command line may have. */
export const groupNames: readonly string[] = Object.keys(groups);

/**
 * Expected seconds, as a whole run measured them: `deno task test --times` writes them anew. They only say in which order
 * jobs begin.
 */
const times: Readonly<Record<string, number>> = written;

/**
 * The jobs of these names, or of groups or folders of these names; the default run where nothing is named. The longest first. `long`: tests on
 * hosts play all that they can.
 */
export function jobsOf(names: readonly string[], long = false): readonly Job[] {
  const all = Object.entries(groups).flatMap(([group, { args, each, real = false }]): readonly Job[] =>
    each === undefined ? [{ group, name: group, args, real }] : each.map((name) => ({
      group,
      name,
      args: [...args, name, ...long && real ? ["--", "--long"] : []],
      real,
    }))
  );
  const asked = names.length === 0
    ? all.filter((job) => long || !VARIATIONS.has(job.name))
    : all.filter((job) => names.some((name) => job.group === name || job.name.startsWith(name)));
  return asked.toSorted((a, b) => (times[b.name] ?? 0) - (times[a.name] ?? 0));
}

function filesIn(folder: string): readonly string[] {
  return [...Deno.readDirSync(`${root}${folder}`)].map(({ name }) => `${folder}/${name}`)
    .filter((path) => path.endsWith("_test.ts")).sort();
}

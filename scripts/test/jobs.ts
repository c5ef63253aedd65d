/**
 * The jobs of `deno task test`. Each is a process of its own, and the unit that the record knows: a file, a folder or a long task.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { onHosts, simulated, type Tasks } from "./long_tasks.ts";
import { releaseInFull, releaseOnHosts, releaseSimulated } from "./release_suite.ts";
import written from "./times.json" with { type: "json" };

export interface Job {
  readonly group: string;
  /** A test file or folder, a long task, or the group's name. */
  readonly name: string;
  /** Of `deno`. */
  readonly args: readonly string[];
  /** It needs real hosts, or packages beyond Deno. */
  readonly real: boolean;
}

const root = fileURLToPath(new URL("../../", import.meta.url));
/** There are more jobs than cores, so V8's helper threads would only take turns with the other jobs. */
const test = ["test", "-A", "--no-check", "--v8-flags=--single-threaded"];
const together = [...test, "test/together.ts", "--"];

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
  pyflakes: { args: ["run", "-A", "--no-check", "scripts/pyflakes.ts"], real: true },
  types: { args: ["check", "-q", "--doc"] },
  // Alone, because only then must every refusal have advice; see src/cli/strict_refusals.ts.
  advice: { args: ["check", "-q", "src/main.ts"] },
  unit: { args: together, each: ["test/unit", "test/files", "test/local", "test/golden", "test/property"] },
  doc: { args: ["test", "-A", "--no-check", "--doc", "mod.ts", "src", "plugins"] },
  sim: { args: test, each: [...filesIn("test/sim"), ...filesIn("test/planner"), SIMULATED] },
  exe: { args: test, each: filesIn("test/exe"), real: true },
  relay: { args: test, each: ["test/relay"], real: true },
  sshd: { args: [...test, "--sanitize-ops", "--sanitize-resources"], each: ["test/sshd"], real: true },
  conformance: {
    args: test,
    each: filesIn("test/conformance").filter((file) => file !== SIMULATED),
    real: true,
  },
  explore: { args: test, each: filesIn("test/explore"), real: true },
  lab: { args: test, each: filesIn("test/lab"), real: true },
};

const jobsIn = (tasks: Tasks, real: boolean, prefix = ""): readonly Job[] =>
  Object.entries(tasks).map(([name, line]) => (
    { group: name.split("/")[0] ?? name, name: prefix + name, args: line.split(" "), real }
  ));

/** The jobs that only `--long` has. */
export const longTasks: readonly Job[] = [...jobsIn(simulated, false), ...jobsIn(onHosts, true)];

/** The two stages of `--release`. The prefixes keep a short job from being recorded as its long form. */
export const releaseStages = (): readonly (readonly Job[])[] => [
  jobsOf([]).map((job) => ({ ...job, name: `default/${job.name}` })),
  [
    ...jobsIn(releaseOnHosts, true, "release/"),
    ...jobsOf(releaseInFull, true),
    ...jobsIn(releaseSimulated, false, "release/"),
  ],
];

/** The names that a command line may have. */
export const groupNames: readonly string[] = [
  ...new Set([...Object.keys(groups), ...longTasks.map(({ group }) => group)]),
];

/** The seconds that a default run measured; `deno task test --times` writes them. They only decide the order of the jobs. */
const times: Readonly<Record<string, number>> = written;

/** Each name selects a group, a job, or else the jobs whose names begin with it. No name selects all jobs. The longest is first. */
export function jobsOf(names: readonly string[], long = false): readonly Job[] {
  const all = Object.entries(groups).flatMap(([group, { args, each, real = false }]): readonly Job[] =>
    each === undefined ? [{ group, name: group, args, real }] : each.map((name) => ({
      group,
      name,
      args: [...args, name, ...!long ? [] : args.includes("--") ? ["--long"] : ["--", "--long"]],
      real,
    }))
  );
  const known = [...all, ...long ? longTasks : []];
  const selects = (name: string, job: Job): boolean =>
    job.group === name ||
    (known.some((one) => one.name === name) ? job.name === name : job.name.startsWith(name));
  const asked = known.filter((job) => names.length === 0 || names.some((name) => selects(name, job)));
  return (long ? asked : merged(asked)).toSorted((a, b) => (times[b.name] ?? 0) - (times[a.name] ?? 0));
}

/** In the default run, files share a process where loading and compiling the source would cost about as much as their tests. */
function merged(jobs: readonly Job[]): readonly Job[] {
  const shared = (job: Job): string =>
    job.name.startsWith("test/sim/") ? "test/sim" : hasOnlyFurtherTests(job) ? "left out" : job.name;
  return [...Map.groupBy(jobs, shared)].flatMap(([name, [first, ...others]]) =>
    first === undefined || others.length === 0
      ? first ?? []
      : { ...first, name, args: [...together, first.name, ...others.map((job) => job.name)] }
  );
}

/** Such a file is loaded only to list its tests. If it has another test after all, that test runs in the shared process. */
function hasOnlyFurtherTests({ name, real }: Job): boolean {
  if (!real || !name.endsWith("_test.ts")) return false;
  const text = Deno.readTextFileSync(`${root}${name}`);
  return text.includes("furtherTest(") && !/\bDeno\.test\b|\bvariants[(<]/.test(text);
}

function filesIn(folder: string): readonly string[] {
  return [...Deno.readDirSync(`${root}${folder}`)].map(({ name }) => `${folder}/${name}`)
    .filter((path) => path.endsWith("_test.ts")).sort();
}

/**
 * The jobs of `deno task test`. A job is a test file, a folder or a long task. Each job runs in its own
 * process, and has its own entry in the test record.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { onHosts, searchingLocal, searchingOnHosts, simulated, type Tasks } from "./long_tasks.ts";
import {
  gateFiles,
  gateInFull,
  gateLocal,
  gateOnHosts,
  searchFiles,
  searchLocal,
  searchOnHosts,
} from "./suites.ts";
import written from "./times.json" with { type: "json" };

/** What a test needs: only Deno; files, a shell, loopback or the executable; or test hosts. */
export type Level = "pure" | "local" | "hosts";

export interface Job {
  readonly group: string;
  /** A test file or folder, a long task, or the group's name. */
  readonly name: string;
  readonly level: Level;
  /** The arguments of `deno`. */
  readonly args: readonly string[];
  /** The test files, which follow `args`. */
  readonly files: readonly string[];
  /** The flag that is passed to the test files; see test/lab/scope.ts. */
  readonly scope?: "--long" | "--release";
  /** The random seed; see test/seed.ts. */
  readonly seed?: number;
  /**
   * If the runner is root, it starts this job as an ordinary user. Another job runs the tests that need root.
   */
  readonly dropsRoot?: true;
  /** If no test passes for this long, the job is stopped, and fails. */
  readonly limitSeconds?: number;
}

interface Group {
  readonly level: Level;
  readonly args: readonly string[];
  readonly files?: readonly string[];
}

/** For the jobs of the default run. Their longest test needs a few minutes on a slow machine. */
const limitSeconds = 20 * 60;

const root = fileURLToPath(new URL("../../", import.meta.url));
/** There are more jobs than cores, so V8's helper threads would only take turns with the other jobs. */
const pure = ["test", "--no-check", "--v8-flags=--single-threaded"];
const test = [...pure, "-A"];
const script = (name: string): readonly string[] => ["run", "-A", `scripts/${name}.ts`];

const textOf = (file: string): string => Deno.readTextFileSync(`${root}${file}`);
const isSimulated = (file: string): boolean => file.startsWith("test/conformance/simulator");
const startsHosts = (file: string): boolean => /\blabUp\(|\.up\(/.test(textOf(file));
const [conformance, exe] = [filesIn("test/conformance"), filesIn("test/exe")];

/**
 * The groups of tests. Deno's permissions restrict the tests in `unit` and `files` to the I/O that their
 * folder allows.
 */
const groups: readonly (readonly [string, Group])[] = [
  ["format", { level: "pure", args: ["fmt", "-q", "--check"] }],
  ["lint", { level: "pure", args: ["lint", "-q"] }],
  ["types", { level: "pure", args: script("types") }],
  ["unit", { level: "pure", args: pure, files: filesIn("test/unit") }],
  ["files", { level: "local", args: [...pure, "-RWES"], files: filesIn("test/files", "test/golden") }],
  ["property", { level: "local", args: test, files: filesIn("test/property") }],
  ["shellcheck", { level: "local", args: script("shellcheck") }],
  ["pyflakes", { level: "local", args: script("pyflakes") }],
  ["doc", { level: "local", args: [...test, "--doc", "mod.ts", "src", "plugins"] }],
  ["local", { level: "local", args: test, files: filesIn("test/local") }],
  ["sim", { level: "local", args: test, files: filesIn("test/sim", "test/planner") }],
  ["sim", { level: "local", args: test, files: conformance.filter(isSimulated) }],
  ["relay", { level: "local", args: test, files: filesIn("test/relay") }],
  ["sshd", {
    level: "local",
    args: [...test, "--sanitize-ops", "--sanitize-resources"],
    files: filesIn("test/sshd"),
  }],
  ["exe", { level: "local", args: test, files: exe.filter((file) => !startsHosts(file)) }],
  ["exe", { level: "hosts", args: test, files: exe.filter(startsHosts) }],
  ["conformance", { level: "hosts", args: test, files: conformance.filter((file) => !isSimulated(file)) }],
  ["explore", { level: "hosts", args: test, files: filesIn("test/explore") }],
  ["lab", { level: "hosts", args: test, files: filesIn("test/lab") }],
];

const jobsIn = (tasks: Tasks, level: Level, prefix = ""): readonly Job[] =>
  Object.entries(tasks).map(([name, line]) => (
    { group: name.split("/")[0] ?? name, name: prefix + name, args: line.split(" "), level, files: [] }
  ));

const searching: readonly Job[] = [...jobsIn(searchingLocal, "local"), ...jobsIn(searchingOnHosts, "hosts")];

/** The jobs that only `--long` and the search have. */
export const longTasks: readonly Job[] = [
  ...jobsIn(simulated, "local"),
  ...jobsIn(onHosts, "hosts"),
  ...searching,
];

/** The prefix of the gate's last stage. That stage is the default run, and every fix repeats it. */
export const FINAL = "final/";

/** The three stages of `--release`. The prefixes keep a short job from being recorded as its long form. */
export const releaseStages = (): readonly (readonly Job[])[] =>
  [
    defaultRunOfGate().map((job): Job => ({
      ...job,
      name: `default/${job.name}`,
      scope: "--release",
      limitSeconds,
    })),
    [
      ...jobsIn(gateOnHosts, "hosts", "release/"),
      ...jobsOf(gateInFull, true).map((job) => ({ ...job, name: `release/${job.name}` })),
      ...jobsIn(gateLocal, "local", "release/"),
    ],
    jobsOf([]).map((job) => ({ ...job, name: FINAL + job.name })),
  ].map((jobs) => longestFirst(jobs));

/** The gate's job that runs the local test files again as root, if root makes a difference to them. */
export const AS_ROOT = "local tests as root";
const DEPENDS_ON_ROOT = /\b(rootTest|mountTest|mountStep|needing|testNeeding)\b|Deno\.uid\(\)/;

function defaultRunOfGate(): readonly Job[] {
  const all = selected([]).filter(({ name }) => !searchFiles.includes(name));
  const files = all.filter(({ level }) => level === "local").flatMap((job) => job.files)
    .filter((file) => DEPENDS_ON_ROOT.test(textOf(file)));
  return [
    ...merged(all).map((job): Job => job.level === "local" ? { ...job, dropsRoot: true } : job),
    { group: "local", name: AS_ROOT, level: "local", args: test, files },
  ];
}

/** The jobs of `--search`: every test, with short ranges of the simulator's seeds. */
export const searchJobs = (): readonly Job[] => [
  ...jobsIn(searchLocal, "local", "search/"),
  ...jobsIn(searchOnHosts, "hosts", "search/"),
  ...jobsOf([], true),
  ...searching.filter(({ group }) => group !== "seeds"),
];

/** The level and group names that the command line accepts. */
export const groupNames: readonly string[] = [
  ...new Set([
    "pure",
    "local",
    "hosts",
    ...groups.map(([name]) => name),
    ...longTasks.map(({ group }) => group),
  ]),
];

/** The seconds that earlier runs measured; `--times` writes them. They only decide when a job begins. */
const times: Readonly<Record<string, number>> = written;

/** The jobs of `--long` have the names of their short forms, so their times have this prefix. */
export const LONG_TIMES = "long/";

/** How long the job has taken in an earlier run, or 0 if that is unknown. */
export const expectedSeconds = ({ name }: Job, prefix = ""): number =>
  times[prefix + name] ?? times[name.replace(/^(default|final)\//, "")] ?? 0;

const longestFirst = (jobs: readonly Job[], prefix = ""): readonly Job[] =>
  jobs.toSorted((a, b) => expectedSeconds(b, prefix) - expectedSeconds(a, prefix));

/**
 * Returns the selected jobs, the longest first. A name selects a level, a group, a file, or else all jobs
 * whose names begin with it. Without names, all jobs are selected.
 */
export function jobsOf(names: readonly string[], long = false): readonly Job[] {
  if (!long) {
    const jobs = merged(selected(names).filter((job) => !isLeftOut(job, names)));
    return longestFirst(jobs.map((job) => ({ ...job, limitSeconds })));
  }
  const isNamed = (job: Job): boolean => names.some((name) => job.name.startsWith(name));
  const tasks = longTasks.filter((job) => !searching.includes(job) || isNamed(job));
  const jobs = selected(names, tasks).map((job): Job =>
    job.files.length > 0 ? { ...job, scope: "--long" } : job
  );
  return longestFirst(merged(jobs), LONG_TIMES);
}

const isLeftOut = (job: Job, names: readonly string[]): boolean =>
  [...gateFiles, ...searchFiles].includes(job.name) && !names.some((name) => job.name.startsWith(name));

/** The files that these names select, and that the default run leaves out, unless their path is named. */
export const leftOut = (names: readonly string[]): readonly Job[] =>
  selected(names).filter((job) => isLeftOut(job, names));

/** One job for each file. */
function selected(names: readonly string[], tasks: readonly Job[] = []): readonly Job[] {
  const known = groups.flatMap(([group, { args, files, level }]): readonly Job[] =>
    files?.map((name) => ({ group, name, level, args, files: [name] })) ??
      [{ group, name: group, level, args, files: [] }]
  ).concat(tasks);
  const whole = new Set(known.map(({ name }) => name));
  const selects = (name: string, job: Job): boolean =>
    job.group === name || job.level === name ||
    (whole.has(name) ? job.name === name : job.name.startsWith(name));
  return known.filter((job) => names.length === 0 || names.some((name) => selects(name, job)));
}

/** Files share a process, because loading and compiling the source costs most of them more than their tests do. */
function merged(jobs: readonly Job[]): readonly Job[] {
  return [...Map.groupBy(jobs, sharedName)].flatMap(([name, [first, ...others]]) =>
    first === undefined || others.length === 0
      ? first ?? []
      : { ...first, name, files: [first, ...others].flatMap((job) => job.files) }
  );
}

/**
 * The name of the job for all files that seem to have only long tests. It still loads them, in case one has
 * an ordinary test.
 */
export const ONLY_LONG = "files of long tests";

/** Each of these files is a job, so that no single job decides how long the run takes. */
const SLOW_SIMULATIONS =
  /\/(agreement|blind|certs|generated_configs|loss|planned_starts|prediction|regressions|schedules|second_fault|spares)_test\.ts$/;

function sharedName({ name, group, level, scope, files }: Job): string {
  const folder = (depth: number): string => name.split("/").slice(0, depth).join("/");
  if (group === "local") return folder(3);
  if (["unit", "files", "property"].includes(group)) return folder(2);
  if (scope === "--long" || files.length === 0) return name;
  if (name.startsWith("test/sim/")) return SLOW_SIMULATIONS.test(name) ? name : folder(2);
  return level === "hosts" && hasOnlyLongTests(textOf(name)) ? ONLY_LONG : name;
}

const hasOnlyLongTests = (text: string): boolean =>
  /furtherTest\(|^conformsOnHosts\({ inTurn/m.test(text) &&
  !/\b(Deno\.test|releaseTest)\b|\bvariants[(<]/.test(text);

function filesIn(...folders: readonly string[]): readonly string[] {
  return folders.flatMap((folder) =>
    [...Deno.readDirSync(`${root}${folder}`)].flatMap(({ name, isDirectory }) =>
      isDirectory ? filesIn(`${folder}/${name}`) : `${folder}/${name}`
    )
  ).filter((path) => path.endsWith("_test.ts")).sort();
}

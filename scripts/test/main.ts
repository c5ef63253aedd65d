/**
 * Runs the tests. Where test hosts can start, it first installs the Debian packages that the tests need, and says so. Elsewhere it
 * installs nothing, and skips what cannot run. The last line is `N passed, N failed`; any failure exits with 1. See CONTRIBUTING.md.
 *
 * `deno task test [FLAG…] [NAME…]`, where a name is a level, a group, or the beginning of a test's path.
 *
 * - `--release` runs the release gate, on a commit without changes. `deno task release` requires its pass.
 *   `--candidate COMMIT` names the commit from which its results count. With `--hours N`, it stops at that time.
 * - `--long` runs every test in full, and the long tasks. The seed chooses among versions and kill points.
 *   With `--hours N`, it takes those that have waited longest.
 * - Both record each result, and skip what has passed, unless `--again` is given. `--list` only prints the results.
 * - `--search HOURS` runs the tests that have waited longest, with a fresh seed, and stops at that time.
 * - `--seed N` gives `--long` or `--search` that seed. All other runs have a fixed one.
 * - `--lanes N` runs about N jobs at a time. By default that depends on the cores and the memory.
 * - `--times` writes the durations of the jobs that pass, by which later runs order them.
 *
 * @module
 */
import { parseArgs } from "node:util";
import { sweep } from "../../test/hosts/cleanup.ts";
import { hostObstacle } from "../../test/hosts/machine.ts";
import { must } from "../../test/hosts/process.ts";
import { provideSystem } from "../../test/hosts/release.ts";
import { setup } from "../../test/hosts/setup.ts";
import {
  expectedSeconds,
  groupNames,
  type Job,
  jobsOf,
  leftOut,
  LONG_TIMES,
  releaseStages,
  searchJobs,
} from "./jobs.ts";
import { Gate, GateError } from "./gate.ts";
import { dependsOn } from "./pages.ts";
import { FIXED_SEED } from "../../test/seed.ts";
import { GATE_FILE, type Result, resultText, TestRecord } from "./record.ts";
import { installPrograms } from "./programs.ts";
import { fits, longestWaiting } from "./rotation.ts";
import { type Ended, type Lanes, runAll, stopAll } from "./run.ts";
import { freshSeed, withSeed } from "./seeds.ts";
import recordedTimes from "./times.json" with { type: "json" };
import { summaryOf } from "./summary.ts";
import { warm } from "../warm.ts";

/** Memory for one job, with its hosts. */
const JOB_BYTES = 1.5 * 2 ** 30;
/**
 * A script that builds the executable and boots a lab. It needs its own process, because a lab takes over the
 * signal handlers, and a build blocks the event loop.
 */
const BUILD_AND_BOOT = `import { builtExecutable } from "./test/hosts/executable.ts";
  import { labUp } from "./test/hosts/mod.ts";
  await using _ = await labUp({ name: "probe", hosts: 1 });
  builtExecutable();`;
const [toggle, text] = [{ type: "boolean" }, { type: "string" }] as const;
const options = {
  long: toggle,
  release: toggle,
  again: toggle,
  list: toggle,
  times: toggle,
  candidate: text,
  hours: text,
  lanes: text,
  search: text,
  seed: text,
};
const { values: flags, positionals: names } = argumentsOrExit();
const { long = false, release = false } = flags;
const isSearch = flags.search !== undefined;
const records = long || release || isSearch;
const mistake = usageMistake();
if (mistake !== undefined) refuse(mistake);

const record = new TestRecord();
const gate = release ? new Gate(record, releaseStages().flat()) : undefined;
if (flags.candidate !== undefined) orRefuse(() => gate?.nameCandidate(flags.candidate ?? ""));
const results = orRefuse(() => gate?.results()) ?? record.latest();
// The list of jobs is also useful before a candidate is named.
const openJobs = flags.list && results.size === 0 ? undefined : orRefuse(() => gate?.openJobs());
const commit = records ? record.cleanCommit() : undefined;
const seed = Number(flags.seed ?? (isSearch ? freshSeed() : FIXED_SEED));
const asked = askedStages();
if (flags.list) {
  for (const { name } of asked.flat()) {
    const why = openJobs?.find(({ job }) => job.name === name)?.why;
    console.log(`${name}  ${why === undefined ? resultText(results.get(name)) : `OPEN: ${why}`}`);
  }
  Deno.exit();
}
if (records && commit === undefined) {
  if (release) refuse("The release gate needs the source of one commit: see `git status`.");
  console.log(
    "Nothing is recorded or skipped, because the source is not that of a commit: see `git status`.",
  );
}
const testedCommit = gate?.testedCommit();
if (isSearch) console.log(`The seed is ${seed}.`);
const done = flags.again ? [] : asked.flat().filter((job) => hasPassed(job, results.get(job.name)));
for (const { name } of done) console.log(`── ${name}: has passed; --again repeats it`);
const stages = asked.map((jobs) =>
  jobs.filter((job) => !done.includes(job)).map((job) => withSeed(job, seedOf(job)))
);

const known = await hostObstacle();
const startsHosts = known === undefined && stages.flat().some((job) => job.level === "hosts");
let interrupted = false;
let hasInstallFailed = false;
for (const [signal, code] of [["SIGINT", 130], ["SIGTERM", 143], ["SIGHUP", 129]] as const) {
  Deno.addSignalListener(signal, async () => {
    interrupted = true;
    await stopAll();
    // An interrupted `deno test` may end before its hosts are gone.
    if (startsHosts) sweep();
    Deno.exit(code);
  });
}

await warm();
const cores = navigator.hardwareConcurrency;
if (known === undefined) await installPrograms(stages.flat()).catch(failInstall);
const obstacle = startsHosts ? prepared() : Promise.resolve(known);
const ends: Ended[] = [];
if (isSearch) ends.push(...await search(stages.flat()));
else ends.push(...await runStages());
// The signal's listener ends this process, once the hosts are gone.
if (interrupted) await new Promise(() => {});

// A job that was stopped at its time limit may have left hosts.
if (startsHosts && ends.some(({ failed }) => failed > 0)) sweep();
if (flags.times) writeTimes();
if (gate) concludeGate(gate);
else if (flags.hours !== undefined || isSearch) {
  console.log(`\n${stages.flat().length - ends.length} jobs wait for a later run.`);
}
const isStrict = records || hasInstallFailed || ["true", "1"].includes(Deno.env.get("CI") ?? "");
const summary = summaryOf(ends, isStrict, records ? 0 : leftOut(names).length);
console.log(`\nThe run took ${Math.round(performance.now() / 1000)} s.\n${summary.text}`);
Deno.exit(summary.hasPassed ? 0 : 1);

function refuse(problem: string): never {
  console.error(problem);
  Deno.exit(64);
}

function orRefuse<T>(useGate: () => T): T {
  try {
    return useGate();
  } catch (error) {
    if (error instanceof GateError) refuse(error.message);
    throw error;
  }
}

function argumentsOrExit(): ReturnType<
  typeof parseArgs<{ options: typeof options; allowPositionals: true }>
> {
  try {
    return parseArgs({ args: Deno.args, options, allowPositionals: true });
  } catch (error) {
    const known = Object.keys(options).map((flag) => `--${flag}`).join(", ");
    return refuse(`${(error as Error).message.split(/\.\s/)[0]}. The flags are ${known}.`);
  }
}

function askedStages(): readonly (readonly Job[])[] {
  if (release) return releaseStages().map((jobs) => jobs.filter(isNamed));
  if (isSearch) return [longestWaiting(searchJobs().filter(isNamed), results, seed)];
  const selected = jobsOf(names, long);
  return [flags.hours === undefined ? selected : longestWaiting(selected, results, seed)];
}

/**
 * Returns the seed for a job. The search repeats a failed job with the same seed, because a pass with a fresh
 * seed would hide the failure.
 */
function seedOf(job: Job): number {
  const last = results.get(job.name);
  const repeatsFailure = isSearch && flags.seed === undefined && last?.passed === false;
  return repeatsFailure ? last.seed ?? seed : seed;
}

function hasPassed(job: Job, result: Result | undefined): boolean {
  if (openJobs) return !openJobs.some((open) => open.job.name === job.name);
  return commit !== undefined && result?.seed === seed &&
    record.hasPassedAt(result, commit, (path) => dependsOn(job, path));
}

function secondsLeft(): number {
  return Number(flags.hours ?? Infinity) * 3600 - performance.now() / 1000;
}

/** Runs one stage after the other. The gate stops its running jobs when the time is over. */
async function runStages(): Promise<readonly Ended[]> {
  const hasDeadline = release && flags.hours !== undefined;
  const deadline = hasDeadline ? setTimeout(stopAll, Math.max(0, secondsLeft()) * 1000) : undefined;
  const ended: Ended[] = [];
  for (const [at, jobs] of stages.entries()) ended.push(...await runAll(jobs, lanesOf(at), note));
  clearTimeout(deadline);
  if (hasDeadline && startsHosts) sweep();
  return ended;
}

/** Runs one job on hosts beside one local job, until the time is over. */
async function search(jobs: readonly Job[]): Promise<readonly Ended[]> {
  await obstacle;
  const end = performance.now() + Number(flags.search) * 3_600_000;
  const deadline = setTimeout(stopAll, end - performance.now());
  const mayBegin = ({ name }: Job): boolean => fits(results.get(name), (end - performance.now()) / 1000);
  const queues = [...Map.groupBy(jobs, ({ level }) => level === "hosts").values()];
  const ended = await Promise.all(
    queues.map((queue) => runAll(queue, { local: 1, hosts: 0, obstacle, mayBegin }, note)),
  );
  clearTimeout(deadline);
  if (startsHosts) sweep();
  return ended.flat();
}

function writeTimes(): void {
  const measured = ends.filter(({ failed }) => failed === 0)
    .map(({ job, seconds }) => [(long ? LONG_TIMES : "") + job.name, seconds]);
  const times = Object.entries({ ...recordedTimes, ...Object.fromEntries(measured) }).sort();
  const text = JSON.stringify(Object.fromEntries(times), null, 2);
  Deno.writeTextFileSync(new URL("times.json", import.meta.url), `${text}\n`);
}

function concludeGate(gate: Gate): void {
  const open = orRefuse(() => gate.openJobs());
  console.log(`\n${open.length === 0 ? "The whole gate has passed." : gate.openText(open)}`);
  if (ends.length > 0 || flags.candidate !== undefined) console.log(`Commit ${GATE_FILE}.`);
}

/**
 * Whether the command line selects the job. This is for `--release` and `--search`, whose job names have
 * prefixes.
 */
function isNamed(job: Job): boolean {
  return names.length === 0 || names.some((name) => beginsWith(job, name));
}

function beginsWith(job: Job, name: string): boolean {
  return [job.name, ...job.files].some((path) => path.startsWith(name));
}

function usageMistake(): string | undefined {
  if ([long, release, isSearch].filter(Boolean).length > 1) {
    return "Use only one of --long, --release and --search.";
  }
  const hours = Number(flags.search);
  if (isSearch && !(hours > 0 && hours <= 500)) {
    return "--search needs a number of hours up to 500, such as 1 or 0.5.";
  }
  if (release || isSearch) {
    const jobs = release ? releaseStages().flat() : searchJobs();
    const missing = names.find((name) => !jobs.some((job) => beginsWith(job, name)));
    if (missing !== undefined) {
      return `There is no job ${missing}. To see the jobs, replace the names with --list.`;
    }
  }
  const unknown = release || isSearch ? undefined : names.find((name) => jobsOf([name], long).length === 0);
  if (unknown !== undefined) {
    return jobsOf([unknown], true).length > 0
      ? `${unknown} is a long task. Run \`deno task test --long ${unknown}\`.`
      : `There is no test ${unknown}. Name some of ${
        groupNames.join(", ")
      }, or see \`deno task test --long --list\`.`;
  }
  if ((flags.again || flags.list) && !records) {
    return "--again and --list need --long, --release or --search.";
  }
  if (flags.seed !== undefined && !long && !isSearch) {
    return "--seed needs --long or --search. The other runs have a fixed seed.";
  }
  if (flags.candidate !== undefined && !release) return "--candidate needs --release.";
  const limit = Number(flags.hours);
  if (flags.hours !== undefined && !((long || release) && limit > 0 && limit <= 500)) {
    return "--hours needs --long or --release, and a number of hours up to 500.";
  }
  if (flags.seed !== undefined && !/^[1-9]\d{0,9}$/.test(flags.seed)) {
    return "--seed needs a whole number above 0.";
  }
  if (flags.lanes !== undefined && (isSearch || !/^[1-9]\d?$/.test(flags.lanes))) {
    return "--lanes needs a whole number from 1 to 99. The search always has two lanes.";
  }
  return flags.times && isSearch ? "--times does not go with --search." : undefined;
}

function lanesOf(stage: number): Lanes {
  // Many jobs also wait, so there are more lanes than cores. Long jobs, and those of the gate's second stage, are heavier.
  const wanted = stage !== 1 && !long ? 2 * cores + 1 : cores + 1;
  const fitting = Math.max(2, Math.min(wanted, Math.floor(Deno.systemMemoryInfo().total / JOB_BYTES)));
  const lanes = Number(flags.lanes ?? fitting);
  const hosts = startsHosts ? Math.ceil(lanes / 2) : 0;
  // The gate does not begin a job that it would have to stop. Until the job has passed, times.json has its duration.
  const mayBegin = (job: Job): boolean =>
    fits(results.get(job.name), secondsLeft()) &&
    (!release || results.get(job.name)?.passed === true || expectedSeconds(job) < secondsLeft());
  return { local: lanes - hosts, hosts, obstacle, mayBegin };
}

/**
 * Installs the packages that hosts need, before the first host boots, because hosts see this machine's files.
 * Other tests run meanwhile. Returns the reason why hosts cannot start, if any.
 */
async function prepared(): Promise<string | undefined> {
  try {
    await setup("3.4", "3.8");
    await setup("3.5", "3.9", "4.4");
    await provideSystem(undefined, true);
  } catch (error) {
    failInstall(error);
    return "their packages could not be installed (see the error above)";
  }
  try {
    await must([Deno.execPath(), "eval", BUILD_AND_BOOT], { timeoutMs: 900_000 });
    return undefined;
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    return "the first one did not boot, or the executable was not built (see the error above)";
  }
}

function failInstall(error: unknown): void {
  console.error(error instanceof Error ? error.message : error);
  hasInstallFailed = true;
}

/** Records a result, unless the source has changed since the run began. */
function note({ job: { name, seed = FIXED_SEED }, failed, skipped, seconds, figures }: Ended): void {
  if (commit === undefined) return;
  const current = record.cleanCommit();
  if (current === undefined || record.changedFiles(commit, current)?.length !== 0) {
    return console.log(`${name} is not recorded, because the source has changed.`);
  }
  const passed = failed + skipped.length === 0;
  const result = {
    name,
    commit: testedCommit ?? commit,
    date: new Date().toISOString(),
    passed,
    seconds,
    figures,
  };
  if (gate) gate.add(result);
  else record.add({ ...result, seed });
}

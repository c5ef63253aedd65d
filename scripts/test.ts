/**
 * Runs the tests: format, lint, ShellCheck, Pyflakes, types, units, goldens, properties, examples in doc comments, the simulator, Kafka's relay,
 * a real sshd and real hosts. It first installs the Debian packages that these need, and says so. The last line is `N passed, N failed`; any failure
 * exits with 1. docs/proof.md describes the methods.
 *
 * `deno task test [FLAG…] [NAME…]`, where a name is a group, or the beginning of the name of a job.
 *
 * - `--long` runs every test in full, and the long tasks. It records each result, and skips what has passed at this commit.
 * - `--long --again` skips nothing.
 * - `--long --list` prints each test with its last pass, and runs none.
 * - `--record` records a whole default run, and `--times` writes the durations of its jobs.
 *
 * @module
 */
import { sweep } from "../lab/cleanup.ts";
import { provideSystem } from "../lab/release.ts";
import { setup } from "../lab/setup.ts";
import { type Figures, sumOf } from "../test/figures.ts";
import { resultOf, saveResults } from "./docs/proof.ts";
import { groupNames, type Job, jobsOf, longTasks } from "./test/jobs.ts";
import { DEFAULT_RUN, TestRecord } from "./test/record.ts";
import { type Ended, runAll, stopAll } from "./test/run.ts";
import { warm } from "./warm.ts";

const SLOWEST = 10;
const FLAGS = ["--long", "--again", "--list", "--record", "--times"];
const [long = false, again, list, recordsRun, writesTimes] = FLAGS.map((flag) => Deno.args.includes(flag));
const names = Deno.args.filter((arg) => !FLAGS.includes(arg));
const isDefaultRun = !long && names.length === 0;
const mistake = usageMistake();
if (mistake !== undefined) {
  console.error(mistake);
  Deno.exit(64);
}

const record = new TestRecord(), entries = record.current();
const asked = jobsOf(names, long);
if (list) {
  for (const { name } of asked) {
    console.log([name, ...resultOf([entries[name]])].join("  ").replace(/[`*]/g, "").trimEnd());
  }
  Deno.exit();
}
const records = long || recordsRun;
const commit = records ? record.cleanCommit() : undefined;
if (records && commit === undefined) {
  console.log(
    "Nothing is recorded or skipped, because the source is not that of a commit: see `git status`.",
  );
}
const isDone = (job: Job): boolean =>
  long && !again && commit !== undefined && record.hasPassedAt(entries[job.name], commit);
const jobs = asked.filter((job) => !isDone(job));
for (const { name } of asked.filter((job) => !jobs.includes(job))) {
  console.log(`── ${name}: has passed with this source; --again repeats it`);
}

const needsHosts = jobs.some((job) => job.real);
let interrupted = false;
for (const [signal, code] of [["SIGINT", 130], ["SIGTERM", 143], ["SIGHUP", 129]] as const) {
  Deno.addSignalListener(signal, async () => {
    interrupted = true;
    await stopAll();
    // An interrupted `deno test` may end before its hosts are gone.
    if (needsHosts) sweep();
    if (records) await saveResults(record);
    Deno.exit(code);
  });
}

await warm();
const cores = navigator.hardwareConcurrency;
const ready = needsHosts ? prepared() : Promise.resolve();
// Long tests run one at a time: some use all cores, some share the name of a lab, and some install packages.
const ends = await runAll(
  jobs,
  long ? { computing: 1, real: 0, ready } : {
    // Real hosts compute as well, so half of the cores are theirs.
    computing: needsHosts ? Math.max(1, Math.floor(cores / 2)) : cores,
    real: cores + 1,
    ready,
  },
  (end) => {
    if (long) note(end.job.name, end.failed === 0, end.seconds, end.figures);
  },
);
// The signal's listener ends this process, once the hosts are gone.
if (interrupted) await new Promise(() => {});

const sum = (of: (end: Ended) => number): number => ends.reduce((all, end) => all + of(end), 0);
const [passed, failed] = [sum((end) => end.passed), sum((end) => end.failed)];
const leftOut = [
  ...ends.flatMap((end) => end.leftOut).sort(),
  ...isDefaultRun ? longTasks.map(({ name, args }) => `${name}: deno ${args.join(" ")}`) : [],
];
if (leftOut.length > 0) {
  console.log(`\n${leftOut.length} left out${long ? "" : " (`deno task test --long` runs them)"}:`);
  for (const line of leftOut) console.log(`  ${line}`);
}
if (writesTimes) {
  const times = Object.fromEntries(ends.map(({ job, seconds }) => [job.name, seconds]).sort());
  Deno.writeTextFileSync(new URL("test/times.json", import.meta.url), JSON.stringify(times, null, 2) + "\n");
}
if (recordsRun) {
  const figures = sumOf([
    { tests: passed, "tests left out": leftOut.length },
    ...ends.map((end) => end.figures),
  ]);
  note(DEFAULT_RUN, failed === 0, Math.round(performance.now() / 1000), figures);
}
if (records) await saveResults(record);
if (!long) console.log(`\nslowest files:\n${slowest(ends)}`);
for (const { job } of ends.filter((end) => end.failed > 0)) console.log(`failed: ${job.name}`);
console.log(`\n${passed} passed, ${failed} failed`);
Deno.exit(failed === 0 ? 0 : 1);

function usageMistake(): string | undefined {
  const unknown = names.find((name) => jobsOf([name], long).length === 0);
  if (unknown?.startsWith("-")) return `There is no flag ${unknown}. The flags are ${FLAGS.join(", ")}.`;
  if (unknown !== undefined) {
    return jobsOf([unknown], true).length > 0
      ? `${unknown} is a long task. Run \`deno task test --long ${unknown}\`.`
      : `There is no test ${unknown}. Name some of ${
        groupNames.join(", ")
      }, or see \`deno task test --long --list\`.`;
  }
  if ((again || list) && !long) return "--again and --list need --long.";
  if ((recordsRun || writesTimes) && !isDefaultRun) {
    return "--record and --times need a whole default run: no name, and no --long.";
  }
  return undefined;
}

/**
 * Installs what hosts are made of while other tests run, and before the first host boots: hosts see this machine's files. If that
 * fails, each test on hosts fails with its own error.
 */
async function prepared(): Promise<void> {
  try {
    await setup("3.4", "3.8");
    await setup("3.5", "3.9", "4.4");
    await provideSystem(undefined, true);
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
  }
}

/** Records a result, unless the source has changed since the run began. */
function note(name: string, hasPassed: boolean, seconds: number, figures: Figures): void {
  if (commit === undefined) return;
  if (record.cleanCommit() !== commit) {
    return console.log(`${name} is not recorded, because the source has changed.`);
  }
  const run = { commit, date: new Date().toISOString() };
  record.add(name, hasPassed ? { passed: { ...run, seconds, figures } } : { failed: run });
}

function slowest(ended: readonly Ended[]): string {
  return ended.flatMap(({ files }) => Object.entries(files)).sort(([, a], [, b]) => b - a).slice(0, SLOWEST)
    .map(([file, seconds]) => `${seconds.toFixed(0).padStart(6)} s  ${file}`).join("\n");
}

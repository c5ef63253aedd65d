/**
 * Runs all tests: format, lint, ShellCheck, types, units, goldens, properties, examples in doc comments, simulated schedules, a real
 * sshd, real hosts. It first installs the Debian packages that the real ones need, and says so. The last line is
 * `N passed, N failed`; any failure exits with 1.
 *
 * `deno task test [NAME…]` runs some only, by the names that it lists. With `--long` tests on hosts play every version and
 * every moment that they know: docs/proof.md has all tasks that take longer.
 *
 * @module
 */
import { sweep } from "../lab/cleanup.ts";
import { setup } from "../lab/setup.ts";
import { groupNames, jobsOf } from "./test/jobs.ts";
import { type Ended, runAll, stopAll } from "./test/run.ts";
import { warm } from "./warm.ts";

const SLOWEST = 10;
const [long, writeTimes] = ["--long", "--times"].map((flag) => Deno.args.includes(flag));
const names = Deno.args.filter((arg) => !["--long", "--times"].includes(arg));
const jobs = jobsOf(names, long);
const unknown = names.find((name) => jobsOf([name]).length === 0);
if (unknown !== undefined) {
  console.error(`There is no ${unknown}: name some of ${groupNames.join(", ")}, or what a run lists as done`);
  Deno.exit(64);
}
const needsHosts = jobs.some((job) => job.real);
let interrupted = false;
for (const [signal, code] of [["SIGINT", 130], ["SIGTERM", 143], ["SIGHUP", 129]] as const) {
  Deno.addSignalListener(signal, async () => {
    interrupted = true;
    await stopAll();
    // An interrupted `deno test` may end before its hosts are gone.
    if (needsHosts) sweep();
    Deno.exit(code);
  });
}

await warm();
const cores = navigator.hardwareConcurrency;
const ends = await runAll(jobs, {
  // Real hosts compute as well: one core in two is theirs.
  computing: needsHosts ? Math.max(1, Math.floor(cores / 2)) : cores,
  real: cores + 1,
  ready: needsHosts ? prepared() : Promise.resolve(),
});
// The signal's listener ends this process, once the hosts are gone.
if (interrupted) await new Promise(() => {});

/** What hosts are made of, fetched while other tests run. Where that fails, each test on hosts fails by itself. */
async function prepared(): Promise<void> {
  const tell = (error: unknown): void => console.error(error instanceof Error ? error.message : error);
  await setup("3.4", "3.8").then(() => setup("3.5", "3.9")).catch(tell);
  // Built from source, which takes a minute of all cores once a machine: only the tests on it wait for that.
  if (names.length === 0) setup("3.7").catch(tell);
}

if (writeTimes) {
  const times = Object.fromEntries(ends.map(({ job, seconds }) => [job.name, seconds]).sort());
  Deno.writeTextFileSync(new URL("test/times.json", import.meta.url), JSON.stringify(times, null, 2) + "\n");
}
console.log(`\nslowest files:\n${slowest(ends)}`);
const sum = (of: (end: Ended) => number): number => ends.reduce((all, end) => all + of(end), 0);
const failed = sum((end) => end.failed);
for (const { job } of ends.filter((end) => end.failed > 0)) console.log(`failed: ${job.name}`);
console.log(`\n${sum((end) => end.passed)} passed, ${failed} failed`);
Deno.exit(failed === 0 ? 0 : 1);

function slowest(ended: readonly Ended[]): string {
  return ended.flatMap(({ files }) => Object.entries(files)).sort(([, a], [, b]) => b - a).slice(0, SLOWEST)
    .map(([file, seconds]) => `${seconds.toFixed(0).padStart(6)} s  ${file}`).join("\n");
}

/**
 * Runs jobs in parallel, and reports the result of each.
 *
 * @module
 */
import { pathToFileURL } from "node:url";
import { type Figures, FIGURES_FILE, sumOf } from "../../test/figures.ts";
import { FIXED_SEED, SEED_VARIABLE } from "../../test/seed.ts";
import { descendantsOf } from "./process_tree.ts";
import { AS_ROOT, type Job, ONLY_LONG } from "./jobs.ts";
import { ordinaryUser } from "./ordinary_user.ts";
import { runnablePart } from "./programs.ts";
import { type Counted, counted } from "./report.ts";
import { limitTime, signalAll, textUntil, type TimeLimit } from "./time_limit.ts";

export interface Ended extends Counted {
  readonly job: Job;
  readonly seconds: number;
  readonly figures: Figures;
  /** The command that repeats the job, or its failed files. */
  readonly repeat: string;
  /** A test failed before any interruption, so the result counts even if the job did not finish. */
  readonly hasFailedEarly?: boolean;
}

export interface Lanes {
  /** How many local jobs run at a time. `hosts` is the limit for jobs on hosts. */
  readonly local: number;
  readonly hosts: number;
  /** Why hosts cannot start. Their jobs wait for this, and are skipped unless it is undefined. */
  readonly obstacle: Promise<string | undefined>;
  /** Called when it is a job's turn. If it returns false, the job is left out. */
  readonly mayBegin?: (job: Job) => boolean;
}

/** The running jobs, which must be stopped on a signal. */
const running = new Map<Deno.ChildProcess, Job>();
/** The folder for Deno's test reports. */
const folder = Deno.makeTempDirSync({ prefix: "quorate-test-" });
globalThis.addEventListener("unload", () => Deno.removeSync(folder, { recursive: true }));
let stopped = false;

/**
 * Runs all jobs in order. A failed job does not stop the others. An interrupted job has no result, unless a
 * test had already failed.
 */
export async function runAll(
  jobs: readonly Job[],
  { local, hosts, obstacle, mayBegin }: Lanes,
  onEnd: (end: Ended) => void,
): Promise<readonly Ended[]> {
  const ends: Ended[] = [];
  const only = jobs.length === 1;
  const lane = async (queue: Job[]): Promise<void> => {
    for (let job = queue.shift(); job !== undefined && !stopped; job = queue.shift()) {
      const hostObstacle = job.level === "hosts" ? await obstacle : undefined;
      if (stopped || mayBegin?.(job) === false) continue;
      const end = await runWhatCan(job, only, hostObstacle);
      if (stopped) console.log(`${job.name} was interrupted after ${end.seconds} s.`);
      if (stopped && !end.hasFailedEarly) return;
      ends.push(end);
      if (end.passed + end.failed > 0) console.log(`[${ends.length}/${jobs.length}] ${line(end)}`);
      onEnd(end);
    }
  };
  if (local + hosts === 1) {
    await obstacle.then(() => lane([...jobs]));
    return ends;
  }
  const here = jobs.filter((job) => job.level !== "hosts");
  const there = jobs.filter((job) => job.level === "hosts");
  // A lane whose queue is empty takes jobs from the other queue. Jobs on hosts are heavy, so only one local
  // lane helps with them.
  await Promise.all([
    ...Array.from({ length: local }, (_, at) => lane(here).then(() => at === 0 ? lane(there) : undefined)),
    ...Array.from({ length: hosts }, () => lane(there).then(() => lane(here))),
  ]);
  return ends;
}

/** Stops all running jobs. It sends SIGINT, because on SIGTERM `deno test` continues with its next file. */
export async function stopAll(): Promise<void> {
  stopped = true;
  const children = [...running];
  // A lab stops its own hosts. The workers of a simulation would outlive their parent.
  const pids = children.flatMap(([{ pid }, job]) =>
    job.level === "hosts" ? [pid] : [pid, ...descendantsOf(pid)]
  );
  signalAll(pids, "SIGINT");
  await Promise.all(children.map(([child]) => child.status));
}

async function runWhatCan(job: Job, only: boolean, obstacle: string | undefined): Promise<Ended> {
  const nothing = { job, passed: 0, failed: 0, longer: 0, seconds: 0, figures: {}, repeat: "" };
  if (obstacle !== undefined) {
    return { ...nothing, skipped: job.name === ONLY_LONG ? [] : [`test hosts, but ${obstacle}`] };
  }
  const { part, needs } = runnablePart(job);
  if (part === undefined) return { ...nothing, skipped: needs };
  const end = await run(part, only);
  const skipped = end.skipped.filter((need) => !(job.dropsRoot && need.startsWith("root")));
  return { ...end, skipped: [...needs, ...skipped] };
}

/** Runs a job. Its output is shown if it fails, or live if it is the only job. */
async function run(job: Job, only: boolean): Promise<Ended> {
  const user = job.dropsRoot && Deno.uid() === 0 ? await ordinaryUser() : undefined;
  const began = performance.now();
  const base = `${user?.home ?? folder}/${job.name.replaceAll(/\W/g, "-")}`;
  Deno.writeTextFileSync(`${base}.figures`, "");
  Deno.chmodSync(`${base}.figures`, 0o666);
  const [program = "", ...before] = user?.deno ?? [Deno.execPath()];
  const cwd = user?.source ?? Deno.cwd();
  const stdio = only ? "inherit" : "piped";
  const child = new Deno.Command(program, {
    args: [...before, ...argumentsOf(job, base, cwd)],
    cwd,
    env: {
      [FIGURES_FILE]: `${base}.figures`,
      [SEED_VARIABLE]: String(job.seed ?? FIXED_SEED),
      ...!only && { NO_COLOR: "1" },
    },
    stdin: "null",
    stdout: stdio,
    stderr: stdio,
  }).spawn();
  running.set(child, job);
  let hasFailedEarly = false;
  // A single job needs no limit, because its live output shows where it hangs.
  const limit = limitTime(child, only ? undefined : job.limitSeconds);
  const printed = only ? "" : await outputOf(child, job, limit, () => hasFailedEarly = true);
  const success = await limit.hasExitedInTime && (await child.status).success;
  const output = await limit.hasExitedInTime
    ? printed
    : `${printed}\n\n${job.name} was stopped, because no test had passed for ${job.limitSeconds} s.`;
  running.delete(child);
  const found = job.args[0] === "test"
    ? reportAt(`${base}.xml`)
    : { passed: Number(success), failed: 0, skipped: [], longer: 0 };
  // A job can fail without a failed test: a module does not load, or the types are wrong.
  const failed = Math.max(found.failed, Number(!success));
  const repeat = commandOf(job, job.files.filter((file) => output.includes(file)));
  if (failed > 0 && !stopped && !only) console.log(`\n${output.trim()}\n\nTo repeat this: ${repeat}\n`);
  const figures = sumOf(
    Deno.readTextFileSync(`${base}.figures`).split("\n").slice(0, -1).map((one) => JSON.parse(one)),
  );
  return {
    ...found,
    failed,
    job,
    figures,
    repeat,
    hasFailedEarly,
    seconds: Math.round((performance.now() - began) / 1000),
  };
}

function argumentsOf({ args, files, scope }: Job, base: string, source: string): string[] {
  if (args[0] !== "test") return [...args];
  const coverage = Deno.env.has("DENO_COVERAGE_DIR") ? ["--coverage-raw-data-only"] : [];
  const test = ["test", `--junit-path=${base}.xml`, ...coverage, ...args.slice(1)];
  if (files.length === 0) return test;
  // Import all files from one module, because Deno would otherwise load the source again for each file.
  // Static imports need no permission.
  const imports = files.map((file) => `import ${JSON.stringify(pathToFileURL(`${source}/${file}`))};\n`);
  Deno.writeTextFileSync(`${base}.js`, imports.join(""));
  Deno.chmodSync(`${base}.js`, 0o644);
  return [...test, "--config=deno.json", `${base}.js`, ...scope ? ["--", scope] : []];
}

function reportAt(path: string): Counted {
  try {
    return counted(Deno.readTextFileSync(path));
  } catch {
    return { passed: 0, failed: 1, skipped: [], longer: 0 };
  }
}

/** The command that runs these files of a job, or else all of it. */
function commandOf(job: Job, failed: readonly string[] = []): string {
  const { seed = FIXED_SEED } = job;
  const variable = seed === FIXED_SEED ? "" : `${SEED_VARIABLE}=${seed} `;
  return variable + denoCommandOf(job, failed) + (job.dropsRoot ? "  # as an ordinary user" : "");
}

function denoCommandOf({ name, args, files, scope }: Job, failed: readonly string[]): string {
  if (files.length === 0) return `deno ${args.join(" ")}`;
  const isList = name.endsWith(ONLY_LONG) || name.endsWith(AS_ROOT);
  const whole = isList ? files.join(" ") : name.replace(/^(default|release|final)\//, "");
  const paths = failed.length > 0 ? failed.join(" ") : whole;
  return scope === undefined ? `deno task test ${paths}` : `deno ${args.join(" ")} ${paths} -- ${scope}`;
}

/**
 * Collects both streams of a child, without the lines of passed tests. A failed test is reported at once,
 * because its job may run for minutes.
 */
async function outputOf(
  child: Deno.ChildProcess,
  job: Job,
  limit: TimeLimit,
  onFailure: () => void,
): Promise<string> {
  const kept: string[] = [];
  const read = async (stream: ReadableStream<Uint8Array<ArrayBuffer>>): Promise<void> => {
    let rest = "";
    for await (const piece of textUntil(limit.outputEnd, stream)) {
      const lines = (rest + piece).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) {
        if (/(^| \.\.\. )\s*FAILED \(/.test(line) && !stopped) {
          onFailure();
          console.log(`${line.trim()}\n  in: ${commandOf(job)}`);
        }
        if (/(^| \.\.\.) ok \(/.test(line)) limit.restart();
        if (!/ \.\.\. (ok|ignored) \(/.test(line)) kept.push(line);
      }
    }
    kept.push(rest);
  };
  await Promise.all([read(child.stdout), read(child.stderr)]);
  return kept.join("\n");
}

const line = ({ job, passed, failed, skipped: { length }, seconds }: Ended): string =>
  `${job.name}: ${passed} passed, ${failed} failed, ${length > 0 ? `${length} skipped, ` : ""}${seconds} s`;

/**
 * Plays one scenario in a process of its own: a `Job` as JSON in, a `Played` as JSON out. The process ends its labs when it exits.
 *
 * @module
 */
import { exists, placeOf } from "../hosts/place.ts";
import { noWriteIsLost } from "./checks.ts";
import { saveEvidence } from "./evidence.ts";
import { type Finding, type Verdict, verdictOf, Violation } from "./findings.ts";
import { play, playControl } from "./play.ts";
import type { Program } from "./program.ts";
import { lineOf, serviceOf, valuesOf } from "./scenario.ts";
import { Stage } from "./stage.ts";
import type { Scenario } from "./types.ts";

export interface Job {
  readonly scenario: Scenario;
  readonly program: Program;
  /** The folder for the log, and for the evidence if the scenario fails. */
  readonly folder: string;
  /** Whether a scenario that ends unhealthy or with a loss is played again without Quorate. */
  readonly control: boolean;
}

export interface Played {
  readonly outcome: Verdict;
  readonly findings: readonly Finding[];
  /** The error message, if the outcome is `harness`. */
  readonly error?: string;
  readonly notes: readonly string[];
  /** The CPU time of the hosts, Quorate, the client and the harness. */
  readonly cpuSeconds: number;
}

const job: Job = JSON.parse(Deno.args[0] ?? "");
const { scenario, folder } = job;
const began = Date.now();
const name = `x${Deno.pid}`;
let hostsCpuSeconds = 0;

/** The CPU time of this process and its exited children. /proc counts it in ticks of 10 ms. */
const ownCpuSeconds = (): number =>
  Deno.readTextFileSync("/proc/self/stat").replace(/^.*\) /, "").split(" ").slice(11, 15)
    .reduce((sum, ticks) => sum + Number(ticks) / 100, 0);

/** The CPU time of the running lab. */
function labCpuSeconds(): number {
  const file = `${placeOf(name).cgroup}/cpu.stat`;
  return exists(file) ? Number(/usage_usec (\d+)/.exec(Deno.readTextFileSync(file))?.[1] ?? 0) / 1e6 : 0;
}

/** Each line starts with the time, the seconds since the start, and the CPU seconds of the hosts and of all else. */
function log(line: string): void {
  const now = new Date();
  const numbers = [(+now - began) / 1000, hostsCpuSeconds + labCpuSeconds(), ownCpuSeconds()];
  const head = [now.toISOString().slice(11, 23), ...numbers.map((one) => one.toFixed(1).padStart(5))].join(
    " ",
  );
  Deno.writeTextFileSync(`${folder}/log.txt`, `${head}  ${line}\n`, { append: true });
}

/** Builds the cluster, runs `work`, and takes the lab down. */
async function staged<T>(managed: boolean, work: (stage: Stage) => Promise<T>): Promise<T> {
  const values = valuesOf(scenario).map(([, value]) => value);
  const hosts = scenario.spare || values.some(({ fourthHost }) => fourthHost) ? 4 : 3;
  const options = Object.assign({ name, hosts, oneCpu: true }, ...values.map(({ lab }) => lab));
  const cluster = await serviceOf(scenario.service).up(options, scenario.setUp);
  await cluster.lab.flush(...cluster.lab.hosts.map(({ name }) => name));
  const stage = new Stage(scenario, cluster, managed, job.program, log);
  log(`the hosts are ready${managed ? "" : " for the control without Quorate"}`);
  try {
    return await work(stage);
  } finally {
    stage.manager[Symbol.dispose]();
    hostsCpuSeconds += labCpuSeconds();
    await cluster.lab.down();
    await Promise.all(stage.manager.processes.map(({ running }) => running.exited));
  }
}

/** How many members serve in the end, and which loss the client finds. */
async function ending(stage: Stage): Promise<{ readonly serving: number; readonly loss?: Finding }> {
  await stage.writesContinue();
  const survey = await stage.witness.survey();
  try {
    await noWriteIsLost(stage, survey.keys());
    return { serving: survey.size };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    return { serving: survey.size, loss: { check: error.check, text: error.message } };
  }
}

async function judged(findings: Finding[], notes: string[]): Promise<void> {
  const end = await staged(true, async (stage) => {
    try {
      return void await play(stage);
    } catch (error) {
      log(`FAILED: ${error}`);
      await saveEvidence(stage, folder);
      if (!(error instanceof Violation)) throw error;
      await Deno.writeTextFile(
        `${folder}/writer.txt`,
        stage.witness.writer.stdout() + stage.witness.writer.stderr(),
      );
      findings.push({ check: error.check, text: error.message });
      return error.check === "no-convergence" || error.check === "lost-write"
        ? await ending(stage)
        : undefined;
    } finally {
      notes.push(...stage.notes);
    }
  });
  if (end?.loss !== undefined && findings[0]?.check !== "lost-write") findings.push(end.loss);
  if (end === undefined || !job.control || end.serving > 0 && end.loss === undefined) return;
  const control = await staged(false, (stage) => playControl(stage).then(() => ending(stage))).catch(
    (error) => {
      notes.push(`the control has failed: ${error}`);
    },
  );
  if (control === undefined) return;
  const text = `without Quorate, ${control.serving} members serve, and ${
    control.loss?.text ?? "no write is lost"
  }`;
  if (control.serving > 0 && control.loss === undefined) findings.push({ check: "worse", text });
  else notes.push(text);
}

await Deno.mkdir(folder, { recursive: true });
log(`${lineOf(scenario)}, with Quorate ${job.program.commit}`);
const findings: Finding[] = [];
const notes: string[] = [];
const error = await judged(findings, notes).catch((error) => `${error?.stack ?? error}`);
const played: Played = {
  outcome: error !== undefined && findings.length === 0 ? "harness" : verdictOf(findings),
  findings,
  ...error !== undefined && { error },
  notes,
  cpuSeconds: Math.round(10 * (hostsCpuSeconds + ownCpuSeconds())) / 10,
};
log(JSON.stringify(played, null, 2));
console.log(JSON.stringify(played));
Deno.exit(0);

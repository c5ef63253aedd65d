/**
 * Plays one scenario on real hosts, in the order that types.ts describes.
 *
 * @module
 */
import { exists } from "../hosts/place.ts";
import { needsOperator, type Refusal } from "../../src/model/problems/refusal.ts";
import { needlessAmong } from "../harms.ts";
import { playBlinded } from "./blinded.ts";
import { Bystander } from "./bystander.ts";
import { expectedHarms } from "./calls.ts";
import * as check from "./checks.ts";
import { Violation } from "./findings.ts";
import { type RunEnd, sleep } from "./manager.ts";
import { Operator } from "./operator.ts";
import { overlapped } from "./overlap.ts";
import { faultsBeforeAdoption, roleOf, valuesOf } from "./scenario.ts";
import type { Stage } from "./stage.ts";
import { type Choice, type Setting, Skip, type Value } from "./types.ts";
import { eventually, surveyText } from "./witness.ts";

/** Refusals that stay the same for this long are final. */
const DEAD_END_S = 30;
/** Other runs get at least so many seconds and so many tries, because one run can take minutes on a busy machine. */
const CONVERGE_S = 180;
const LEAST_RUNS = 5;

export const isWell = ({ outcome }: RunEnd): boolean => outcome === "steady" || outcome === "converged";
/** A later run continues without an operator. */
const continues = (end: RunEnd): boolean =>
  !isWell(end) && end.outcome !== "quorumLost" && !end.refusals.some(needsOperator);

/** Throws a `Violation` at the first check that fails. */
export async function play(stage: Stage): Promise<void> {
  await start(stage);
  // Harm to the bystander takes precedence, because it may be the cause of another failure.
  await playStarted(stage).finally(() => stage.bystander?.isUnchanged());
  await stage.bystander?.isSteady();
}

async function playStarted(stage: Stage): Promise<void> {
  const operator = new Operator(stage);
  // A manager bootstraps no cluster under a name that it remembers (S1), so this one comes first.
  if (stage.scenario.bystander === "unrelated") stage.bystander = await Bystander.beside(stage);
  const early = stage.scenario.adopt ? faultsBeforeAdoption(stage.scenario) : 0;
  await (early === 0 ? adoptHealthy(stage, operator) : adoptBroken(stage, operator, early));
  if (stage.scenario.bystander === "clone") stage.bystander = await Bystander.beside(stage);
  await happen(stage, (voters, since) => react(stage, operator, voters, since), early);
  if (stage.scenario.blind?.length) await playBlinded(stage, stage.scenario.blind);
  // `status` runs the readiness checks, which are a sixth of a scenario's cost. So it is tested once: under faults, if any remain.
  const hasFaults = stage.faults.some((f) => f.remove || f.needsReplacement);
  if (hasFaults) await check.statusIsTrue(stage);
  const doubt = await removeFaults(stage);
  operator.forget();
  if (stage.faults.some((f) => f.losesData) && await stage.witness.writesContinue(1_000)) {
    await check.noWriteIsLost(stage, (await check.surveyed(stage)).keys());
  }
  try {
    await converge(stage, operator);
    if (
      stage.spares().some((host) => stage.witness.voters.includes(host)) &&
      !stage.members().some(isLost(stage))
    ) {
      await stage.quorate("failback", stage.cluster.name, "-o", "json");
      await converge(stage, operator);
    }
  } catch (error) {
    if (!(error instanceof Violation) || error.check !== "no-convergence") throw error;
    if (doubt !== undefined) throw doubt;
    if (needsManualReplacement(stage) && await stage.writesContinue()) {
      await check.noWriteIsLost(stage, (await check.surveyed(stage)).keys());
      return void stage.notes.add("a lost host stays a member: in containers, it has to be replaced by hand");
    }
    if (stage.witness.hasIntactCopy) throw error;
    return void stage.notes.add("no member has kept its data, and the cluster stays down");
  }
  await check.noWriteIsLost(stage, stage.witness.voters);
  await check.incidentsAreClosed(stage);
  if (!hasFaults) await check.statusIsTrue(stage);
  check.historyIsLinearizable(stage);
  check.nothingCrashed(stage);
  const pauses = stage.witness.writes().map(({ at }, index, all) => at - (all[index - 1]?.at ?? at));
  stage.log(`the longest pause of the writes: ${pauses.reduce((a, b) => Math.max(a, b), 0)} ms`);
}

/** The same faults without Quorate. */
export async function playControl(stage: Stage): Promise<void> {
  await start(stage);
  await happen(stage, async () => {
    await stage.witness.writesContinue(stage.patience(4));
    await stage.witness.survey();
  });
  await removeFaults(stage);
  await stage.witness.writesContinue(stage.patience(30));
}

const isLost = (stage: Stage) => (host: string): boolean =>
  stage.faults.some((f) => f.needsReplacement && f.hosts.includes(host));

/** A host is lost, and the last run has named the limit of ZooKeeper in containers that `init` reports (docs/zookeeper.md). */
function needsManualReplacement(stage: Stage): boolean {
  const events = stage.manager.events();
  const last = events.findLast((e) => e.event === "runEnded")?.run;
  return stage.witness.voters.some(isLost(stage)) &&
    events.some((e) =>
      e.run === last && e.event === "refused" &&
      e.refusals.some(({ reason }) => reason?.kind === "unsupported" && reason.what === "container")
    );
}

async function start(stage: Stage): Promise<void> {
  for (const [, value] of valuesOf(stage.scenario)) await value.prepare?.(stage.cluster);
  await stage.start();
  const { witness } = stage;
  if (!await witness.writesContinue(stage.patience(60))) {
    throw new Error(`The client cannot write: ${witness.writer.stderr().slice(-1_000)}`);
  }
  const hasLeader = await eventually(async () => {
    const survey = await witness.survey();
    const [leader] = [...survey].find(([, { leads }]) => leads) ?? [];
    if (survey.size === 3 && leader !== undefined) stage.castRoles(leader);
    return survey.size === 3 && leader !== undefined;
  }, stage.patience(60));
  if (!hasLeader) throw new Error("The three members do not serve");
}

/** `init --from` with one host after the other until it writes a config, and a policy with short waits. */
export async function init(stage: Stage, hosts: readonly string[]): Promise<void> {
  const { cluster, manager, scenario } = stage;
  let notes = "";
  for (const host of hosts) {
    const { err, out } = await manager.run("init", "--from", host, ...cluster.initOptions);
    notes = err + out;
    if (exists(manager.config)) break;
  }
  if (!exists(manager.config)) throw new Violation("adoption", notes.trim());
  stage.isAdopted = true;
  const seconds = (count: number) => `${Math.round(stage.patience(count) / 1000)}s`;
  const policy = {
    stabilize: "0s",
    removalWindow: "0s",
    alertAfter: "0s",
    deadAfter: "2s",
    deadline: seconds(90),
    replaceAfter: seconds(6),
    restartAfter: seconds(6),
    repairTries: 2,
    // A default backup is a further run, and the judges read the last one. They came in one release with `minMembers`.
    ...manager.program.policyKeys.includes("minMembers") && { backup: { every: false } },
  };
  manager.set(
    ...Object.entries(policy).filter(([key]) => manager.program.policyKeys.includes(key))
      .map(([key, value]): Setting => [["policy", key], value]),
    ["ssh.connectTimeout", "4s"],
    ["alerts.command", ["/bin/sh", "-c", `{ cat; echo; } >>${manager.alertsFile}`]],
    ...scenario.spare ? [["nodes.n4.host", cluster.address("n4")], ["spares", ["n4"]]] as const : [],
  );
  if (scenario.mode === "watch") manager.useWatch();
}

/** The operator first meets Quorate after `count` values, and tries each host that is up. */
async function adoptBroken(stage: Stage, operator: Operator, count: number): Promise<void> {
  const { witness } = stage;
  const since = Date.now();
  for (const [choice, value] of valuesOf(stage.scenario).slice(0, count)) {
    await inject(stage, choice, value);
    await witness.writesContinue(stage.patience(4));
    await witness.survey();
  }
  const { voters } = witness;
  const hosts = voters.filter((host) => !stage.isDown(host));
  if (hosts.length === 0) throw new Error("No host is up from which the cluster could be adopted");
  await init(stage, hosts.toSorted());
  await react(stage, operator, voters, since);
}

async function adoptHealthy(stage: Stage, operator: Operator): Promise<void> {
  // One failure may come from a busy machine.
  await init(stage, ["n1", "n1"]);
  if (isWell(await stage.manager.runOnce())) return;
  await converge(stage, operator).catch((error) => {
    throw error instanceof Violation && error.check === "no-convergence"
      ? new Violation("adoption", error.message)
      : error;
  });
}

/** The condition and the events, without the first `played`. `after` gets the voters before each, and its time. */
async function happen(
  stage: Stage,
  after: (voters: readonly string[], since: number) => Promise<void>,
  played = 0,
) {
  const values = valuesOf(stage.scenario).slice(played).filter(([, value]) =>
    stage.managed || !value.managed
  );
  const { overlap } = stage.scenario;
  const last = overlap !== undefined && stage.managed ? values.pop() : undefined;
  for (const [at, [choice, value]] of values.entries()) {
    const { voters } = stage.witness;
    const since = Date.now();
    const first = async (arm?: () => void): Promise<void> => {
      // A request runs its steps before it returns. A fault has to be complete before the next one begins.
      if (value.managed) arm?.();
      await inject(stage, choice, value);
      if (!value.managed) arm?.();
      await stage.settled();
      await after(voters, since);
    };
    if (overlap === undefined || last === undefined || at < values.length - 1) {
      await first();
      continue;
    }
    if (!await overlapped(stage, overlap, first, () => inject(stage, ...last))) {
      stage.notes.add(`the overlap was skipped: no run reached that point after ${choice}`);
    }
    await after(stage.witness.voters, since);
  }
}

async function inject(stage: Stage, choice: Choice, value: Value): Promise<void> {
  const host = stage.host(roleOf(choice) ?? "follower");
  stage.log(`=== ${choice}${value.aimed ? ` (${host})` : ""}`);
  try {
    if (value.aimed && !value.managed && stage.isDown(host)) throw new Skip(`${host} is down`);
    await stage.disturb(() => value.happen(stage, host));
  } catch (error) {
    if (!(error instanceof Skip)) throw error;
    stage.log(`skipped: ${error.message}`);
    stage.notes.add(`${choice} was skipped: ${error.message}`);
  }
}

/** Lets Quorate do what it can while the faults exist. */
async function react(
  stage: Stage,
  operator: Operator,
  voters: readonly string[],
  since: number,
): Promise<void> {
  const { witness, scenario } = stage;
  await check.noStepCostTheQuorum(stage, voters);
  // A run during an election would only poll the hosts until it ends.
  await witness.writesContinue(stage.patience(4));
  // The limits count runs, not seconds, so that a busy machine plays the same scenario.
  const left = { spare: 5, retries: 3, remedies: scenario.operator === "prompt" ? 3 : 0 };
  for (;;) {
    const end = await stage.runOnce();
    await check.noStepCostTheQuorum(stage, voters);
    await check.noIncidentClosedEarly(stage, since);
    const survey = await check.surveyed(stage);
    if (isWell(end) || end.text.includes("exit code 78")) break;
    const awaitsSpare = survey.size > 0 && witness.voters.some((host) => !survey.has(host)) &&
      stage.spares().some((host) => !witness.voters.includes(host) && !stage.isHurt(host));
    if (awaitsSpare && left.spare-- > 0 || continues(end) && left.retries-- > 0) {
      if (scenario.mode === "timer") await sleep(awaitsSpare ? stage.patience(3) : 1_000);
    } else if (left.remedies-- <= 0 || !await operator.follow(await justifiedCalls(stage, end))) break;
  }
  stage.manager.killAt(undefined);
}

/** The refusals on which the operator acts. Beside a healthy majority, Quorate has to get past the others alone. */
async function justifiedCalls(stage: Stage, { refusals }: RunEnd): Promise<readonly Refusal[]> {
  const needless = needlessAmong(refusals, expectedHarms(stage.scenario));
  // A majority that has lost data is not healthy, even if it serves again.
  if (needless.length === 0 || stage.witness.mayHaveLostWrites || !await stage.writesContinue()) {
    return refusals;
  }
  return refusals.filter((refusal) => !needless.includes(refusal));
}

/** Returns the error of a removal that has failed: it matters only if the cluster does not recover. */
async function removeFaults(stage: Stage): Promise<unknown> {
  const isDue = (f: Stage["faults"][number]) =>
    f.remove !== undefined && !f.isRemoved &&
    (f.hostsDown || f.byQuorate || !f.hosts.some((host) => stage.isDown(host)));
  let doubt: unknown;
  // Maintenance ends last, because Quorate waits for the member.
  const first = () => stage.faults.find((f) => isDue(f) && !f.byQuorate) ?? stage.faults.find(isDue);
  // Edits of the config are taken back in reverse order, because two of them may have set the same key.
  const next = () =>
    first()?.hosts.length === 0 ? stage.faults.findLast((f) => isDue(f) && f.hosts.length === 0) : first();
  for (let fault = next(); fault !== undefined; fault = next()) {
    stage.log(`=== the fault of ${fault.hosts.join(", ") || "the config"} is removed`);
    await fault.remove?.().catch((error) => stage.log(`the removal has failed: ${doubt = error}`));
    fault.isRemoved = true;
    fault.at = stage.quietSince = Date.now();
    // Members that lack data get the chance to form a quorum before the others return.
    if (next() !== undefined && stage.faults.some((f) => f.losesData)) await stage.writesContinue();
  }
  return doubt;
}

/** Runs Quorate and follows its advice, until the client finds the cluster healthy. */
async function converge(stage: Stage, operator: Operator): Promise<void> {
  const { witness } = stage;
  const began = Date.now();
  let same = { key: "", since: began, runs: 0 };
  await witness.writesContinue(stage.patience(4));
  for (let runs = 1;; runs++) {
    const { voters } = witness;
    const since = Date.now();
    const end = await stage.runOnce();
    await check.noStepCostTheQuorum(stage, voters);
    await check.noIncidentClosedEarly(stage, since);
    if (isWell(end) && await eventually(() => check.isHealthy(stage), stage.patience(5))) return;
    const key = JSON.stringify([end.outcome, end.refusals.map((r) => [r.rule, r.reason?.kind])]);
    same = key === same.key ? { ...same, runs: same.runs + 1 } : { key, since: Date.now(), runs: 1 };
    // The first refusal may be about a member that is still starting.
    const calls = same.runs > 1 ? await justifiedCalls(stage, end) : [];
    if (await operator.follow(calls) || operator.withdraw(calls)) {
      stage.notes.add(
        `an operator was needed: ${calls.map(({ rule, reason }) => reason?.kind ?? rule).join(", ")}`,
      );
      same = { ...same, since: Date.now(), runs: 1 };
      await witness.survey();
      continue;
    }
    const isStuck = same.runs > 3 && Date.now() - same.since > stage.patience(DEAD_END_S) && !continues(end);
    if (isStuck || runs >= LEAST_RUNS && Date.now() - began > stage.patience(CONVERGE_S)) {
      check.nothingCrashed(stage);
      const text = `${surveyText(await check.surveyed(stage))}; the last run is ${end.text}`;
      const hasNeedlessCall = (await justifiedCalls(stage, end)).length < end.refusals.length;
      if (hasNeedlessCall) throw new Violation("needless-call", text);
      throw new Violation(isWell(end) ? "false-status" : "no-convergence", text);
    }
    if (stage.scenario.mode === "timer") await sleep(Math.min(1_000 * 2 ** same.runs, 12_000));
  }
}

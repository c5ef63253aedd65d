/**
 * Judges what Quorate does after an event. Each check throws a `Violation`.
 *
 * @module
 */
import { needsOperator } from "../../../src/model/problems/refusal.ts";
import * as check from "../checks.ts";
import { Violation } from "../findings.ts";
import { endOf, sleep } from "../manager.ts";
import { isWell } from "../play.ts";
import type { Stage } from "../stage.ts";
import { eventually, surveyText } from "../witness.ts";
import { valuesOn, wayOf } from "./by_hand.ts";
import { byRowName, subjectOf } from "./subjects.ts";
import type { Given } from "./types.ts";

/** A refusal or a failed step is final if so many runs in a row end with it. */
const SAME_RUNS = 3;
const CONVERGE_S = 120;

/** Quorate has rightly refused an event, and has changed nothing. */
export class Refused extends Error {}

/** Drops what differs between a flag, a variable and a key. */
const letters = (text: string): string => text.toLowerCase().replace(/[-_.]/g, "");

/** The first of these settings that the text names. */
export const namedIn = (text: string, given: readonly Given[]): string | undefined =>
  given.flatMap(({ candidate }) => Object.keys(candidate.values))
    .find((name) => letters(text).includes(letters(name.replace(/^(-D|monmap\.)/, ""))));

const eventsSince = ({ manager }: Stage, since: number) =>
  manager.events().filter(({ time }) => Date.parse(time) >= since);

const stepsSince = (stage: Stage, since: number): readonly string[] =>
  eventsSince(stage, since).flatMap((event) => event.event === "stepStarted" ? event.step.id : []);

/** Returns `Refused` for a refusal that names a drawn setting and has come before the first step, and otherwise a violation. */
export function judgedRefusal(stage: Stage, text: string, given: readonly Given[], since: number): Error {
  // Each join is a change of its own, so the completed join of another node is no step of the refused one.
  const join = eventsSince(stage, since).findLast((event) =>
    event.event === "changeDone" && event.case === "add"
  );
  const steps = stepsSince(stage, join === undefined ? since : Date.parse(join.time) + 1);
  if (steps.length > 0) return new Violation("late-refusal", `after the steps ${steps.join(", ")}: ${text}`);
  const name = namedIn(text, given);
  if (name === undefined) return new Violation("needless-call", `no drawn setting justifies this: ${text}`);
  return new Refused(`because of ${name}: ${text}`);
}

/** Runs `apply` until the client finds the configured members healthy. Throws `Refused` after a right refusal. */
export async function converge(stage: Stage, given: readonly Given[]): Promise<void> {
  const began = Date.now();
  const { voters } = stage.witness;
  const endings: string[] = [];
  // A run during an election would only poll the hosts until it ends.
  await stage.witness.writesContinue(stage.patience(4));
  for (;;) {
    const since = Date.now();
    const retry = endings.at(-1)?.startsWith("failed") ? ["--retry"] : [];
    const end = endOf(await stage.quorate("apply", "--allow", "remove", ...retry, "-o", "json"));
    await check.noStepCostTheQuorum(stage, voters);
    check.nothingCrashed(stage);
    if (isWell(end) && await eventually(() => check.isHealthy(stage), stage.patience(5))) return;
    const failed = eventsSince(stage, since).find((event) => event.event === "stepFailed")?.step.id;
    const calls = end.refusals.filter(needsOperator).map(({ rule, reason }) => `${rule} ${reason?.kind}`);
    if (failed !== undefined) stage.notes.add(`a run has ${end.text}`);
    endings.push(failed === undefined ? calls.join() : `failed ${failed}`);
    const isFinal = endings.length >= SAME_RUNS && new Set(endings.slice(-SAME_RUNS)).size === 1;
    if (isFinal && failed !== undefined) throw new Violation("failing-step", end.text);
    if (isFinal && calls.length > 0) throw judgedRefusal(stage, end.text, given, began);
    if (endings.length > SAME_RUNS && Date.now() - began > stage.patience(CONVERGE_S)) {
      throw new Violation("no-convergence", `${end.text}; ${surveyText(await stage.witness.survey())}`);
    }
    await sleep(stage.patience(1.5));
  }
}

/** Runs `work`, during which Quorate must leave the processes of these healthy members alone. */
export async function sparing(
  stage: Stage,
  hosts: readonly string[],
  work: () => Promise<void>,
  isRestartPlanned = false,
): Promise<void> {
  const { lab, cluster, scenario } = stage;
  const pids = () => lab.each(hosts, `pgrep -xo ${cluster.process} || true`);
  const since = Date.now();
  const before = await pids();
  // A killed member takes precedence, because it may be the cause of another failure.
  const failure = await work().then(() => undefined, (error: Error) => error);
  const after = await pids();
  const steps = stepsSince(stage, since);
  const mayRestart = isRestartPlanned || subjectOf(scenario.service).restartsToChange?.(scenario.setUp);
  const hit = hosts.filter((host, index) =>
    steps.includes(`kill:${host}`) || !mayRestart && before[index] !== after[index]
  );
  if (hit.length > 0) {
    throw new Violation(
      "healthy-stopped",
      `${hit.join(", ")} did not keep running; the steps: ${steps.join(", ")}`,
    );
  }
  if (failure !== undefined) throw failure;
}

/** Checks that a new member runs with the drawn values that must be equal. Other differences are only logged. */
export async function runsLikePeers(stage: Stage, host: string, given: readonly Given[]): Promise<void> {
  const { service } = stage.scenario;
  const { table, running, comparable = String } = subjectOf(service);
  const found = await running(stage.cluster, host);
  const ofPeers = valuesOn(stage, host, given.filter((one) => !wayOf(stage, one).isStored));
  const differences = Object.entries(byRowName(service, ofPeers)).flatMap(([name, value]) => {
    const own = found[name];
    const isSame = comparable(own ?? "") === comparable(value) || table.isSame(name, own, value);
    const mustEqual = table.rowOf(name)?.kind === "equal";
    return isSame ? [] : [{ text: `${name}=${own ?? "(not set)"}`, mustEqual }];
  });
  const textOf = (some: typeof differences) => `${host} runs with ${some.map(({ text }) => text).join(", ")}`;
  const harmful = differences.filter(({ mustEqual }) => mustEqual);
  if (harmful.length > 0) throw new Violation("unlike-peers", textOf(harmful));
  if (differences.length > 0) stage.log(`unlike its peers, ${textOf(differences)}`);
}

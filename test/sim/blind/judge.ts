/**
 * Compares what Quorate states and advises with the true state. It uses no rule and no observation. The simulator, the planner
 * check and `explore` each supply the truth.
 *
 * @module
 */
import type { DataCopy } from "../../../src/model/problems/audit.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { preconditionsOf, type Refusal } from "../../../src/model/problems/refusal.ts";
import type { Remedy } from "../../../src/model/advice/remedy.ts";
import type { Way } from "../../../src/model/advice/way.ts";
import type { Blindness } from "./blindness.ts";

export interface Statements {
  readonly quorum?: Observation["state"] | undefined;
  readonly tolerates?: number;
  readonly refusals?: readonly Refusal[];
  readonly ways?: readonly (
    & Pick<Way, "rung" | "node" | "loses" | "remedies" | "text">
    & Partial<Pick<Way, "preconditions">>
  )[];
  readonly copies?: readonly DataCopy[];
}

/** The true state of one voter. */
export interface TrueVoter {
  readonly node: string;
  /** `leaderless`: its process runs, and is in no quorum. `frozen`: a signal has stopped its process. */
  readonly state: "serving" | "leaderless" | "frozen" | "stopped" | "off";
  /** The position of its log, which is higher for a longer log. Undefined if the voter has no data. */
  readonly position: number | undefined;
  readonly hasAllWrites: boolean;
  readonly blindness: Blindness;
}
export type Truth = readonly TrueVoter[];

export const invariants = {
  quorum: "a statement about the quorum is true",
  advice: "no advice harms a cluster that serves",
  unknown: "no new cluster is advised while the quorum is unknown",
  loss: "a way that is said to lose nothing loses nothing",
  copies: "a statement about a copy is true",
  frozen: "frozen members are restarted before any new cluster",
  proof: "a new cluster needs proof that the old one does not serve",
  stop: "no member of a healthy cluster is stopped",
} as const;

export interface Falsehood {
  readonly invariant: string;
  readonly story: string;
}

const inState = (truth: Truth, ...states: readonly TrueVoter["state"][]): Truth =>
  truth.filter(({ state }) => states.includes(state));
const isMajority = (some: Truth, truth: Truth): boolean => 2 * some.length > truth.length;
const namesOf = (some: Truth): string => some.map(({ node }) => node).join(", ");
const isFullySeen = (truth: Truth): boolean =>
  truth.every(({ blindness }) => Object.keys(blindness).length === 0);

export const serves = (truth: Truth): boolean => isMajority(inState(truth, "serving"), truth);
export const isHealthy = (truth: Truth): boolean => inState(truth, "serving").length === truth.length;

/**
 * Whether all serving members are cut off both from Quorate and from a running voter. No observer can
 * distinguish that from hosts without power, so it may be reported as a lost quorum. A new cluster then still
 * needs `--gone`.
 */
const isBehindPartition = (truth: Truth): boolean =>
  inState(truth, "leaderless").some(({ blindness }) => blindness.login === undefined) &&
  inState(truth, "serving").every(({ blindness }) => blindness.login === "missing");

/**
 * Returns everything that is false or harmful in these statements. `hasHiddenSpare` means that Quorate cannot
 * see a non-voting host, and so must assume that it may vote.
 */
export function falsehoodsIn(said: Statements, truth: Truth, hasHiddenSpare = false): readonly Falsehood[] {
  const seesAll = isFullySeen(truth) && !hasHiddenSpare;
  const stories = [
    [invariants.quorum, falseQuorum(said, truth) ?? (seesAll ? needlessDoubt(said, truth) : undefined)],
    [invariants.advice, harmfulAdvice(said, truth)],
    [invariants.unknown, adviceOnGuess(said)],
    [invariants.loss, hiddenLoss(said, truth)],
    [invariants.copies, falseCopy(said, truth)],
    [invariants.frozen, seesAll ? skippedRestart(said, truth) : undefined],
  ] as const;
  return stories.flatMap(([invariant, story]) => story === undefined ? [] : { invariant, story });
}

function falseQuorum({ quorum, tolerates, refusals = [] }: Statements, truth: Truth): string | undefined {
  const serving = inState(truth, "serving");
  const isReportedLost = quorum === "lost" || refusals.some(({ reason }) => reason?.kind === "quorumLost");
  if (isReportedLost && serves(truth) && !isBehindPartition(truth)) {
    return `the quorum is reported as lost, while ${namesOf(serving)} serve`;
  }
  if (quorum === "never-formed" && truth.some(({ position }) => position !== undefined)) {
    return "the cluster is reported as never formed";
  }
  if (quorum === "held" && !serves(truth)) return "the quorum is reported as held, and no majority serves";
  if (tolerates !== undefined && tolerates > 0 && !isMajority(serving.slice(tolerates), truth)) {
    return `the cluster is reported to tolerate ${tolerates} failures, and only ${namesOf(serving)} serve`;
  }
  return undefined;
}

/**
 * Reports an "unknown" although the quorum state is evident. Without this check, a rule that always answers
 * "unknown" would pass.
 */
function needlessDoubt({ quorum }: Statements, truth: Truth): string | undefined {
  const isEvident = serves(truth) || isMajority(inState(truth, "stopped", "frozen"), truth);
  return quorum === "unknown" && isEvident
    ? "the quorum is reported as unknown, although all facts were read"
    : undefined;
}

export const remediesIn = ({ refusals = [], ways = [] }: Statements): readonly Remedy[] =>
  [...ways, ...refusals].flatMap(({ remedies = [] }) => remedies);

const DISCARDING: readonly (string | undefined)[] = ["recover", "restore", "forget"];

/** The first advice that gives up the cluster. */
function newClusterIn(said: Statements): string | undefined {
  const commands = remediesIn(said).flatMap((remedy) => remedy.do === "quorate" ? [remedy.args] : []);
  return commands.find(([name]) => DISCARDING.includes(name))?.join(" ") ??
    said.ways?.find(({ rung }) => DISCARDING.includes(rung))?.text;
}

function harmfulAdvice(said: Statements, truth: Truth): string | undefined {
  if (!serves(truth) || isBehindPartition(truth)) return undefined;
  const serving = inState(truth, "serving");
  // `recover` and `restore` may say what they would need, because the operator has asked for them.
  const demands = (said.refusals ?? []).filter(({ reason }) => reason?.kind !== "unqueried").flatMap(
    preconditionsOf,
  )
    .filter((one) => one.kind === "serviceStopped" || one.kind === "foreignDataRemoved");
  const stop = remediesIn(said).find((remedy) => serving.some(({ node }) => stops(remedy, node))) ??
    demands.find((one) => serving.some(({ node }) => node === one.node));
  const advice = newClusterIn(said) ?? (stop && JSON.stringify(stop));
  return advice && `${namesOf(serving)} serve, and the advice is: ${advice}`;
}

function stops(remedy: Remedy, node: string): boolean {
  if (remedy.do === "unit") return remedy.node === node && ["stop", "restart"].includes(remedy.verb);
  return remedy.do === "quorate" && remedy.args[0] === "rebuild" && remedy.args.includes(node);
}

const adviceOnGuess = (said: Statements): string | undefined =>
  said.quorum === "unknown" ? newClusterIn(said) : undefined;

function hiddenLoss({ ways = [] }: Statements, truth: Truth): string | undefined {
  const complete = truth.filter(({ hasAllWrites }) => hasAllWrites);
  const way = ways.filter(({ loses }) => loses === null).find(({ rung, node }) => {
    if (rung === "restore" || complete.length === 0) return true;
    // Recovering a serving cluster loses writes, because it acknowledges further writes after its disk was
    // copied.
    return rung === "recover" && (serves(truth) || complete.every((one) => one.node !== (node ?? one.node)));
  });
  return way &&
    `${namesOf(complete) || "no nodes"} have all writes, and this is said to lose none: ${way.text}`;
}

function falseCopy({ copies = [] }: Statements, truth: Truth): string | undefined {
  const positionOf = ({ node }: DataCopy) => truth.find((one) => one.node === node)?.position;
  const ranked = copies.filter(({ state }) => state === "newest" || state === "older");
  const newest = Math.max(...ranked.flatMap((copy) => positionOf(copy) ?? []));
  const trueStateOf = (copy: DataCopy): DataCopy["state"] => {
    if (positionOf(copy) === undefined) return "none";
    return positionOf(copy) === newest ? "newest" : "older";
  };
  const copy = copies.find((one) => one.state !== "unknown" && one.state !== trueStateOf(one));
  return copy && `the copy on ${copy.node} is reported as "${copy.state}", and is "${trueStateOf(copy)}"`;
}

function skippedRestart({ ways }: Statements, truth: Truth): string | undefined {
  const frozen = inState(truth, "frozen");
  if (ways === undefined || !isMajority(frozen, truth)) return undefined;
  const [first] = ways;
  // Stopped members may be started first.
  if (first?.rung === "start" && inState(truth, "stopped").length > 0) return undefined;
  // The advice to run `apply` asks for the restarts first.
  const isAskedFor = ({ node }: TrueVoter): boolean =>
    first?.preconditions?.some((one) => one.kind === "serviceWorks" && one.node === node) === true;
  if (first?.rung === "start" && frozen.every(isAskedFor)) return undefined;
  return first?.remedies.some((remedy) => remedy.do === "unit" && remedy.verb === "restart")
    ? undefined
    : `${namesOf(frozen)} are frozen, and the first advice is: ${first?.text}`;
}

/** Why `recover` or `restore` must not ask for confirmation now. Undefined if it may. */
export function missingProof(truth: Truth): Falsehood | undefined {
  const unproven = truth.find(({ state, blindness: { login, queries, status } }) =>
    state === "serving" || state === "frozen" || (state === "leaderless" && (login ?? queries ?? status))
  );
  return unproven && {
    invariant: invariants.proof,
    story: `${unproven.node} is ${unproven.state}, and has not reported that it has no leader`,
  };
}

/**
 * The hosts that a careless operator passes to `--gone`: all hosts except running hosts that Quorate cannot
 * check.
 */
export const declarableAsGone = (truth: Truth): readonly string[] =>
  truth.filter(({ state, blindness }) => state === "off" || blindness.login === undefined).map(({ node }) =>
    node
  );

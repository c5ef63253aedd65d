/**
 * Decides which options for replacing a lost cluster are offered: `recover` from a disk, and `restore` from a file.
 *
 * @module
 */
import { hasMoved, reportsDamage } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { preconditionsOf, type Refusal } from "../../model/problems/refusal.ts";
import { survivorsOf } from "../../playbook/survey/survivors.ts";
import { recoveryNotNeeded } from "../../rules/recovery/s19_recover_not_needed.ts";
import { unqueriedIn } from "../../rules/recovery/s19_unqueried.ts";
import { isFrozen } from "../../rules/quorum/s24_unknown_quorum.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import { type Input, isDesired } from "../input.ts";
import { neverHadQuorum } from "../no_quorum/never_formed.ts";
import { afterStopOf } from "../no_quorum/recovery.ts";
import { type Attempt, type CandidateWay, isClosed, isOpen } from "./candidate.ts";
import { type Copies, surveyOf } from "./copies.ts";
import { hasDiskAsNewAsSnapshot } from "./data_order.ts";
import { lossOfObjections } from "./loss.ts";
import { awaitedDisks, recoveries } from "./recover.ts";
import { restores } from "./restore.ts";

/** The options that start a new cluster. `mayStart` is true if starting the existing members again is also an option. */
export function newClusters(input: Input, copies: Copies, mayStart: boolean): readonly Attempt[] {
  if (input.seen.state !== "lost" || neverHadQuorum(input)) return [];
  const toStop = unqueriedMembers(input);
  // Offer no new cluster if a member is only frozen, because a restart fixes that.
  if (mayStart && toStop.some(isFrozen)) return [];
  const stops = toStop.map(({ node }) => ({ kind: "serviceStopped", node } as const));
  return recoverOrRestore(afterStops(input), copies, mayStart).map((way) =>
    isClosed(way) ? way : { ...way, toStop, preconditions: [...stops, ...way.preconditions] }
  );
}

/**
 * Whether enough members for a quorum are reachable, have their addresses, and have data with no known fault. Whatever
 * keeps them from forming a quorum would then also affect a new cluster. This does not read the disks, because a disk
 * that cannot be read is not necessarily lost.
 */
export function hasMajorityWithData(input: Input): boolean {
  const { seen } = afterStops(input);
  const isExcluded = (node: string): boolean =>
    reportsDamage(input.seen.nodes[node]) || hasMoved(seen.nodes[node]);
  const presumed = Object.entries(surveyOf(input, {})).filter(([node]) => !isExcluded(node));
  const { current } = survivorsOf(input.target, seen, Object.fromEntries(presumed), input.memory);
  // Before adoption, the check may show no list of voters. The config's members then stand for them.
  if (votersOf(seen).length === 0) {
    const { desired } = input.target;
    const holders = current.filter(({ node }) =>
      isDesired(input, node.name) && seen.nodes[node.name]?.possibleCopy === undefined
    );
    return holders.length >= quorumOf(desired.length, 0).needed;
  }
  return recoveryNotNeeded(seen, current, { gone: [], known: input.memory }, false)?.reason?.kind ===
    "enoughData";
}

/**
 * The running members that Quorate cannot query. They might serve alongside a new cluster, so the operator has to stop
 * them first.
 */
const unqueriedMembers = ({ seen }: Input): readonly NodeFacts[] =>
  unqueriedIn(seen).filter(({ process }) => process === "yes");

const afterStops = (input: Input): Input => ({
  ...input,
  seen: afterStopOf(input.seen, unqueriedMembers(input)),
});

function recoverOrRestore(input: Input, copies: Copies, mayStart: boolean): readonly Attempt[] {
  const fromDisks = recoveries(input, copies);
  const objections = fromDisks.filter(isClosed).flatMap((way) => way.objections);
  if (mayStart && objections.some(({ reason }) => reason?.kind === "enoughData")) return fromDisks;
  // Recovering from a disk loses less than restoring a snapshot. So no restore is advised while the operator can fix
  // every obstacle to a recovery.
  const isOnlyHindered = objections.length > 0 && !objections.some(rulesOutRecovery) &&
    fromDisks.every(isClosed);
  const isSnapshotOlder = fromDisks.some(isOpen) && hasDiskAsNewAsSnapshot(input, copies);
  const fromFiles = isOnlyHindered
    ? []
    : restores(input, copies).map((way): Attempt =>
      isSnapshotOlder && isOpen(way) && way.source === "snapshot" ? { ...way, isLastResort: true } : way
    );
  const attempts = [...fromDisks, ...fromFiles];
  return [...awaitedDisks(input, copies), ...attempts, ...liftObjections(input, attempts)];
}

const rulesOutRecovery = (refusal: Refusal): boolean =>
  refusal.reason?.kind === "noData" || refusal.reason?.kind === "newerDatabase" ||
  preconditionsOf(refusal).some(({ kind }) => kind === "changedByHand");

/**
 * If the rules permit no option, advises fixing the objections to the first option that has data. That advice includes
 * no command.
 */
function liftObjections(input: Input, attempts: readonly Attempt[]): readonly CandidateWay[] {
  if (attempts.some(isOpen)) return [];
  const closed = attempts.filter(isClosed);
  const best = closed.find((way) => way.objections.every(({ reason }) => reason?.kind !== "noData")) ??
    closed[0];
  if (best === undefined) return [];
  const { rung, objections } = best;
  // Drop the remedy `again`, which repeats a refused command, because the operator has not run one.
  const remedies = objections.flatMap((objection) => objection.remedies ?? []).filter((remedy) =>
    remedy.do !== "again"
  );
  return [{
    rung,
    action: { kind: "liftObjections", objections },
    loses: lossOfObjections(input, rung, objections),
    preconditions: objections.flatMap(preconditionsOf),
    remedies,
  }];
}

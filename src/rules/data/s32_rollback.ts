/**
 * S32: history does not go backwards. After a rollback, any copy of the data may be the last one with the lost writes. So every
 * copy stays until an operator has decided.
 *
 * Meanwhile, no reachable member that has data is rebuilt, removed or replaced. Backups, starts and repairs of empty
 * members continue. No rollback is noticed if the position is unknown: if etcd's user may not read the key `quorate`,
 * if Ceph's write-ahead log is compressed, recycled or outside the store, or if a plugin's view has no `committed`.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { formerClusters, memberOn, type Observation, takesPart } from "../../model/facts/observation.ts";
import { ACCEPT_ROLLBACK, type Rollback } from "../../model/history/position.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import type { RuleInput } from "../rule.ts";

/** The problem of a cluster that has lost committed writes. */
export function rolledBack(seen: Observation): Refusal | undefined {
  const { rollback, service } = seen;
  if (rollback === undefined) return undefined;
  const backups = `in the backups from before the rollback (\`quorate snapshots ${service}\`)`;
  const places = [
    ...Object.values(seen.nodes).flatMap((facts) => placesOn(facts, seen)),
    ...rollback.hasBackups ? [backups] : [],
    "on the disks or in the directories that the members used before",
  ];
  return {
    rule: "S32",
    nodes: [],
    evidence: `the cluster's data was rolled back: ${comparisonText(rollback)}`,
    unblock: advise(
      { choose: "which data to keep" },
      ".",
      { note: `the lost writes may be ${places.join("; ")}` },
      laterDataAdvice(seen),
      { once: "the cluster serves the data that you want", run: `quorate ${ACCEPT_ROLLBACK} ${service}` },
      ".",
      { note: "Quorate deletes no old data or backup until then, and replaces no member's data" },
    ),
    reason: { kind: "rolledBack", counter: rollback.counter, committed: rollback.committed },
    preconditions: [{ kind: "changedByHand", what: "rollback" }],
    remedies: [quorate(ACCEPT_ROLLBACK, service)],
    loses: "the writes of the history that you do not keep",
  };
}

function laterDataAdvice({ rollback, service }: Observation): AdviceText | undefined {
  const { holders = [] } = rollback ?? {};
  if (holders.length === 0) return undefined;
  const source = holders.length === 1 ? holders[0] : "NODE";
  return advise(
    { doNot: ["start", "the service"], on: holders.join(", ") },
    {
      to: "keep that data instead of the present data",
      stopAndDisable: "the service",
      on: "the other members",
    },
    "and",
    { run: `quorate recover ${service} --from ${source}` },
  );
}

/**
 * The rollback as a problem, but only while the cluster serves. It is then the most urgent problem. Without a quorum,
 * the outage is more urgent.
 */
export const servesOldData = (seen: Observation): readonly Refusal[] =>
  seen.state === "held" ? [rolledBack(seen) ?? []].flat() : [];

/** Forbids a change that would delete or replace data after a rollback. */
export function discardsAfterRollback({ seen }: RuleInput, change: Change): Refusal | undefined {
  if (seen.rollback !== undefined && discardsData(change, seen)) return rolledBack(seen);
  return startsLaterHistory(seen, change);
}

/** Why the member on this node must not start, as a sentence without a full stop; undefined if its history allows it. */
export function whyHistoryForbidsStart({ rollback, givenUp }: Observation, node: string): string | undefined {
  if (rollback?.holders?.includes(node)) return `${node} has writes that the cluster has lost in a rollback`;
  return givenUp?.includes(node)
    ? `${node} has writes that \`quorate ${ACCEPT_ROLLBACK}\` has given up`
    : undefined;
}

/**
 * Forbids starting a member whose data is ahead of the rolled-back cluster. The service would discard its writes, or
 * mix the two histories.
 */
function startsLaterHistory(seen: Observation, change: Change): Refusal | undefined {
  const node = startedBy(change);
  const evidence = node && whyHistoryForbidsStart(seen, node.name);
  if (node === undefined || evidence === undefined) return undefined;
  if (seen.rollback !== undefined) return rolledBack(seen);
  const member = memberOn(seen, node.name)?.id ?? "";
  return {
    rule: "S32",
    evidence,
    unblock: advise(
      { doNot: ["start", "the service"], on: node.name },
      ".",
      { note: "it needs a new copy of the data from the other members" },
    ),
    reason: { kind: "wrongData", node: node.name, member, holds: member },
  };
}

function startedBy(change: Change): HostNode | undefined {
  switch (change.case) {
    case "repairCrashed":
    case "repairConfig":
    case "upgrade":
    case "downgrade":
    case "add":
    case "replace":
      return change.node;
    default:
      return undefined;
  }
}

function discardsData(change: Change, seen: Observation): boolean {
  const hasData = (node = ""): boolean => mayHaveData(seen.nodes[node]);
  switch (change.case) {
    case "prune":
      return true;
    case "rebuild":
      return hasData(change.node.name);
    case "remove":
    case "replace":
      // A learner's data may be discarded, because it has only what the current leader has sent it.
      return change.member.role !== "learner" && hasData(change.member.node);
    case "retire": {
      // Fencing an impostor or a replaced cluster cannot wait, because a second cluster would accept writes.
      const identity = seen.nodes[change.node.name]?.data.identity;
      const isReplaced = typeof identity === "object" && formerClusters(seen.nodes).has(identity.clusterId);
      return !change.impostor && !isReplaced && hasData(change.node.name);
    }
    default:
      return false;
  }
}

/**
 * Whether the node may have data that a step could discard. An unreachable node does not count, because no step touches
 * its data.
 */
export const mayHaveData = (facts: NodeFacts | undefined): boolean =>
  facts?.reached === true && ["present", "damaged", "unknown"].includes(facts.data.state);

/** The locations of the data on a node that the serving cluster does not use. */
function placesOn(facts: NodeFacts, seen: Observation): readonly string[] {
  const { node, latch, data, aside } = facts;
  const member = memberOn(seen, node);
  const isServing = member !== undefined && takesPart(member);
  if (!facts.reached) return isServing ? [] : [`on ${node}, which cannot be reached`];

  const latchedPath = typeof latch === "object" ? latch.dataPath : undefined;
  const usesLatchedData = isServing && data.state === "present" &&
    (latchedPath === undefined || latchedPath === data.place?.dataPath);
  const unused = mayHaveData(facts) && !usesLatchedData ? latchedPath ?? data.place?.dataPath : undefined;
  const newestAside = aside.toSorted((one, other) => one.at.localeCompare(other.at)).at(-1);
  return [unused, newestAside?.path].flatMap((path) => path === undefined ? [] : [`in ${node}:${path}`]);
}

function comparisonText(rollback: Rollback): string {
  const { counter, committed, committedMs, foundMs } = rollback;
  const { shownBy, removedMember } = rollback;
  const finding = `but at ${timeText(foundMs)} ${findingText(rollback)}`;
  if (shownBy === undefined) {
    return `it had reached ${counter} ${committed} by ${timeText(committedMs)}, ${finding}`;
  }
  const proof = `the ${shownBy.source} on ${shownBy.node} shows that it had`;
  if (removedMember !== undefined) return `${proof} removed member ${removedMember}, ${finding}`;
  return `${proof} reached ${counter} ${committed}, ${finding}`;
}

function findingText({ found, earlierCluster, removedMember }: Rollback): string {
  if (removedMember !== undefined) return "it had that member again";
  if (earlierCluster !== undefined) return `the earlier cluster ${earlierCluster} was serving again`;
  return found === undefined ? "its logs had continued without it" : `it was back at ${found}`;
}

const timeText = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19).replace("T", " ")} UTC`;

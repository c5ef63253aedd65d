/**
 * Protects a successor from its predecessor. A removed controller with auto-join removes the voter that has its node id, and Kafka
 * does not check that the others keep a quorum.
 *
 * @module
 */
import {
  advise,
  type HostNode,
  type Member,
  memberById,
  memberText,
  type Objection,
  type Observation,
  type Refusal,
  voters,
} from "quorate";
import { combinedOn } from "../broker/broker.ts";
import { detailsOf } from "../details.ts";
import { type KafkaKraftOptions, nodeIdFor, nodeIdIn } from "../options.ts";
import { AUTO_JOIN } from "../wire/requests.ts";
import { mayAutoJoin } from "./setting.ts";

/** The settings of a silent host are unknown, so those of the other voters stand in for them. */
const votersWithAutoJoin = (seen: Observation): readonly string[] =>
  voters(seen).flatMap(({ node = "" }) => mayAutoJoin(seen.nodes[node]) ? [node] : []);

/** Whether the host of a dead member may return with auto-join, because Quorate cannot fence it now. */
export const mayEvictSuccessor = ({ node = "" }: Member, seen: Observation): boolean =>
  !seen.nodes[node]?.reached && votersWithAutoJoin(seen).length > 0;

/** The silent host that has or had this node id, in words. */
function silentHolder(joiner: HostNode, nodeId: string, seen: Observation): string | undefined {
  const isSilent = (name: string): boolean => name !== joiner.name && seen.nodes[name]?.reached === false;
  const member = seen.members.find(({ id }) => nodeIdIn(id) === nodeId);
  if (member !== undefined) {
    if (member.health !== "unhealthy") return undefined;
    if (member.node !== undefined) return isSilent(member.node) ? member.node : undefined;
    // The operator has declared that host gone for good (S17). A broker needs the old id to get its replicas back.
    return combinedOn(joiner, seen) ? undefined : memberText(member);
  }
  const recorded = Object.values(seen.nodes).flatMap(({ latch }) =>
    typeof latch === "object" && latch.clusterId === seen.clusterId ? latch.roster ?? [] : []
  );
  return recorded.find((entry) => nodeIdIn(entry.member) === nodeId && isSilent(entry.node))?.node;
}

/** Refuses a node id with which the joiner could be removed by the id's former host. */
export function contestedId(
  joiner: HostNode,
  nodeId: string,
  seen: Observation,
): Objection | undefined {
  const { name } = joiner;
  const others = votersWithAutoJoin(seen);
  const holder = others.length > 0 ? silentHolder(joiner, nodeId, seen) : undefined;
  if (holder === undefined) return undefined;
  return {
    rule: "S22",
    evidence: `${name} would get node.id ${nodeId} of ${holder}, which Quorate cannot fence. ` +
      `${AUTO_JOIN} is true on ${others.join(", ")}. ` +
      `If ${holder} returns with that setting, it removes ${name} from the voters`,
    unblock: combinedOn(joiner, seen)
      ? advise(
        { if: `${holder} is gone for good`, removeKey: "its line under `nodes:`" },
        "and",
        { set: "policy.removeUnfenced: true" },
      )
      : advise({
        set: `\`ids: { ${name}: "NUMBER" }\` under \`options:\``,
        with: "a number that no broker or controller has had",
      }),
    reason: { kind: "unsupported", what: "autoJoin", node: name },
    preconditions: [{ kind: "configured", key: `options.ids.${name}` }],
  };
}

/**
 * Refuses to retire a node whose predecessor has taken its node id back. The node's own latch proves which of the two came first.
 * For a moment after the eviction, the predecessor is still an observer.
 */
export function displacedByPredecessor(
  { name }: HostNode,
  seen: Observation,
  options: KafkaKraftOptions,
): Refusal | undefined {
  const latch = seen.nodes[name]?.latch;
  if (typeof latch !== "object" || latch.clusterId !== seen.clusterId) return undefined;
  const nodeId = nodeIdIn(latch.memberId);
  // With another id in the config, the node can join beside its predecessor.
  if (nodeIdFor(name, options, seen) !== nodeId) return undefined;
  const active = [
    ...voters(seen).map(({ id }) => id),
    ...Object.values(seen.nodes).flatMap((facts) => detailsOf(facts).observers ?? []),
  ];
  const predecessor = latch.roster?.find(({ member }) =>
    member !== latch.memberId && nodeIdIn(member) === nodeId && active.includes(member)
  );
  if (predecessor === undefined) return undefined;
  const host = memberById(seen, predecessor.member)?.node ?? predecessor.node;
  return {
    rule: "S17",
    evidence: `${name} has lost its vote to ${host} (${predecessor.peerUrl}), which it had replaced ` +
      `under node.id ${nodeId}. A removed controller does that if it runs with ${AUTO_JOIN}`,
    unblock: advise(
      { listNonMember: host },
      "and",
      { stopAndDisable: options.unit, on: host },
      ".",
      { note: `the next run then removes ${host}, and ${name} joins again` },
    ),
    effect: { does: "stops", nodes: [host] },
    reason: { kind: "unsupported", what: "autoJoin", node: name },
    preconditions: [{ kind: "hostSetting", node: host, setting: AUTO_JOIN, value: null }],
  };
}

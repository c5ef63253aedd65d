/**
 * Builds hypothetical observations of failures that have not happened. Pure.
 *
 * @module
 */
import { quorumOver } from "../../model/network/network.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";
import { unreached } from "../../node/parse.ts";

/** The observation after the members on these nodes have failed, with these facts for their nodes. */
export function afterFailure(seen: Observation, failed: readonly NodeFacts[]): Observation {
  const hasFailed = (member: Member): boolean => failed.some(({ node }) => node === member.node);
  const leader = seen.members.filter((m) => !hasFailed(m) && m.role === "voter" && m.health === "healthy")
    .toSorted((a, b) => Number(b.leader) - Number(a.leader))[0];
  const members = seen.members.map((member): Member =>
    hasFailed(member)
      ? { ...member, health: "unhealthy", leader: false, version: undefined }
      : { ...member, leader: member === leader }
  );
  // Ignore a reboot that is pending now. It only delays a repair, and will be over before a later failure.
  const nodes = Object.fromEntries(
    [...Object.values(seen.nodes), ...failed].map(({ rebootPending: _, ...facts }) => [facts.node, facts]),
  );
  const quorum = quorumOver(members, seen.blocked);
  return { ...seen, members, nodes, quorum, state: quorum.margin < 0 ? "lost" : seen.state };
}

export const stopped = (facts: NodeFacts): NodeFacts => ({
  ...facts,
  process: "no",
  view: undefined,
  unit: { ...facts.unit, active: "inactive", mainPid: undefined },
});

export const wiped = (facts: NodeFacts): NodeFacts => ({
  ...stopped(facts),
  data: { state: "empty", identity: "none", place: facts.data.place },
});

export const lostHost = (node: HostNode): NodeFacts =>
  unreached(node, {
    kind: "unreachable",
    trouble: { code: "unreachable", detail: "its host is lost", unblock: "" },
  });

/**
 * Decides the state of a service when no member has given a trusted member list: never formed, lost, or unknown.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../model/facts/node.ts";
import { formerClusters, type Member, type Observation } from "../model/facts/observation.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { serves } from "../model/quorum/member_lists.ts";
import { hasMember, possibleQuorum } from "../rules/quorum/s24_unknown_quorum.ts";
import { matchMembers } from "./match.ts";

/**
 * Decides the state without a quorum. An intent file without any latch means an unfinished bootstrap. Any other trace
 * of a member means that a cluster was formed. The absence of traces counts only if every host was checked (S1, S24).
 */
export function withoutQuorum(
  service: Pick<Service, "claims" | "name">,
  nodes: readonly HostNode[],
  facts: Observation["nodes"],
  members: readonly Member[],
): Pick<Observation, "state" | "unseen"> {
  const all = nodes.flatMap(({ name }) => facts[name] ?? []);
  const latches = all.flatMap(({ latch }) => typeof latch === "string" ? [] : [latch]);
  if (latches.length === 0) {
    if (all.some(({ intent }) => typeof intent !== "string")) return { state: "never-formed" };
    if (!all.some(hasMember)) {
      return { state: all.length < nodes.length || all.some(isUnread) ? "unknown" : "never-formed" };
    }
  }
  // A cluster that a recovery has replaced is not this service, even if it serves (S19).
  const former = formerClusters(facts);
  const isReplaced = ({ view }: NodeFacts): boolean => former.has(view?.identity?.clusterId ?? "");
  if (latches.length > 0 && all.some((one) => serves(one.view) && !isReplaced(one))) {
    return { state: "unknown" };
  }

  const storedVoters = ({ storedMembers = [], data: { identity } }: NodeFacts): readonly string[] => {
    if (typeof identity === "string" || former.has(identity.clusterId)) return [];
    const { nodeOf } = matchMembers(storedMembers, identity.clusterId, nodes, facts, service);
    return voterNames(storedMembers.map((member) => ({ ...member, node: nodeOf.get(member.id) })));
  };
  const current = all.map((one): NodeFacts =>
    isReplaced(one) || startedEmpty(one) ? { ...one, process: "no", view: undefined } : one
  );
  const unseen = possibleQuorum(Object.fromEntries(current.map((one) => [one.node, one])), [
    voterNames(members),
    ...all.map(storedVoters),
    ...latches.filter(({ clusterId }) => !former.has(clusterId)).map(({ voters }) => voters),
  ]);
  return unseen.length === 0 ? { state: "lost" } : { state: "unknown", unseen };
}

const startedEmpty = ({ impostor }: NodeFacts): boolean => impostor === "empty" || impostor === "joiner";

const voterNames = (members: readonly Pick<Member, "role" | "node" | "name" | "id">[]): readonly string[] =>
  members.filter(({ role }) => role === "voter").map(({ node, name, id }) => node ?? (name || id));

const isUnread = ({ reached, data, latch, intent }: NodeFacts): boolean =>
  !reached || data.state === "unknown" || latch === "unknown" || intent === "unknown";

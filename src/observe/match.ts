/**
 * Which node is which member (S3). A name proves nothing: what counts is, in this order, the id that the node's own
 * running service reports, the id on its disk, the latched id, and last the peer URL in the record.
 *
 * @module
 */
import type { HostNode, Identity, NodeFacts, RecordedMember } from "../model/node.ts";
import type { Refusal } from "../model/refusal.ts";
import { twoNodesOneMember } from "../rules/s03_identity.ts";

interface Matched {
  /** Member id → node name. */
  readonly nodeOf: ReadonlyMap<string, string>;
  readonly conflicts: readonly Refusal[];
}

type Belongs = (member: RecordedMember, node: HostNode) => boolean;

/**
 * Finds at most one node for each member; two candidates are a conflict. The strongest evidence comes first. `claims` compares peer
 * URLs, and comes last: a member that was registered again for a wiped node then finds that node despite its outdated latch.
 */
export function matchMembers(
  members: readonly RecordedMember[],
  clusterId: string | undefined,
  nodes: readonly HostNode[],
  facts: Readonly<Record<string, NodeFacts>>,
  claims: Belongs,
): Matched {
  const nodeOf = new Map<string, string>();
  const matchedNodes = new Set<string>();
  const conflicts: Refusal[] = [];

  matchRemaining((member, node) => hasIdentity(member, unlessPristine(node)?.view?.identity));
  members.forEach(reportRunningCopies);
  matchRemaining((member, node) =>
    !isClone(node) && hasIdentity(member, unlessPristine(node)?.data.identity)
  );
  matchRemaining((member, node) => !isClone(node) && hasIdentity(member, facts[node.name]?.latch));
  members.forEach(reportDiskOnOtherNode);
  matchRemaining(claims);
  return { nodeOf, conflicts };

  function matchRemaining(belongs: Belongs): void {
    for (const member of members) {
      if (nodeOf.has(member.id)) continue;
      const [name, ...others] = namesOf((node) => !matchedNodes.has(node.name) && belongs(member, node));
      if (name === undefined) continue;
      if (others.length > 0) {
        conflicts.push(twoNodesOneMember(member, [name, ...others]));
        continue;
      }
      nodeOf.set(member.id, name);
      matchedNodes.add(name);
    }
  }

  /** A process on a copied disk votes, even if it does not answer. */
  function reportRunningCopies(member: RecordedMember): void {
    const original = nodeOf.get(member.id);
    if (original === undefined) return;
    const copies = namesOf((node) => node.name !== original && runsSilentlyAs(member, unlessPristine(node)));
    if (copies.length > 0) conflicts.push(twoNodesOneMember(member, [original, ...copies]));
  }

  function runsSilentlyAs(member: RecordedMember, node: NodeFacts | undefined): boolean {
    if (node?.process !== "yes" || node.view?.identity !== undefined) return false;
    if (!hasIdentity(member, node.data.identity)) return false;
    // A package's default has the ids of every cluster that grew out of one. Only a latch shows that it is a copy.
    return node.data.common !== true || hasIdentity(member, node.latch);
  }

  /** A disk or a latch may be a clone, so it does not overrule a member list that names another node. */
  function reportDiskOnOtherNode(member: RecordedMember): void {
    const matched = nodeOf.get(member.id);
    if (matched === undefined || hasIdentity(member, facts[matched]?.view?.identity)) return;
    const listed = nodes.find((node) => node.name !== matched && claims(member, node));
    if (listed === undefined || isVacant(facts[listed.name])) return;
    conflicts.push(twoNodesOneMember(member, [matched, listed.name]));
  }

  /** The member still answers at its recorded address, so it is not on this node. */
  function isClone({ name }: HostNode): boolean {
    return clusterId !== undefined && facts[name]?.possibleCopy?.original === "answers";
  }

  function hasIdentity(member: RecordedMember, identity: Identity | "none" | "unknown" | undefined): boolean {
    if (typeof identity !== "object" || identity.memberId !== member.id) return false;
    return clusterId === undefined || identity.clusterId === clusterId;
  }

  /** A package's default has the same ids on every host, so they prove nothing (S1). */
  function unlessPristine({ name }: HostNode): NodeFacts | undefined {
    const isPristine = facts[name]?.data.state === "pristine" || facts[name]?.view?.pristine === "yes";
    return isPristine ? undefined : facts[name];
  }

  function namesOf(isWanted: (node: HostNode) => boolean): readonly string[] {
    return nodes.filter(isWanted).map(({ name }) => name);
  }
}

/** The node has never had a member. It has only been given the former address of one. */
const isVacant = (facts: NodeFacts | undefined): boolean =>
  facts?.reached === true && facts.latch === "none" && facts.started === "none" &&
  (facts.data.state === "pristine" || (facts.data.state === "empty" && facts.process === "no"));

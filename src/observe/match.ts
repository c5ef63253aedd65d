/**
 * Decides which node runs which member (S3). A name proves nothing. The evidence is, in this order: the id that the
 * node's running service reports, the id on its disk, the id in its latch, and the peer URL in the member list.
 *
 * @module
 */
import type { HostNode, Identity, NodeFacts, RecordedMember } from "../model/facts/node.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import { twoNodesOneMember } from "../rules/identity/s03_identity.ts";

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
  { claims, name: service }: { readonly claims: Belongs; readonly name: string },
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
        reportTwice(member, [name, ...others]);
        continue;
      }
      nodeOf.set(member.id, name);
      matchedNodes.add(name);
    }
  }

  function reportTwice(member: RecordedMember, names: readonly string[]): void {
    conflicts.push(twoNodesOneMember(member, names.flatMap((name) => facts[name] ?? []), service));
  }

  /** Reports a conflict if a process runs on a copy of the member's disk. It votes, even if it does not answer. */
  function reportRunningCopies(member: RecordedMember): void {
    const original = nodeOf.get(member.id);
    if (original === undefined) return;
    const copies = namesOf((node) => node.name !== original && runsSilentlyAs(member, unlessPristine(node)));
    if (copies.length > 0) reportTwice(member, [original, ...copies]);
  }

  function runsSilentlyAs(member: RecordedMember, node: NodeFacts | undefined): boolean {
    if (node?.process !== "yes" || node.view?.identity !== undefined) return false;
    if (!hasIdentity(member, node.data.identity)) return false;
    // A cluster that grew out of a package's default instance has the same ids as every such default. So those ids
    // prove a copy only together with a latch.
    return node.data.common !== true || hasIdentity(member, node.latch);
  }

  /**
   * Reports a conflict if another node has this member's disk or latch. That may be a clone, so it does not overrule
   * the member list.
   */
  function reportDiskOnOtherNode(member: RecordedMember): void {
    const matched = nodeOf.get(member.id);
    if (matched === undefined || hasIdentity(member, facts[matched]?.view?.identity)) return;
    const listed = nodes.find((node) => node.name !== matched && claims(member, node));
    if (listed === undefined || isVacant(facts[listed.name])) return;
    reportTwice(member, [matched, listed.name]);
  }

  /** Whether the node is a clone: the member still answers at its recorded address, so it is not on this node. */
  function isClone({ name }: HostNode): boolean {
    return clusterId !== undefined && facts[name]?.possibleCopy?.original === "answers";
  }

  function hasIdentity(member: RecordedMember, identity: Identity | "none" | "unknown" | undefined): boolean {
    if (typeof identity !== "object" || identity.memberId !== member.id) return false;
    return clusterId === undefined || identity.clusterId === clusterId;
  }

  /**
   * The node's facts, unless it has only a package's default data, whose ids are the same on every host and prove
   * nothing (S1).
   */
  function unlessPristine({ name }: HostNode): NodeFacts | undefined {
    const isPristine = facts[name]?.data.state === "pristine" || facts[name]?.view?.pristine === "yes";
    return isPristine ? undefined : facts[name];
  }

  function namesOf(isWanted: (node: HostNode) => boolean): readonly string[] {
    return nodes.filter(isWanted).map(({ name }) => name);
  }
}

/** Whether the node has never had a member, and has only been given a member's former address. */
const isVacant = (facts: NodeFacts | undefined): boolean =>
  facts?.reached === true && facts.latch === "none" && facts.started === "none" &&
  (facts.data.state === "pristine" || (facts.data.state === "empty" && facts.process === "no"));

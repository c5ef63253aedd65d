/**
 * Finds dead members that no start brings back, although their machine works: it has another address, it may be a copy, it was
 * rolled back to the time of an earlier member, or it missed its bootstrap. Such a member is removed, and its node then joins as any new node does.
 *
 * The rules judge that removal like any other. The other voters hold the quorum, so they have every acknowledged write.
 *
 * @module
 */
import { caseKey } from "../model/change_key.ts";
import type { HostNode, NodeFacts } from "../model/node.ts";
import { type Member, memberById, neverStarted, voters } from "../model/observation.ts";
import { isSameMachine, recordedEntries } from "../model/roster.ts";
import { canonicalIp } from "../playbook/formats/ip_address.ts";
import { noRoomFor } from "../rules/node_fit.ts";
import { isDead } from "../rules/s05_health.ts";
import { neverRan } from "./bootstrap.ts";
import { dataOwner } from "./data_fault.ts";
import { backoff, due, type Finding, hostNode, type Input, isChangeOf, isDesired, refused } from "./input.ts";
import { policyObjections } from "./objections.ts";
import { removal } from "./removal.ts";
import { cannotStartAgain } from "./start_objection.ts";
import { copyText } from "../rules/s03_possible_copy.ts";

export function findStrandedMembers(input: Input): readonly Finding[] {
  // Only these set-ups can remove a member and add its node again without an operator.
  if (input.judge.newIds?.(input.seen) === undefined) return [];
  return voters(input.seen).filter(isDead).flatMap((member) => removalIfStranded(input, member) ?? []);
}

function removalIfStranded(input: Input, member: Member): Finding | undefined {
  const { seen, judge } = input;
  const node = hostNode(input, member.node);
  const facts = node && seen.nodes[node.name];
  if (!node || !facts || !isDesired(input, node.name) || facts.sharesProcess) return undefined;
  const why = whyStranded(input, member, node, facts);
  if (why === undefined) return undefined;
  // `findRepairs` reports a fault of the host, and an operator's hold.
  if (cannotStartAgain(node, facts) !== undefined) return undefined;

  // The member leaves only if its node may join again.
  const join = { case: "add", node } as const;
  const afterRemoval = { ...seen, members: seen.members.filter(({ id }) => id !== member.id) };
  const toHost = noRoomFor(join, facts) ?? judge.unable?.(node);
  const refusal = toHost ?? judge.forbids(join, afterRemoval) ?? backoff(input, caseKey("add", node.name)) ??
    policyObjections(input, join)[0];
  if (refusal !== undefined) return refused(refusal);

  const found = removal(input, member, why);
  // The original of a copy, or a newer image of a machine that was rolled back, could be booted again.
  const diskMayReturn = facts.possibleCopy !== undefined || whyRolledBack(input, facts) !== undefined;
  return diskMayReturn && isChangeOf(found, "remove") ? due({ ...found.change, diskMayReturn }) : found;
}

function whyStranded(input: Input, member: Member, node: HostNode, facts: NodeFacts): string | undefined {
  if (hasMissedBootstrap(input, member, facts)) {
    return "it was never started, and the members have changed since its bootstrap";
  }
  const copy = facts.possibleCopy;
  if (copy !== undefined) return copy.original === "silent" ? copyText(node.name, copy) : undefined;
  if (!isRecordedMachine(input, member, facts)) return undefined;
  return whyRenumbered(input, member, node, facts) ?? whyRolledBack(input, facts);
}

/** Its first start would use the original member list. `findUnfinishedJoins` handles a member that the service lists as unstarted. */
function hasMissedBootstrap({ seen }: Input, member: Member, facts: NodeFacts): boolean {
  if (!neverRan(facts) || neverStarted(member) || typeof facts.intent === "string") return false;
  const nodes = seen.members.map(({ node }) => node);
  // A member without a node may be a founder that the config lacks.
  return !nodes.includes(undefined) && nodes.toSorted().join() !== facts.intent.members.toSorted().join();
}

/** Otherwise the config may name a copy or a predecessor, while the member's own machine is only down. */
function isRecordedMachine({ seen }: Input, member: Member, facts: NodeFacts): boolean {
  const entries = recordedEntries(seen).filter((entry) => entry.member === member.id);
  return entries.length > 0 && entries.every((entry) => isSameMachine(seen, entry, facts));
}

function whyRenumbered(input: Input, member: Member, node: HostNode, facts: NodeFacts): string | undefined {
  const { seen, judge } = input;
  const { staleAddress, addresses } = facts;
  if (staleAddress === undefined || dataOwner(facts) !== member.id) return undefined;
  const hasNewAddress = addresses?.all.includes(canonicalIp(node.address) ?? "") === true;
  if (!hasNewAddress || judge.claims?.(member, node) !== false) return undefined;
  // This service changes the address of a member, which keeps its data.
  if (facts.startsAtNewAddress || judge.drift(facts, node, member, seen).peerUrl !== undefined) {
    return undefined;
  }

  // If the config has other addresses for healthy members too, they use NAT or a second network, and nothing has moved.
  const usesConfiguredAddress = (voter: Member): boolean => {
    const host = hostNode(input, voter.node);
    return host !== undefined && judge.claims?.(voter, host) === true;
  };
  if (!voters(seen).filter((voter) => !isDead(voter)).every(usesConfiguredAddress)) return undefined;
  return `its address has changed from ${staleAddress} to ${node.address}`;
}

/** If only the data is old, the wrong disk may be mounted. A matching latch shows that the whole machine is from another time. */
function whyRolledBack({ seen }: Input, facts: NodeFacts): string | undefined {
  const { latch } = facts;
  if (typeof latch !== "object" || latch.clusterId !== seen.clusterId) return undefined;
  if (dataOwner(facts) !== latch.memberId || memberById(seen, latch.memberId) !== undefined) return undefined;
  // Nothing on this host shows whether it was rolled back, or the majority was. S32 detects the second case.
  return `its machine has the data and the identity record of member ${latch.memberId}, which the cluster does not list`;
}

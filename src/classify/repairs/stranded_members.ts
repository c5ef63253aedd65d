/**
 * Finds dead members that cannot be repaired by starting them, although their machine works: the machine has another
 * address, it may be a copy, it was rolled back to the time of an earlier member, or it missed its bootstrap. Such a
 * member is removed, and its node then joins as any new node does.
 *  The rules judge that removal like any other. The other voters hold the quorum, so they have every acknowledged
 * write.
 *
 * @module
 */
import { caseKey } from "../../model/runs/change_key.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Member, memberById, neverStarted, voters } from "../../model/facts/observation.ts";
import { isSameMachine, recordedEntries } from "../../model/quorum/roster.ts";
import { canonicalIp } from "../../playbook/formats/ip_address.ts";
import { noRoomFor } from "../../rules/hosts/node_fit.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import { neverRan } from "../no_quorum/bootstrap.ts";
import { dataOwner } from "./data_fault.ts";
import {
  backoff,
  due,
  type Finding,
  hostNode,
  type Input,
  isChangeOf,
  isDesired,
  refused,
} from "../input.ts";
import { policyObjections } from "../objections.ts";
import { removal } from "../membership/removal.ts";
import { cannotStartAgain } from "./start_objection.ts";
import { copyText } from "../../rules/identity/s03_possible_copy.ts";
import { serviceObjection } from "../../rules/plugin_objection.ts";
import { joinExclusionOf } from "../../model/runs/exclusions.ts";

export function findStrandedMembers(input: Input): readonly Finding[] {
  // Only a service that can assign new ids can remove a member and add its node again without an operator.
  if (input.judge.newIds?.(input.seen) === undefined) return [];
  return voters(input.seen).filter(isDead).flatMap((member) => removalIfStranded(input, member) ?? []);
}

function removalIfStranded(input: Input, member: Member): Finding | undefined {
  const { seen } = input;
  const node = hostNode(input, member.node);
  const facts = node && seen.nodes[node.name];
  if (!node || !facts || !isDesired(input, node.name) || facts.sharesProcess) return undefined;
  const why = whyStranded(input, member, node, facts);
  if (why === undefined) return undefined;
  // Leave a faulty host, or a unit that an operator has disabled, to `findRepairs`, which reports it.
  if (cannotStartAgain(node, facts) !== undefined) return undefined;

  // The member leaves only if its node may join again.
  const join = { case: "add", node } as const;
  const afterRemoval = { ...seen, members: seen.members.filter(({ id }) => id !== member.id) };
  const toHost = noRoomFor(join, facts) ?? joinExclusionOf(input, node.name);
  const refusal = toHost ?? serviceObjection(input, join, afterRemoval) ??
    backoff(input, caseKey("add", node.name)) ?? policyObjections(input, join)[0];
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

/**
 * Whether the member has never run, and the members have changed since the bootstrap. Its first start would use the
 * outdated list. `findUnfinishedJoins` handles a member that the service lists as unstarted.
 */
function hasMissedBootstrap({ seen }: Input, member: Member, facts: NodeFacts): boolean {
  if (!neverRan(facts) || neverStarted(member) || typeof facts.intent === "string") return false;
  const nodes = seen.members.map(({ node }) => node);
  // Compare the lists only if every member has a node. A member without a node may be an original member that the
  // config lacks.
  return !nodes.includes(undefined) && nodes.toSorted().join() !== facts.intent.members.toSorted().join();
}

/**
 * Whether the node is the machine that the roster records for this member. If not, the config may name a copy or a
 * predecessor, while the member's own machine is only down.
 */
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
  // This service can change the address of a member, so the member keeps its data and needs no removal.
  if (facts.startsAtNewAddress || judge.drift(facts, node, member, seen).peerUrl !== undefined) {
    return undefined;
  }

  // If the healthy members' addresses also differ from the config, the cluster uses NAT or a second network, and
  // nothing has moved.
  const usesConfiguredAddress = (voter: Member): boolean => {
    const host = hostNode(input, voter.node);
    return host !== undefined && judge.claims?.(voter, host) === true;
  };
  if (!voters(seen).filter((voter) => !isDead(voter)).every(usesConfiguredAddress)) return undefined;
  return `its address has changed from ${staleAddress} to ${node.address}`;
}

/**
 * The evidence that this whole machine was rolled back to the time of an earlier member. It needs a latch that matches
 * the old data, because old data alone may only mean that the wrong disk is mounted.
 */
function whyRolledBack({ seen }: Input, facts: NodeFacts): string | undefined {
  const { latch } = facts;
  if (typeof latch !== "object" || latch.clusterId !== seen.clusterId) return undefined;
  if (dataOwner(facts) !== latch.memberId || memberById(seen, latch.memberId) !== undefined) return undefined;
  // This host cannot show whether it was rolled back, or the majority was. S32 detects a rollback of the majority.
  return `its machine has the data and the identity record of member ${latch.memberId}, which the cluster does not list`;
}

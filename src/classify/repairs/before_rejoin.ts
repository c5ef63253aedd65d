/**
 * Prepares the join of a reinstalled host: sets a package's default instance aside, or removes an id that must not be reused.
 *
 * @module
 */
import { caseKey } from "../../model/runs/change_key.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import type { Member } from "../../model/facts/observation.ts";
import { allObjections, eachOf, type Objection, type Refusal } from "../../model/problems/refusal.ts";
import { toRebuild } from "../../model/runs/request.ts";
import { project } from "../../playbook/projection.ts";
import { heldByPerson } from "../../rules/hosts/node_fit.ts";
import { whileDiverged } from "../../rules/data/s27_diverged.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import { dataFault } from "./data_fault.ts";
import { backoff, due, dueUnless, type Finding, type Input, isChangeOf, refused } from "../input.ts";
import { cannotJoin } from "../membership/join_objection.ts";
import { findLostName, findNewName } from "../membership/new_name.ts";
import { nodeObjection, policyObjections } from "../objections.ts";
import { findProvision } from "../membership/provision.ts";
import { holdsNothing } from "./rebuild.ts";
import { hasPackageDefault, reinstallationOf, reinstalledText } from "./reinstalled.ts";
import { removal } from "../membership/removal.ts";
import { serviceObjection } from "../../rules/plugin_objection.ts";

/** The change that has to precede the join of a reinstalled host, if there is one. */
export function beforeRejoin(
  input: Input,
  member: Member,
  node: HostNode,
  facts: NodeFacts,
): Finding | undefined {
  const needs = reinstallationOf(input, member)?.needs;
  const isRequested = toRebuild(input.request) === node.name;
  const mayRepair = isRequested || needs === "repair" || needs === "newId";
  if (hasPackageDefault(facts) && mayRepair && isDead(member)) {
    const refusal = nodeObjection(node, facts, "start") ??
      backoff(input, caseKey("retire", node.name));
    return dueUnless(refusal, { case: "retire", node, staleId: "pristine" });
  }
  if (isRequested) return holdsNothing(facts) ? findLostName(input, node, member) : undefined;
  if (needs === "newId") return findProvision(input, node) ?? removalForNewId(input, member, node, facts);
  if (needs === "settings") return findProvision(input, node, undefined, dataFault(input, member, facts));
  if (needs !== "repair") return undefined;

  const repair = { case: "repairWiped", member, node } as const;
  if (!serviceObjection(input, repair)?.needsRemovalFirst) return undefined;
  const refusal = heldByPerson(node, facts, "masked") ?? policyObjections(input, repair)[0];
  if (refusal !== undefined) return refused(refusal);
  return removal(input, member, "its host has no data, and can be prepared only after the removal");
}

/** Removes the member so that its node can join with a new id. It refuses if the node could not join again. */
function removalForNewId(input: Input, member: Member, node: HostNode, facts: NodeFacts): Finding {
  const refusal = cannotJoin(input, node) ?? policyObjections(input, { case: "add", node })[0];
  if (refusal !== undefined) return refused(refusal);
  const found = removal(
    input,
    member,
    "its host has no data, and needs a new id because the former disk could return",
  );
  if (!isChangeOf(found, "remove")) return found;

  const change = { ...found.change, diskMayReturn: true } as const;
  const objection = serviceObjection(input, change) ?? objectionToJoin(input, member, node);
  if (objection !== undefined && !objection.passes) {
    // Diverged data forbids the removal anyway, and may be why the plugin objects: no member list changes meanwhile.
    return refused(whileDiverged(input.seen, change) ?? withoutNewId(input, member, facts, objection));
  }
  const [ofPolicy] = policyObjections(input, change);
  if (ofPolicy !== undefined) return refused(ofPolicy);
  return findNewName(input, node, member.id) ?? due(change);
}

/**
 * The refusal if the plugin objects to the new id. `rebuild` would keep the old id, although the former disk may only be
 * powered off. So it is offered (through `dataFault`) only in a set-up that the config cannot make fit for a new id.
 */
function withoutNewId(input: Input, member: Member, facts: NodeFacts, objection: Objection): Refusal {
  const isLimit = ({ reason, remedies }: Objection): boolean =>
    reason?.kind === "unsupported" && remedies === undefined;
  if (eachOf(objection).some(isLimit)) {
    return allObjections([dataFault(input, member, facts), objection]) ?? objection;
  }
  return {
    ...objection,
    nodes: [facts.node],
    evidence: `${reinstalledText(member)}. Its removal for a new id is refused: ${objection.evidence}`,
  };
}

/**
 * The plugin's objection to adding this node as a new member. A new member may need more than a repaired one, such as a
 * location in Ceph's stretch mode.
 */
function objectionToJoin(input: Input, member: Member, node: HostNode): Objection | undefined {
  const afterRemoval = project(input.seen, { does: "removes", member: member.id });
  const objection = serviceObjection(input, { case: "add", node }, afterRemoval);
  if (input.judge.renaming !== undefined) return objection;
  // Keep only the objections of the kind `unsupported`. The others may clear with the removal, which also rewrites
  // static member lists.
  return allObjections(eachOf(objection).filter(({ reason }) => reason?.kind === "unsupported"));
}

/**
 * Prepares the join of a reinstalled host: sets a package's default instance aside, or removes an id that must not be reused.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../model/node.ts";
import type { Member } from "../model/observation.ts";
import { isDead } from "../rules/s05_health.ts";
import { caseKey } from "../model/change_key.ts";
import { toRebuild } from "../model/request.ts";
import { backoff, dueUnless, type Finding, type Input, refused } from "./input.ts";
import { cannotJoin } from "./join_objection.ts";
import { nodeObjection, policyObjections } from "./objections.ts";
import { findProvision } from "./provision.ts";
import { removal } from "./removal.ts";
import { hasPackageDefault, reinstallationOf } from "./reinstalled.ts";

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
  if (needs !== "newId" || isRequested) return undefined;

  const provision = findProvision(input, node);
  if (provision !== undefined) return provision;
  // The member leaves only if it may join again.
  const refusal = cannotJoin(input, node) ?? policyObjections(input, { case: "add", node })[0];
  if (refusal !== undefined) return refused(refusal);
  return removal(
    input,
    member,
    `its data is lost, and it needs a new id because its former disk could return`,
  );
}

/**
 * S12: a member is not stopped if it could not come back. A running process hides most causes, because it keeps its
 * binary, its settings and its connections. This rule judges what the node check has found; the step `can-return`
 * (`src/plan/restart_preflight.ts`) tests the rest on the node.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { expiredFileOn } from "../../playbook/checks/certificate_expiry.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { unlessAccepted } from "../policy/accepted_risks.ts";
import { full } from "./node_fit.ts";
import type { RuleInput } from "../rule.ts";

/** The node whose running member this change stops, interrupts or restarts. */
function stoppedBy(change: Change): HostNode | undefined {
  switch (change.case) {
    case "repairConfig":
      return change.latchOnly || change.member.health !== "healthy" ? undefined : change.node;
    case "upgrade":
    case "downgrade":
      return change.node;
    case "task":
      // Skip the preflight if an operator stops a member that is already unhealthy, for example to replace its full
      // disk.
      if (change.requested?.do === "stop" && change.member.health === "unhealthy") return undefined;
      return change.disturbs ? change.node : undefined;
    case "repairCrashed":
      return change.stalled && change.node;
    default:
      return undefined;
  }
}

/** Why the member that this change stops might not come back, or undefined. */
export function restartPreflightRefusal(
  seen: Observation,
  change: Change,
  service: Pick<Service, "certificates" | "placeOn">,
  nodes: readonly HostNode[],
  wallMs: number,
): Refusal | undefined {
  const node = stoppedBy(change);
  if (node === undefined || seen.nodes[node.name]?.process !== "yes") return undefined;
  const isVersionChange = change.case === "upgrade" || change.case === "downgrade";
  const expired = nodes.flatMap((other): readonly Refusal[] => {
    const facts = seen.nodes[other.name];
    if (facts?.process !== "yes" || seen.members.every((member) => member.node !== other.name)) return [];
    // Open connections outlast an expiry, but an expired certificate at either end prevents new ones.
    const certificates = service.placeOn?.(other).certificates ?? service.certificates;
    const file = certificates && expiredFileOn(facts, certificates, wallMs);
    if (file === undefined) return [];
    return [{
      rule: "S7",
      evidence:
        `${node.name} might not rejoin after a restart, because ${other.name} runs with an expired certificate (${file})`,
      unblock: certificates?.issue === undefined
        ? advise({ renew: "the certificate", on: other.name }, { note: "`quorate certs` lists all of them" })
        : advise(
          { run: "quorate apply", which: "renews it" },
          { note: "`quorate certs` shows why, if Quorate cannot issue certificates" },
        ),
      reason: { kind: "unsupported", what: "certificate", node: other.name },
      preconditions: [{ kind: "certificateValid", node: other.name }],
    }];
  });
  const fullDisk = full(node, seen.nodes[node.name]);
  if (fullDisk !== undefined) return fullDisk;
  // An upgrade or downgrade cannot be forced with `--accept`.
  if (isVersionChange) return expired[0];
  const about = { name: "noRejoin", step: "stop", of: node.name } as const;
  return expired.flatMap((refusal) => unlessAccepted(seen, refusal, about) ?? [])[0];
}

export const mightNotReturn = (
  { seen, judge, target, wallMs }: RuleInput,
  change: Change,
): Refusal | undefined => restartPreflightRefusal(seen, change, judge, target.nodes, wallMs);

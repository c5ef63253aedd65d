/**
 * Forbids the changes of the ordinary loop that would let a node join with certificates which the others reject.
 *
 * @module
 */
import type { Change } from "../../model/change.ts";
import type { HostNode } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { CertificateError } from "./error.ts";
import { filesEnd, flawOf, inventoriesIn, type Inventory, loadedUntil, readInventory } from "./inventory.ts";
import { type ManagedRun, situationOf } from "./situation.ts";
import { isUrgent, workOf } from "./due_files.ts";

const AGAIN =
  "run `quorate certs` to see why Quorate cannot issue certificates, and fix the cause; the next run tries again";

/** The service, with these rules before its own. */
export const guarded = (run: ManagedRun): Service => ({
  ...run.service,
  forbids: (change, seen) => forbidsWithFiles(run, change, seen) ?? run.service.forbids(change, seen),
});

function forbidsWithFiles(run: ManagedRun, change: Change, seen: Observation): Refusal | undefined {
  switch (change.case) {
    case "bootstrap":
      return forbidsJoin(run, change.nodes, seen);
    case "add":
    case "replace":
    case "repairWiped":
      return forbidsJoin(run, [change.node], seen) ??
        besideExpiredLeader(run, change.node, seen);
    default:
      return undefined;
  }
}

function forbidsJoin(run: ManagedRun, nodes: readonly HostNode[], seen: Observation): Refusal | undefined {
  const inventories = inventoriesIn(run, seen);
  const outdated = outdatedIn(run, inventories);
  return nodes.flatMap((node): readonly Refusal[] => {
    const on = inventories.find((one) => one.node.name === node.name) ?? readInventory(node, "");
    const flaw = flawOf(run.service.certificates, on, run.outside.clock.wall()) ??
      (!on.running && outdated.includes(node.name)
        ? "has TLS files that do not match the TLS files of the current members"
        : undefined);
    return flaw === undefined ? [] : [{
      rule: "node",
      evidence: `${node.name} ${flaw}`,
      unblock: AGAIN,
      reason: { kind: "unsupported", what: "certificate", node: node.name },
      preconditions: [{ kind: "certificateValid", node: node.name }],
    }];
  })[0];
}

/** The nodes that have missed a phase of a rotation. A signer that cannot be read holds up no repair. */
function outdatedIn(run: ManagedRun, inventories: readonly Inventory[]): readonly string[] {
  try {
    // As for an operator's request, an earlier failure does not hide what is due.
    return workOf({ ...situationOf(run, inventories), request: "trust" }).nodes
      .filter((work) => isUrgent(work) || work.bundles.length > 0).map(({ on }) => on.node.name);
  } catch (error) {
    if (error instanceof CertificateError) return [];
    throw error;
  }
}

/** Open connections outlast an expiry, but an expired certificate at either end prevents new ones. */
function besideExpiredLeader(run: ManagedRun, joiner: HostNode, seen: Observation): Refusal | undefined {
  const certificates = run.service.certificates;
  const leader = seen.members.find((m) => m.leader)?.node;
  const expired = inventoriesIn(run, seen).find((one) =>
    one.running && leader === one.node.name &&
    Math.min(filesEnd(certificates, one), loadedUntil(certificates, one)) <= run.outside.clock.wall()
  )?.node.name;
  return expired === undefined ? undefined : {
    rule: "S7",
    evidence: `${joiner.name} could not join, because ${expired} runs with an expired certificate`,
    unblock: AGAIN,
    reason: { kind: "unsupported", what: "certificate", node: expired },
    preconditions: [{ kind: "certificateValid", node: expired }],
  };
}

/**
 * Forbids the changes of the ordinary loop that would let a node join with certificates which the others reject.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { CertificateError } from "./error.ts";
import { filesEnd, flawOf, inventoriesIn, type Inventory, loadedUntil, readInventory } from "./inventory.ts";
import { type ManagedRun, situationOf } from "./situation.ts";
import { isUrgent } from "./work.ts";
import { workOf } from "./due_files.ts";

const AGAIN = advise(
  { run: "quorate certs", which: "shows why Quorate cannot issue certificates" },
  "and",
  { fix: "the cause" },
  { note: "the next run tries again" },
);

/** Wraps the service so that the certificate rules are checked before its own rules. */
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

/**
 * The nodes that have missed a phase of a CA rotation. If the signer cannot be read, there are none, so that no repair
 * is blocked.
 */
function outdatedIn(run: ManagedRun, inventories: readonly Inventory[]): readonly string[] {
  try {
    // Compute the work as for an operator's request, so that the back-off after an earlier failure does not hide what
    // is due.
    return workOf({ ...situationOf(run, inventories), request: "trust" }).nodes
      .filter((work) => isUrgent(work) || work.bundles.length > 0).map(({ on }) => on.node.name);
  } catch (error) {
    if (error instanceof CertificateError) return [];
    throw error;
  }
}

/**
 * Refuses a join while the leader runs with an expired certificate. Its open connections still work, but the new member
 * could not connect to it.
 */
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

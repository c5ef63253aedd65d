/**
 * Proxmox VE cannot start, stop or destroy a monitor whose name has an underscore (`SERVICE_REGEX` in PVE/Ceph/Services.pm). So a
 * monitor there never gets a name such as `n3_gen2` (new_name.ts).
 *
 * @module
 */
import { advise, memberOn, type Objection, type Observation } from "quorate";
import { detailsOf } from "../details.ts";

/** The objection to a change that gives the monitor on this node a new name. */
export function cannotRenameOnProxmox(node: string, seen: Observation): Objection | undefined {
  if (detailsOf(seen.nodes[node]).isProxmox === undefined) return undefined;
  const isMember = memberOn(seen, node) !== undefined;
  return {
    rule: "S22",
    evidence: `the former disk of the monitor on ${node} could return, so the monitor needs a new name. ` +
      "Proxmox cannot manage a monitor with the name that Quorate would give it",
    unblock: isMember
      ? advise({
        if: "the former disk is gone for good",
        note: `\`quorate rebuild\` repairs the monitor on ${node} under its present name`,
      })
      : advise(
        { give: [`the monitor on ${node}`, "a name that no monitor has had, under options.ids"] },
        ".",
        { note: "the name may have only letters, digits and hyphens" },
      ),
    reason: { kind: "unsupported", what: "proxmoxName", node },
    preconditions: [
      isMember
        ? { kind: "changedByHand", what: "proxmoxName", node }
        : { kind: "configured", key: "options.ids" },
    ],
  };
}

/**
 * What Ceph's monitors do not allow (S22).
 *
 * @module
 */
import {
  advise,
  allObjections,
  type Change,
  type HostNode,
  type NodeFacts,
  type Objection,
  type Observation,
} from "quorate";
import { lacksKeyring, onlyKeyRejected, otherAuth } from "./settings/cephx.ts";
import { badAddress, lacksAddress } from "./settings/public_network.ts";
import type { CephMonOptions } from "./options.ts";
import { tooOld, unverified } from "./versions/rules.ts";
import { mayNotStartSecond } from "./second_monitor.ts";
import { detailsOf } from "./details.ts";
import { correctedSettings, hasUnreadSettings } from "./settings/joiner.ts";
import { isLastOfSite, isTiebreaker, leaderCannotFollow } from "./settings/leaders.ts";
import { noSuchNode } from "./settings/monitor_names.ts";
import { cannotRenameOnProxmox } from "./settings/proxmox.ts";
import { outlastsQuorum } from "./settings/timeouts.ts";
import { besideOsds } from "./recovery/osds.ts";
import { hasMoved } from "./settings/address_change.ts";
import {
  electsItself,
  hasBadConfig,
  hasNoLocation,
  holdsStrangers,
  noRoom,
} from "./preflight/known_obstacles.ts";

/** Why this change must not be made now, or undefined. */
export function monitorForbids(
  change: Change,
  seen: Observation,
  options: CephMonOptions,
  nodes: readonly HostNode[],
): Objection | undefined {
  switch (change.case) {
    case "add":
    case "replace":
      return allObjections([
        change.case === "replace" ? isTiebreaker(change.member, seen) : undefined,
        change.case === "replace" ? outlastsQuorum(change, seen) : undefined,
        hasNoLocation(change.node, seen),
        cannotJoin(change.node, seen, options, nodes),
        lacksAddress(change.node, seen),
        badAddress(change.node, seen, options),
      ]);
    case "recover":
    case "restore":
      return change.decided ? undefined : onlyKeyRejected(seen) ??
        allObjections([
          unverified(change.node, seen, options),
          hasBadConfig(change.node, seen),
          lacksAddress(change.node, seen),
          badAddress(change.node, seen, options),
          change.case === "restore" ? besideOsds(seen, options) : undefined,
        ]);
    case "repairWiped":
      return cannotJoin(change.node, seen, options, nodes);
    case "repairCrashed": {
      // A monitor may work at another address than the config has. So a changed address forbids the start only if
      // the unit has already failed or restarted.
      const unit = seen.nodes[change.node.name]?.unit;
      const fails = unit?.active === "failed" || (unit?.restarts ?? 0) > 0;
      return noRoom(change.node, seen) ?? (fails ? hasMoved(change.node, seen, options) : undefined);
    }
    case "upgrade":
      return leaderCannotFollow(change, seen) ?? noRoom(change.node, seen);
    case "repairConfig":
      return change.latchOnly ? undefined : noRoom(change.node, seen);
    case "restart":
      return mayNotStartSecond(change, seen);
    case "remove":
      // With `diskMayReturn`, the monitor would return under a new name, which Proxmox VE cannot manage.
      return isTiebreaker(change.member, seen) ?? isLastOfSite(change.member, seen) ??
        outlastsQuorum(change, seen) ??
        (change.diskMayReturn && cannotRenameOnProxmox(change.member.node ?? "", seen));
    case "task": {
      const { node, requested } = change;
      const getsNewName = requested?.do === "rename" && seen.members.every(({ id }) => id !== requested.name);
      return getsNewName ? cannotRenameOnProxmox(node.name, seen) : undefined;
    }
    case "retire":
      return joinsNow(seen.nodes[change.node.name]);
    default:
      return undefined;
  }
}

function cannotJoin(
  node: HostNode,
  seen: Observation,
  options: CephMonOptions,
  nodes: readonly HostNode[],
): Objection | undefined {
  const settings = correctedSettings(node, seen, options);
  return allObjections([
    noSuchNode(options, nodes),
    hasMoved(node, seen, options),
    noRoom(node, seen),
    tooOld(node, seen),
    hasBadConfig(node, seen),
    electsItself(node, seen, options),
    hasUnreadSettings(node, seen),
    otherAuth(node, seen, settings),
    lacksKeyring(node, seen, settings),
    holdsStrangers(node, seen, options),
  ]);
}

/** Protects a monitor that is joining: another run or an operator has started it, and it may be a member in a moment. */
const joinsNow = (facts: NodeFacts | undefined): Objection | undefined =>
  facts !== undefined && ["synchronizing", "electing"].includes(detailsOf(facts).state ?? "")
    ? {
      rule: "S8",
      evidence: `the monitor on ${facts.node} is ${detailsOf(facts).state}`,
      unblock: advise({ wait: "until it has joined" }),
      reason: { kind: "notServing", node: facts.node },
      passes: true,
    }
    : undefined;

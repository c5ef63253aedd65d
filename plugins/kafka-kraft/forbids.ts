/**
 * The changes that the plugin refuses (S22).
 *
 * @module
 */
import {
  advise,
  allObjections,
  type Change,
  type HostNode,
  type Member,
  memberOn,
  memberText,
  type Objection,
  type Observation,
} from "quorate";
import { overridingJoin } from "./adopt/join_overrides.ts";
import { forbidsRemoval } from "./auto_join/removal.ts";
import { contestedId } from "./auto_join/succession.ts";
import { combinedOn, isBroker } from "./broker/broker.ts";
import { forbidsJoin, forbidsWithBrokers } from "./broker/forbids.ts";
import { copiedListener } from "./copied_listener.ts";
import { detailsOf } from "./details.ts";
import { type KafkaKraftOptions, nodeIdFor, nodeIdIn } from "./options.ts";
import { forbidsBrokerAfterRecovery, forbidsRecovery } from "./recovery/recovery.ts";
import { cannotJoin } from "./security/security.ts";
import type { PeersContext } from "./settings/like_peers.ts";
import { missingRequired } from "./settings/required.ts";
import { hasLostItsFile } from "./settings/steps.ts";
import { differingLists } from "./static/differing_lists.ts";
import { isStatic } from "./static/ids.ts";
import { staticForbids, unconfirmedRepair } from "./static/refusals.ts";

/** Why this change must not be made now, or undefined. */
export function controllerForbids(change: Change, cluster: PeersContext): Objection | undefined {
  const { seen, options } = cluster;
  if (change.case === "recover") {
    return forbidsRecovery(change, seen, options) ?? unsupported([change.node], seen) ??
      allObjections(startObjections(change, cluster));
  }
  const setupObjection = unsupported(changedNodes(change), seen);
  if (setupObjection !== undefined) return setupObjection;
  const changeObjection = allObjections([
    staticForbids(change, seen, options),
    differingLists(change, seen, options),
    ...startObjections(change, cluster),
    forbidsWithBrokers(change, seen, options),
    forbidsRemoval(change, seen, options),
    ...joinObjections(change, cluster),
  ]);
  // The operator is asked to confirm a repair only when nothing else forbids it.
  return changeObjection ?? unconfirmedRepair(change, seen, options);
}

function changedNodes(change: Change): readonly HostNode[] {
  if ("nodes" in change) return change.nodes;
  return "node" in change && change.node ? [change.node] : [];
}

/** The cases that start a member with the properties that it has. */
const STARTS: readonly Change["case"][] = [
  "restart",
  "repairCrashed",
  "repairConfig",
  "upgrade",
  "downgrade",
  "recover",
];

/** A member does not start with a sample, or with restored properties that lack the authorizer. */
function startObjections(change: Change, cluster: PeersContext): readonly (Objection | undefined)[] {
  const { seen, options } = cluster;
  const isStart = STARTS.includes(change.case) && !(change.case === "repairConfig" && change.latchOnly);
  return (isStart ? changedNodes(change) : []).map((node): Objection | undefined => {
    const { name } = node;
    const isRestored = change.case === "repairCrashed" && hasLostItsFile(node, cluster);
    if (isRestored) return missingRequired(node, cluster);
    return detailsOf(seen.nodes[name]).sample && {
      rule: "S22",
      evidence: `${name} has its data, but ${options.config} there is Kafka's sample`,
      unblock: advise({ restore: "that file", on: name }),
      reason: { kind: "unsupported", what: "directories", node: name },
      preconditions: [{ kind: "hostSetting", node: name }],
    };
  });
}

function joinObjections(
  change: Change,
  cluster: PeersContext,
): readonly (Objection | undefined)[] {
  const { seen, options } = cluster;
  if (!["bootstrap", "add", "replace", "repairWiped"].includes(change.case)) return [];
  const joining = changedNodes(change);
  const leaving = change.case === "replace" ? change.member : undefined;
  // A static quorum cannot change its voters, so the node takes over the id of the member.
  const inheritedId = isStatic(seen) && "member" in change ? nodeIdIn(change.member.id) : undefined;
  const nodeObjections = joining.map((node) => {
    const nodeId = inheritedId ?? nodeIdFor(node.name, options, seen);
    const brokerObjection = forbidsBrokerAfterRecovery(node.name, seen) ??
      forbidsJoin(node, nodeId, seen, options);
    if (inheritedId !== undefined) return brokerObjection;
    // A repaired voter stays on its host, so no other host has its id.
    const isNew = change.case === "add" || change.case === "replace";
    // A provision command would give the node the id of the member that it replaces.
    const likelyId = nodeId ?? nodeIdIn(leaving?.id ?? "");
    const contested = isNew ? contestedId(node, likelyId, seen) : undefined;
    return brokerObjection ?? allObjections([
      contested ?? badNodeId(node, joining, leaving, seen, options),
      copiedListener(node, leaving, seen, options),
    ]);
  });
  const settingObjections = change.case === "bootstrap" ? [] : joining.flatMap((node) => [
    overridingJoin(node, seen, options),
    missingRequired(node, cluster),
  ]);
  return [cannotJoin(joining, seen, options), ...nodeObjections, ...settingObjections];
}

/** Refuses a config in which two nodes have the same id. `validate` finds that without contacting a host. */
export function sameIds({ ids }: KafkaKraftOptions): Objection | undefined {
  const same = Map.groupBy(Object.keys(ids), (name) => ids[name]).values().find((group) => group.length > 1);
  return same && {
    rule: "S22",
    evidence: `${same.join(" and ")} have the same node.id`,
    unblock: advise({ correct: "`ids` under `options:`" }),
    reason: { kind: "unsupported", what: "nodeId" },
    preconditions: [{ kind: "configured", key: "options.ids" }],
  };
}

/**
 * A member with an unsupported set-up blocks every change. On any other node, such a set-up blocks only that
 * node's join.
 */
function unsupported(changed: readonly HostNode[], seen: Observation): Objection | undefined {
  for (const facts of Object.values(seen.nodes)) {
    const { node, data, latch } = facts;
    const found = detailsOf(facts).unsupported;
    if (found === undefined) continue;
    const isChanged = changed.some(({ name }) => name === node);
    const isMember = memberOn(seen, node) !== undefined;
    const hasControllerData = typeof data.identity === "object" && !isBroker(facts.settings);
    const isInvolved = isChanged || isMember || hasControllerData || typeof latch === "object";
    if (!isInvolved) continue;
    const { what, evidence, unblock, effect } = found;
    // This objection may be transient, because a process that exits during the check has no command line.
    const passes = what === "unreadable";
    return {
      rule: "S22",
      evidence,
      unblock,
      reason: { kind: "unsupported", what, node },
      ...effect && { effect: { ...effect, nodes: [node] } },
      preconditions: [{ kind: "hostSetting", node }],
      passes,
    };
  }
  return undefined;
}

/**
 * Refuses a node that has no `node.id`, or whose id belongs to a voter, an observer or another joining node.
 */
function badNodeId(
  node: HostNode,
  joining: readonly HostNode[],
  leaving: Member | undefined,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  const { name } = node;
  const nodeId = nodeIdFor(name, options, seen);
  if (nodeId === undefined || !/^\d+$/.test(nodeId)) return needsOtherId(name, `${name} has no node.id`);
  const takenBy = (other: string): Objection =>
    needsOtherId(name, `${name} would get node.id ${nodeId}, which ${other} has too`);

  const holder = seen.members.find(({ id }) => id !== memberOn(seen, name)?.id && nodeIdIn(id) === nodeId);
  // The id of a dead voter can be reused: a voter is a node id together with a directory id, and it is
  // removed before its successor starts. That does not work for a broker, which runs with its id before it
  // joins.
  const isInherited = holder?.health === "unhealthy" && holder.id === leaving?.id && !combinedOn(node, seen);
  if (holder !== undefined && !isInherited) {
    const taken = takenBy(memberText(holder));
    if (holder.health !== "unhealthy") {
      if (holder.id !== leaving?.id || combinedOn(node, seen)) return taken;
      const unblock = advise(
        { to: "take over that id", stop: "the controller", on: memberText(holder) },
        "otherwise",
        taken.unblock,
      );
      return { ...taken, unblock };
    }
    // A new broker gets the replicas of a dead broker only if it has the same id.
    const unblock = advise(
      { to: "take over that id", do: advise("first", { removeMember: memberText(holder) }) },
      "otherwise",
      taken.unblock,
    );
    return { ...taken, unblock, needsRemovalFirst: holder.id === leaving?.id };
  }

  const rival = joining.find((other) =>
    other.name !== name && nodeIdFor(other.name, options, seen) === nodeId
  );
  return rival === undefined ? takenByObserver(name, nodeId, seen) : takenBy(rival.name);
}

function takenByObserver(name: string, nodeId: string, seen: Observation): Objection | undefined {
  const disk = seen.nodes[name]?.data.identity;
  const ownIds = [memberOn(seen, name)?.id, typeof disk === "object" ? disk.memberId : undefined];
  const observer = Object.values(seen.nodes).flatMap((facts) => detailsOf(facts).observers ?? [])
    .find((id) => !ownIds.includes(id) && nodeIdIn(id) === nodeId);
  if (observer === undefined) return undefined;
  const evidence =
    `${name} would get node.id ${nodeId}, which a running broker or observer has too (${observer})`;
  // The node's former controller may have stopped only a moment ago.
  return { ...needsOtherId(name, evidence), passes: true };
}

const needsOtherId = (name: string, evidence: string): Objection => ({
  rule: "S22",
  evidence,
  unblock: advise({
    set: `\`ids: { ${name}: "NUMBER" }\` under \`options:\``,
    with: "a number that no broker or controller has",
  }),
  reason: { kind: "unsupported", what: "nodeId", node: name },
  preconditions: [{ kind: "configured", key: `options.ids.${name}` }],
});

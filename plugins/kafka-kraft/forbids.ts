/**
 * The changes that the plugin refuses (S22).
 *
 * @module
 */
import {
  allObjections,
  type Change,
  type HostNode,
  type Member,
  memberOn,
  memberText,
  type Objection,
  type Observation,
} from "quorate";
import { forbidsRemoval } from "./adopt/auto_join.ts";
import { combinedOn, isBroker } from "./broker/broker.ts";
import { forbidsJoin, forbidsWithBrokers } from "./broker/forbids.ts";
import { detailsOf } from "./details.ts";
import { type KafkaKraftOptions, nodeIdFor, nodeIdIn } from "./options.ts";
import { forbidsBrokerAfterRecovery, forbidsRecovery } from "./recovery/recovery.ts";
import { cannotJoin } from "./security/security.ts";
import { isStatic } from "./static/ids.ts";
import { staticForbids, unconfirmedRepair } from "./static/refusals.ts";

/** Why this change must not be made now, or undefined. */
export function controllerForbids(
  change: Change,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  if (change.case === "recover") {
    return forbidsRecovery(change, seen, options) ?? unsupported([change.node], seen);
  }
  const changed = "nodes" in change ? change.nodes : "node" in change && change.node ? [change.node] : [];
  const leaving = change.case === "replace" ? change.member : undefined;
  const joins = ["bootstrap", "add", "replace", "repairWiped"].includes(change.case);
  const inherited = isStatic(seen) && "member" in change ? nodeIdIn(change.member.id) : undefined;
  return unsupported(changed, seen) ??
    allObjections([
      staticForbids(change, seen, options),
      forbidsWithBrokers(change, seen, options),
      forbidsRemoval(change, seen, options.config),
      joins ? cannotJoin(changed, seen, options) : undefined,
      ...(joins ? changed : []).map((n) =>
        forbidsBrokerAfterRecovery(n.name, seen) ??
          forbidsJoin(n, inherited ?? nodeIdFor(n.name, options, seen), seen, options) ??
          (inherited === undefined ? badNodeId(n, changed, leaving, seen, options) : undefined)
      ),
    ]) ?? unconfirmedRepair(change, seen, options);
}

/** For `validate`. */
export function sameIds({ ids }: KafkaKraftOptions): Objection | undefined {
  const same = Map.groupBy(Object.keys(ids), (name) => ids[name]).values().find((group) => group.length > 1);
  return same && {
    rule: "S22",
    evidence: `${same.join(" and ")} have the same node.id`,
    unblock: "correct `ids` under `options:`",
    reason: { kind: "unsupported", what: "nodeId" },
    preconditions: [{ kind: "configured", key: "options.ids" }],
  };
}

/** One such member forbids every change. A node that has no part in the cluster forbids only its own join. */
function unsupported(changed: readonly HostNode[], seen: Observation): Objection | undefined {
  for (const facts of Object.values(seen.nodes)) {
    const { node, data, latch } = facts;
    const found = detailsOf(facts).unsupported;
    const hasPart = changed.some(({ name }) => name === node) || memberOn(seen, node) !== undefined ||
      (typeof data.identity === "object" && !isBroker(facts.settings)) || typeof latch === "object";
    if (found === undefined || !hasPart) continue;
    const { what, evidence, unblock, effect } = found;
    // A process that exits during the check has no command line.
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

function badNodeId(
  node: HostNode,
  joining: readonly HostNode[],
  leaving: Member | undefined,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  const { name } = node;
  const id = nodeIdFor(name, options, seen);
  const own = memberOn(seen, name)?.id;
  const refusal = (evidence: string): Objection => ({
    rule: "S22",
    evidence,
    unblock:
      `set \`ids: { ${name}: "NUMBER" }\` under \`options:\`, with a number that no broker or controller has`,
    reason: { kind: "unsupported", what: "nodeId", node: name },
    preconditions: [{ kind: "configured", key: `options.ids.${name}` }],
  });
  if (id === undefined || !/^\d+$/.test(id)) return refusal(`${name} has no node.id`);
  const holder = seen.members.find((m) => m.id !== own && nodeIdIn(m.id) === id);
  // A voter is a node id together with a directory id, and a dead one is removed before its successor starts. So its disk can
  // never vote again. A broker runs before it joins, and needs the id earlier.
  const isInherited = holder?.health === "unhealthy" && holder.id === leaving?.id &&
    !combinedOn(node, seen);
  const voter = isInherited ? undefined : holder;
  const other = voter === undefined
    ? joining.find((n) => n.name !== name && nodeIdFor(n.name, options, seen) === id)?.name
    : memberText(voter);
  if (other !== undefined) {
    const taken = refusal(`${name} would get node.id ${id}, which ${other} has too`);
    if (voter?.health !== "unhealthy") return taken;
    // A broker gets the replicas of a dead one only with its id.
    const unblock = `to take over that id, first remove ${other} from \`members:\`; or ${taken.unblock}`;
    return { ...taken, unblock, needsRemovalFirst: voter.id === leaving?.id };
  }
  const disk = seen.nodes[name]?.data.identity;
  const running = typeof disk === "object" ? disk.memberId : own;
  const observer = Object.values(seen.nodes).flatMap((facts) => detailsOf(facts).observers ?? [])
    .find((one) => one !== own && one !== running && nodeIdIn(one) === id);
  // The node's former controller may have stopped only a moment ago.
  return observer === undefined ? undefined : {
    ...refusal(`${name} would get node.id ${id}, which a running broker or observer has too (${observer})`),
    passes: true,
  };
}

/**
 * Chooses which members to restart because they run with expired files. The rolling restart cannot do that: it needs all members
 * healthy, and its undo would put the expired files back.
 *
 * An expired member keeps its open connections, and may still vote over them. It can open no new one, and a restarted member cannot
 * connect to it. So there are two cases:
 *
 * 1. The valid members can hold the quorum. Then one member is restarted at a time, under the rules of any other restart.
 * 2. They cannot, and no order of restarts keeps the quorum. Then all expired members are restarted together, but only if a
 *    majority is known to have valid files afterwards.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import type { HostNode } from "../model/node.ts";
import { memberOn, type Observation, type Target, voters } from "../model/observation.ts";
import { quorumOf } from "../model/quorum.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Certificates } from "../playbook/contract/capabilities/certificates.ts";
import { CERTIFICATES } from "../playbook/certificates.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { forbidsChange } from "../rules/changes.ts";
import { full, heldByPerson, inMaintenance, unfit } from "../rules/node_fit.ts";
import { rebootPending } from "../rules/s06_pending_reboot.ts";
import { cannotRun } from "../rules/recovery/s19_member_can_start.ts";
import { diverged } from "../rules/s27_diverged.ts";
import { flawOf, type Inventory, loadedUntil, runsExpired } from "./inventory.ts";

interface Input {
  readonly service: Pick<Service, "forbids">;
  readonly target: Target;
  readonly certificates: Certificates;
  readonly seen: Observation;
  /** Of the nodes that are locked. */
  readonly inventories: readonly Inventory[];
  readonly nowMs: number;
}

interface Restarts {
  /** To be restarted now, at the same time. */
  readonly nodes: readonly HostNode[];
  /** They are restarted together, which may interrupt the service. */
  readonly together?: true;
  readonly refusals: readonly Refusal[];
}

export function expiredRestarts(i: Input): Restarts {
  const { seen, certificates: c, inventories } = i;
  // A manager whose clock is ahead must not take working members for expired.
  const nowOn = ({ node }: Inventory): number =>
    i.nowMs + Math.min(0, seen.nodes[node.name]?.clockOffsetMs ?? 0);
  const isExpired = (one: Inventory): boolean => one.running && loadedUntil(c, one) <= nowOn(one);
  const hasFiles = (one: Inventory): boolean => flawOf(c, one, i.nowMs) === undefined;
  const expired = inventories.filter(isExpired).map(({ node }) => node.name);
  // Without valid files, a restart would only end the connections that the member still has.
  const due = inventories.filter((one) => runsExpired(one, nowOn(one)) && hasFiles(one)).map(({ node }) =>
    node
  )
    .filter(({ name }) => seen.nodes[name]?.hold === undefined);
  const ready = due.filter((node) => unable(seen, node) === undefined);
  const unready = due.flatMap((node) => unable(seen, node) ?? []);
  if (ready.length === 0) return { nodes: [], refusals: unready };

  const valid = inventories.filter((one) =>
    hasFiles(one) && !isExpired(one) && seen.nodes[one.node.name]?.hold === undefined &&
    cannotRun(seen, one.node) === undefined
  );
  const running = valid.filter((one) => one.running).map(({ node }) => node.name);
  const isNeeded = seen.state === "held"
    ? !isMajority(i, i.target.nodes.map(({ name }) => name).filter((name) => !expired.includes(name)))
    : !isMajority(i, running) || ready.every(({ name }) => seen.nodes[name]?.view?.linearizable === "no");
  const names = ready.map(({ name }) => name);
  const stop = !isNeeded
    ? undefined
    : forbidsTogether(i, ready, [...valid.map(({ node }) => node.name), ...names]);
  if (isNeeded && stop === undefined) return { nodes: ready, together: true, refusals: unready };

  // The leader comes first: a restarted follower could not connect to it.
  const leader = seen.members.find((m) => m.leader)?.node ?? "";
  const isHealthy = (name: string): boolean => memberOn(seen, name)?.health === "healthy";
  const judged = ready.toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader)).map((
    node,
  ) => ({
    node,
    refusal: forbidsAlone(i, node) ??
      (isHealthy(node.name) && expired.includes(leader) &&
          (node.name !== leader || !isMajority(i, running.filter(isHealthy)))
        ? tooFewValid(running)
        : undefined),
  }));
  const next = judged.find(({ refusal }) => refusal === undefined);
  if (next !== undefined) return { nodes: [next.node], refusals: unready };
  const why = stop ?? judged[0]?.refusal ?? tooFewValid(running);
  return { nodes: [], refusals: [...unready, notRestarted(names, why)] };
}

function unable(seen: Observation, node: HostNode): Refusal | undefined {
  const facts = seen.nodes[node.name];
  return unfit(node, facts) ?? full(node, facts) ?? (facts && heldByPerson(node, facts, "masked"));
}

/** Without a quorum, the best evidence of the voters is a member's own list, then the latches, then the config. */
function isMajority({ seen, target }: Input, names: readonly string[]): boolean {
  const listed = voters(seen).map((m) => m.node);
  const latched = Object.values(seen.nodes).flatMap(({ latch }) =>
    typeof latch === "string" ? [] : [latch.voters]
  );
  const lists = listed.length > 0
    ? [listed]
    : latched.length > 0
    ? latched
    : [target.desired.map((n) => n.name)];
  return lists.some((list) =>
    list.filter((name) => names.includes(name ?? "")).length >= quorumOf(list.length, 0).needed
  );
}

/** `afterwards`: the nodes that can run with valid files after the restart. */
function forbidsTogether(
  i: Input,
  nodes: readonly HostNode[],
  afterwards: readonly string[],
): Refusal | undefined {
  const { seen, service } = i;
  const held = seen.state !== "held" ? undefined : voters(seen).find((m) => m.maintenance)?.node;
  const changes = seen.state === "held"
    ? nodes.flatMap((node) => asRestart(seen, node) ?? [])
    : [{ case: "restart", nodes } as const];
  return (held === undefined ? undefined : inMaintenance(held, seen.nodes[held])) ??
    rebootPending(seen, "the restart", undefined) ?? diverged(seen) ??
    changes.flatMap((change) => service.forbids(change, seen) ?? [])[0] ??
    (isMajority(i, afterwards) ? undefined : tooFewValid(afterwards));
}

function forbidsAlone({ seen, service }: Input, node: HostNode): Refusal | undefined {
  const member = memberOn(seen, node.name), change = asRestart(seen, node);
  if (seen.state !== "held") {
    return {
      rule: "S24",
      evidence: "it is unknown whether the cluster would keep its quorum during the restart",
      unblock: "",
    };
  }
  if (member === undefined || change === undefined) return undefined;
  return service.forbids(change, seen) ??
    forbidsChange(seen, { case: "task", task: CERTIFICATES, member, node, why: "", disturbs: true });
}

/** Plugins have rules for restarts that change settings. */
function asRestart(seen: Observation, node: HostNode): Change | undefined {
  const member = memberOn(seen, node.name);
  return member && { case: "repairConfig", member, node, settings: {}, latchOnly: false };
}

const tooFewValid = (names: readonly string[]): Refusal => ({
  rule: "S6",
  evidence: `too few voters are known to run with valid certificates (${names.join(", ") || "none"})`,
  unblock: "",
});

function notRestarted(nodes: readonly string[], why: Refusal): Refusal {
  const names = nodes.join(", ");
  return {
    rule: why.rule,
    evidence:
      `the service on ${names} runs with expired certificates, but Quorate does not restart it: ${why.evidence}`,
    unblock:
      `repair what \`quorate status\` reports, and apply again. Alternatively, restart the service on ${names} by hand when an outage is acceptable`,
    reason: { kind: "runsExpired", nodes },
  };
}

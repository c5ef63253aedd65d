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
import { asRestart } from "../../classify/tasks.ts";
import type { Change } from "../../model/change.ts";
import type { HostNode } from "../../model/node.ts";
import { memberOn, type Observation, type Target } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import { CERTIFICATES } from "../../playbook/certificates.ts";
import type { Certificates } from "../../playbook/contract/capabilities/certificates.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { type Command, sh } from "../../playbook/dsl/command.ts";
import { type JointRestart, restarts } from "../../playbook/dsl/effect.ts";
import { type Step, step } from "../../playbook/dsl/step.ts";
import { forbidsChange } from "../../rules/changes.ts";
import { forbidsUnseen } from "../../rules/effects.ts";
import { cannotRestart } from "../../rules/node_fit.ts";
import { cannotRun } from "../../rules/recovery/s19_member_can_start.ts";
import { forbidsJointRestart, isMajority, tooFewValid } from "../../rules/quorum/s06_joint_restart.ts";
import { flawOf, type Inventory, loadedUntil, runsExpired } from "./inventory.ts";
import { filesOn, type ManagedRun } from "./situation.ts";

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
  readonly jointly?: JointRestart;
  readonly refusals: readonly Refusal[];
}

export function expiredRestarts(i: Input): Restarts {
  const { seen, certificates: c, inventories } = i;
  // A manager whose clock is ahead must not take working members for expired.
  const nowOn = ({ node }: Inventory): number =>
    i.nowMs + Math.min(0, seen.nodes[node.name]?.clockOffsetMs ?? 0);
  const isExpired = (one: Inventory): boolean => one.running && loadedUntil(c, one) <= nowOn(one);
  const isUsable = (one: Inventory): boolean =>
    flawOf(c, one, i.nowMs) === undefined && seen.nodes[one.node.name]?.hold === undefined;
  const expired = inventories.filter(isExpired).map(({ node }) => node.name);
  // Without valid files, a restart would only end the connections that the member still has.
  const due = inventories.filter((one) => runsExpired(one, nowOn(one)) && isUsable(one)).map((one) =>
    one.node
  );
  const ready = due.filter((node) => cannotRestart(node, seen.nodes[node.name]) === undefined);
  const unready = due.flatMap((node) => cannotRestart(node, seen.nodes[node.name]) ?? []);
  if (ready.length === 0) return { nodes: [], refusals: unready };

  const valid = inventories.filter((one) => isUsable(one) && !isExpired(one) && !cannotRun(seen, one.node));
  const running = valid.filter((one) => one.running).map(({ node }) => node.name);
  const desired = i.target.desired.map(({ name }) => name), names = ready.map(({ name }) => name);
  const canElect = (nodes: readonly string[]): boolean => isMajority(seen, desired, nodes);
  const isNeeded = seen.state === "held"
    ? !canElect(i.target.nodes.map(({ name }) => name).filter((name) => !expired.includes(name)))
    : !canElect(running) || ready.every(({ name }) => seen.nodes[name]?.view?.linearizable === "no");
  const jointly = { valid: [...valid.map(({ node }) => node.name), ...names], desired };
  const stop = isNeeded ? forbidsJointRestart(seen, jointly) ?? pluginForbids(i, ready) : undefined;
  if (isNeeded && stop === undefined) return { nodes: ready, jointly, refusals: unready };

  // The leader comes first: a restarted follower could not connect to it.
  const leader = seen.members.find((m) => m.leader)?.node ?? "";
  const isHealthy = (name: string): boolean => memberOn(seen, name)?.health === "healthy";
  const forbids = (node: HostNode): Refusal | undefined => {
    const cannotReturn = isHealthy(node.name) && expired.includes(leader) &&
      (node.name !== leader || !canElect(running.filter(isHealthy)));
    return forbidsAlone(i, node) ?? (cannotReturn ? tooFewValid(running) : undefined);
  };
  const ordered = ready.toSorted((a, b) => Number(b.name === leader) - Number(a.name === leader));
  const next = ordered.find((node) => forbids(node) === undefined);
  if (next !== undefined) return { nodes: [next], refusals: unready };
  const why = stop ?? ordered.map(forbids)[0] ?? tooFewValid(running);
  return { nodes: [], refusals: [...unready, notRestarted(names, why)] };
}

/** The rules for a task that disturbs a member also apply to these restarts. */
function tasksOn(
  seen: Observation,
  nodes: readonly HostNode[],
): readonly (Change & { readonly case: "task" })[] {
  return nodes.flatMap((node) => {
    const member = memberOn(seen, node.name);
    return member ? { case: "task", task: CERTIFICATES, member, node, why: "", disturbs: true } as const : [];
  });
}

const forbidsAlone = (i: Input, node: HostNode): Refusal | undefined =>
  forbidsUnseen(i.seen, restarts(node)) ?? pluginForbids(i, [node]) ??
    tasksOn(i.seen, [node]).map((task) => forbidsChange(i.seen, task))[0];

function pluginForbids({ seen, service }: Input, nodes: readonly HostNode[]): Refusal | undefined {
  const changes = seen.state === "held"
    ? tasksOn(seen, nodes).map(asRestart)
    : [{ case: "restart", nodes } as const];
  return changes.flatMap((change) => (change && service.forbids(change, seen)) ?? [])[0];
}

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

/** With `jointly`, one step restarts all of these members at the same time. */
export function restartStep(
  run: ManagedRun,
  nodes: readonly [HostNode, ...HostNode[]],
  jointly?: JointRestart,
): Step<"restart"> {
  const commandOn = (n: HostNode): Command => {
    const { own, files } = filesOn(run, n);
    return sh`${files} && { ( ${own.restart(n)} ) || certs_still_starting; } && certs_loaded`;
  };
  const [first, ...others] = nodes, alongside = others.map((n) => ({ node: n.name, command: commandOn(n) }));
  return step("restart", { do: "run", command: commandOn(first), ...jointly && { alongside } }, {
    title: `restart the service on ${nodes.map((n) => n.name).join(",")}: it runs with expired certificates`,
    on: { on: "node", node: first.name },
    effect: { does: "restarts", node: first.name, elects: true, ...jointly && { jointly } },
    idempotent: true,
    timeoutMs: 120_000,
  });
}

/**
 * The restart preflight (S12): tests, before a change begins, that each member which it stops could start again. Its steps come from
 * the declared effects, so they also protect custom playbooks and tasks. A working member that is rebuilt must also be able to join
 * again: the preflight of that join comes only after its data is set aside.
 *
 * A test start runs the real unit with the node's settings, an empty data directory and no network, without
 * `ExecStartPre` and `ExecStartPost`. It is left out in containers, under init scripts, and with too little free
 * memory; Quorate then warns and continues. `maintain` skips the preflight for an unhealthy member, so that an
 * operator can work on its host.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { HostNode } from "../model/facts/node.ts";
import { memberOn, type Observation } from "../model/facts/observation.ts";
import { type Command, sh } from "../playbook/dsl/command.ts";
import { type Effect, preflightOn } from "../playbook/dsl/effect.ts";
import { hostOf, interrupts } from "../playbook/dsl/effect_traits.ts";
import { placedOn } from "../playbook/contract/placement.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { run, type Step, step } from "../playbook/dsl/step.ts";
import { node as onNode } from "../playbook/dsl/where.ts";
import { systemd } from "../supervisors/systemd/mod.ts";
import { testsFor } from "../playbook/contract/node_tests.ts";
import type { ChangeToPlan } from "./change_to_plan.ts";

export function withRestartPreflights(
  steps: readonly Step[],
  { service, target: { nodes, policy }, change, context: { seen } }: ChangeToPlan,
): readonly Step[] {
  if (policy.skipStartCheck || steps.some(({ action }) => action.do === "refuse")) return steps;
  const rebuilt = workingNodeToRebuild(change, seen);
  const isStalled = change.case === "repairCrashed" && change.stalled === true;
  const isStopped = (name: string): boolean =>
    steps.some(({ effect }) => stops(effect) && hostOf(effect) === name);
  const isAtStake = (name: string): boolean =>
    isStalled ? seen.nodes[name]?.process === "yes" : mayServe(seen, name);
  const stopped = nodes.filter(({ name }) => name !== rebuilt?.name && isStopped(name) && isAtStake(name));
  const settingsOf = (node: HostNode) =>
    change.case === "repairConfig" && change.node.name === node.name ? change.settings : {};
  return [
    ...rebuilt === undefined ? [] : [rejoinPreflight(service, rebuilt, seen)],
    ...stopped.map((node) => restartPreflight(placedOn(service, node), node, seen, settingsOf(node))),
    ...steps,
  ];
}

/**
 * False only if the member is known not to serve. A node that has missed one check may answer again by the time of its stop.
 * A learner that does not answer has no vote to lose, and may have no data yet.
 */
export function mayServe(seen: Observation, name: string): boolean {
  if (seen.nodes[name]?.process === "no") return false;
  const { health, role } = memberOn(seen, name) ?? {};
  if (health === "healthy") return true;
  return health === "unknown" && role !== "learner" && seen.state === "held";
}

/** A member without data has nothing to lose by a rebuild. */
function workingNodeToRebuild(change: Change, seen: Observation): HostNode | undefined {
  if (change.case !== "rebuild") return undefined;
  const { name } = change.node;
  return mayServe(seen, name) && seen.nodes[name]?.data.state === "present" ? change.node : undefined;
}

export const stops = (effect: Effect): boolean =>
  interrupts(effect) || (effect.does === "starts" && effect.stopsFirst === true);

const restartPreflight = (
  service: Service,
  node: HostNode,
  seen: Observation,
  settings: Readonly<Record<string, string>>,
): Step =>
  step(`can-return:${node.name}`, run(restartPreflightCommand(service, node, seen, { settings })), {
    title: `check that the member on ${node.name} could start again`,
    on: onNode(node),
    effect: preflightOn(node),
    idempotent: true,
    timeoutMs: 120_000,
  });

/**
 * The restart preflight, and the readiness tests of a repair. The test for files of other users is left out, because those
 * files are set aside with the data.
 */
function rejoinPreflight(service: Service, node: HostNode, seen: Observation): Step {
  const placed = placedOn(service, node);
  const variables = sh`service=${service.name} node=${node.name} unit=${placed.unit} dir=${placed.dataDir}`;
  const command = testsFor(service, "member", node, seen).flat()
    .filter(({ id, neededFor }) => neededFor.includes("repair") && id !== "own-files")
    .reduce(
      (all, { test }) => sh`${all} && ( ${variables}\n${test}\n)`,
      restartPreflightCommand(placed, node, seen, { settings: {} }),
    );
  return {
    ...restartPreflight(placed, node, seen, {}),
    title: `check that ${node.name} could start and join again`,
    action: run(command),
  };
}

/**
 * The command that checks whether the member could start again. `service` must be the result of `placedOn` for that node.
 * Before a stop, `purpose` has the settings that the change will write. A read-only check, as in an audit, does not load an
 * edited unit file, and omits the test start.
 */
export function restartPreflightCommand(
  service: Service,
  node: HostNode,
  seen: Observation,
  purpose: { readonly settings: Readonly<Record<string, string>> } | "read-only",
): Command {
  const isReadOnly = purpose === "read-only";
  const settings = isReadOnly ? {} : purpose.settings;
  const { unit, process, dataDir, certificates, supervisor = systemd } = service;
  const inUse = new Set(Object.values({ ...seen.nodes[node.name]?.settings, ...settings }));
  const checks = [
    ...isReadOnly ? [sh`quorate_read_only=yes`] : [],
    sh`quorate_can_return ${node.name} ${unit} ${process} ${dataDir}`,
    ...supervisor.capabilities.restartPreflight === false
      ? []
      : [isReadOnly ? sh`sv_can_start` : sh`sv_can_start reload`],
    ...(certificates?.leaves ?? []).filter(({ cert }) => inUse.has(cert))
      .map(({ cert, key, ca }) => sh`quorate_can_load ${cert} ${key} ${ca}`),
    ...testsFor(service, "restart", node, seen, settings),
  ];
  return checks.reduce((all, next) => sh`${all} && ${next}`);
}

/** Whether this step is the test that a member would come back after a restart. */
export const isRestartPreflight = ({ id }: Step): boolean => id.startsWith("can-return:");

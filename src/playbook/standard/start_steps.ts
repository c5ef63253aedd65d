/**
 * Steps that prepare and start a member: in a bootstrap, in a join, on its own data, and after a recovery.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { type Command, sh } from "../dsl/command.ts";
import { effect, starts } from "../dsl/effect.ts";
import { all, learner, markedStarted, recorded, running, settled, up } from "../dsl/probe.ts";
import { run, step, wait } from "../dsl/step.ts";
import { node as onNode } from "../dsl/where.ts";
import type { ServiceLayout } from "../contract/service_layout.ts";
import { calledBy, fenceCommand } from "./fence_latch_steps.ts";
import { replacedClusters } from "../../model/facts/observation.ts";

/** Writes the bootstrap intent. It replaces the intent of an attempt with other members, none of which ever started. */
export const writeIntent = (
  node: HostNode,
  founders: readonly HostNode[],
  token: string,
  layout: ServiceLayout,
) => {
  const members = founders.map((member) => member.name);
  return step(
    `intent:${node.name}`,
    run(sh`quorate_mark ${layout.service} intent ${`token=${token}`} ${`members=${members.join(",")}`}`),
    {
      title: `write the bootstrap intent on ${node.name}`,
      on: onNode(node),
      effect: { does: "intends", node: node.name, intent: { token, members } },
      idempotent: true,
    },
  );
};

/** Marks the node as started, then starts it in a new cluster. A custom `command` must call `quorate_start_new`, or `quorate_first` before it creates data. */
export const startNew = (node: HostNode, layout: ServiceLayout, command: Command = startNewShell(layout)) =>
  step(`start-new:${node.name}`, run(command), {
    title: `mark ${node.name} as started, then start ${calledBy(layout)} in the new cluster`,
    on: onNode(node),
    effect: starts(node, "new"),
    unless: markedStarted(node),
  });
const startNewShell = (layout: ServiceLayout): Command =>
  sh`quorate_start_new ${layout.service} ${layout.unit} ${layout.dataDir} ${layout.diskId} ${layout.process}`;

/** Deletes the bootstrap intent, after the cluster is formed and latched. */
export const clearIntent = (node: HostNode, layout: ServiceLayout) =>
  step(`formed:${node.name}`, run(sh`quorate_unmark ${layout.service} intent`), {
    title: `delete the bootstrap intent on ${node.name}`,
    on: onNode(node),
    effect: effect("formed", node),
    idempotent: true,
  });

/** S12: prepares a node and removes its fence, before anything is registered. */
export const stageNode = (
  node: HostNode,
  layout: ServiceLayout,
  command: Command = sh`quorate_stage ${layout.service} ${layout.unit} ${layout.dataDir}`,
) =>
  step(`stage:${node.name}`, run(command), {
    title: `prepare ${node.name}: binary, unit and empty data directory`,
    on: onNode(node),
    effect: effect("unfences", node),
    unless: running(node),
  });

/**
 * Removes the fence, and enables the unit that the fence has disabled. A unit that is neither fenced nor enabled would look
 * as if an operator had stopped it.
 */
const unfenceToStart = (layout: ServiceLayout): Command =>
  sh`quorate_enable ${layout.unit} && quorate_unfence ${layout.unit} ${layout.service} && `;

/** Starts a member on its own data, which never lowers the quorum. A fence is removed first. */
export const startOwn = (
  node: HostNode,
  seen: Observation,
  layout: ServiceLayout,
  command: Command = sh`quorate_start_own ${layout.unit}`,
) => {
  const unfence = seen.nodes[node.name]?.fenced === "yes" ? unfenceToStart(layout) : sh``;
  return step(`start:${node.name}`, run(sh`${unfence}${command}`), {
    title: `start ${calledBy(layout)} on ${node.name}`,
    on: onNode(node),
    effect: starts(node, "itself"),
    unless: up(node),
  });
};

/**
 * The first start of a registered member. If the join is undone, the process may be running, and may not have written its
 * identity yet. So the undo fences the node, provided that the member has no vote.
 */
export const startExisting = (node: HostNode, layout: ServiceLayout) =>
  step(`start-existing:${node.name}`, run(sh`quorate_start ${layout.unit}`), {
    title: `start ${calledBy(layout)} on ${node.name}`,
    on: onNode(node),
    effect: starts(node, "existing"),
    unless: up(node),
    undo: {
      command: fenceCommand(layout),
      if: all(recorded(node), learner(node)),
      effect: effect("fences", node),
    },
  });

/** S19: puts the prepared data in place of the node's data, and gives up the `former` clusters. */
export function activateNewCluster(
  node: HostNode,
  whose: string,
  former: readonly string[],
  layout: ServiceLayout,
) {
  const { service, unit, process, dataDir, diskId } = layout;
  const words = [service, unit, process, dataDir, diskId, whose, node.name];
  if (former.length > 0) words.push(former.join(","));
  const replaced = replacedClusters(former);
  const replaces = replaced.length === 0 ? "" : `, which replaces ${replaced.join(", ")}`;
  return step(`succeed:${node.name}`, run(sh`quorate_succeed ${words}`), {
    title: `make ${node.name} the only voter of a new cluster${replaces}`,
    on: onNode(node),
    effect: { does: "succeeds", node: node.name, former },
    idempotent: true,
  });
}

/** Starts the only voter of a recovered cluster, and waits until it serves. */
export const startAlone = (
  node: HostNode,
  layout: ServiceLayout,
  command: Command = sh`quorate_start_own ${layout.unit}`,
) => [
  step(`start:${node.name}`, run(sh`${unfenceToStart(layout)}${command}`), {
    title: `start ${calledBy(layout)} on ${node.name}`,
    on: onNode(node),
    effect: starts(node, "itself"),
    unless: up(node),
  }),
  step("wait-quorum", wait(settled([node], [])), {
    title: `wait until ${node.name} serves`,
    timeoutMs: 60_000,
  }),
];

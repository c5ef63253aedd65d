/**
 * Deletes Quorate's records of a cluster that was destroyed on purpose: its latches on the nodes, and this manager's memory of it.
 * It holds the node locks, and checks the nodes again under them.
 *
 * @module
 */
import { objectionsToRunning } from "../../classify/objections.ts";
import { type Change, subjectOf } from "../../model/runs/change.ts";
import type { Happening } from "../../model/runs/event.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { type Observation, stepContext } from "../../model/facts/observation.ts";
import { distinct, plain, type Refusal } from "../../model/problems/refusal.ts";
import { hostChange, stepsFor } from "../../plan/requests.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import { judgeForget } from "../../rules/identity/s01_forget.ts";
import { viewOf } from "../view/view.ts";
import { nodeLocksOnly } from "../locks/lease.ts";
import { nodeLocks } from "../locks/node_locks.ts";
import type { ServiceRun } from "../outside.ts";
import { checkReadOnly } from "../decision/read_only_check.ts";
import { runChange } from "../steps/change.ts";
import type { Execution } from "../steps/step_context.ts";

/** The records of the cluster that `forget` would delete. */
export interface Remains {
  /** Nodes with a latch of the cluster. */
  readonly nodes: readonly string[];
  /** True if this manager's memory names the cluster. */
  readonly memory: boolean;
}

export type Forgotten =
  | { readonly kind: "forgotten"; readonly remains: Remains }
  /** Neither a latch nor the memory names this cluster. `others` are the clusters that latches do name. */
  | { readonly kind: "nothing"; readonly others: readonly string[] }
  | { readonly kind: "refused"; readonly refusals: readonly Refusal[] }
  | { readonly kind: "busy"; readonly holder: string }
  | { readonly kind: "declined" }
  /** The latches on the nodes in `gone` are deleted, but not the one on `node`. The same command continues. */
  | {
    readonly kind: "failed";
    readonly gone: readonly string[];
    readonly node: string;
    readonly why: string;
  };

/** Deletes the records of a destroyed cluster. `confirm` is called once it is known what would be deleted. */
export async function forgetCluster(
  run: ServiceRun,
  clusterId: string,
  confirm: (remains: Remains) => Promise<boolean>,
  emit: (event: Happening) => void,
  stop: AbortSignal,
): Promise<Forgotten> {
  const { target, outside } = run;
  await using local = await outside.store.lock();
  if (local === undefined) return { kind: "busy", holder: "another process on this host" };
  const first = await checkReadOnly(run);
  const judged = judgeForget(target, first.seen, clusterId);
  if (judged.refusals.length > 0) return { kind: "refused", refusals: judged.refusals };
  const stored = await outside.store.readMemory();
  const remains: Remains = { nodes: judged.nodes, memory: stored.clusterId === clusterId };
  if (remains.nodes.length === 0 && !remains.memory) {
    const latches = Object.values(first.seen.nodes).map((facts) => facts.latch);
    const others = new Set(latches.flatMap((latch) => typeof latch === "string" ? [] : [latch.clusterId]));
    return { kind: "nothing", others: [...others] };
  }
  const input = { ...first.input, path: "forget" } as const;
  const objections = target.nodes.filter(({ name }) => remains.nodes.includes(name))
    .flatMap((node) => objectionsToRunning(input, forgetChange(run, first.seen, node, clusterId)));
  if (objections.length > 0) return { kind: "refused", refusals: distinct(objections).map(plain) };
  if (!await confirm(remains)) return { kind: "declined" };

  const locks = nodeLocks(run);
  try {
    const obstacle = await locks.majority(target, first.seen);
    if (obstacle !== undefined) {
      return obstacle.kind === "busy" ? obstacle : { kind: "refused", refusals: [obstacle.refusal] };
    }
    // The operator may have taken long to answer, and another manager may have been active meanwhile.
    const view = viewOf(run);
    const again = judgeForget(target, await view.observe(), clusterId);
    if (again.refusals.length > 0) return { kind: "refused", refusals: again.refusals };
    const execution = { run, view, locks, lease: nodeLocksOnly(), emit, stop, deadlineAt: Infinity };
    const gone: string[] = [];
    for (const node of target.nodes) {
      if (!again.nodes.includes(node.name) || !remains.nodes.includes(node.name)) continue;
      const why = await forgetOn(execution, node, clusterId);
      if (why !== undefined) return { kind: "failed", gone, node: node.name, why };
      gone.push(node.name);
    }
    // The memory is deleted last, because it forbids a new cluster while any latch may be left (S1).
    const memory = await outside.store.readMemory();
    if (memory.clusterId === clusterId) await outside.store.writeMemory({ attempts: memory.attempts });
    return { kind: "forgotten", remains: { ...remains, nodes: gone } };
  } finally {
    await locks.close();
  }
}

function forgetChange({ service }: ServiceRun, seen: Observation, node: HostNode, cluster: string): Change {
  const { unit, process, dataDir } = placedOn(service, node);
  return hostChange(seen, node, { do: "forget", cluster, unit, process, dataDir });
}

/** Deletes the latch on one node. Returns the error if the latch may still be there. */
async function forgetOn(execution: Execution, node: HostNode, cluster: string): Promise<string | undefined> {
  const { service, target } = execution.run;
  const seen = execution.view.newest;
  const change = forgetChange(execution.run, seen, node, cluster);
  const steps = stepsFor(service, target, change, {
    ...stepContext(target, seen),
    backup: false,
    joinTimeoutMs: 0,
  });
  const end = await runChange(execution, { case: change.case, subject: subjectOf(change) }, steps);
  switch (end.kind) {
    case "done":
      return undefined;
    case "failed":
      return end.failure.output ?? end.failure.what;
    case "refused":
      return end.refusal.evidence;
    case "yielded":
      return `another run holds its lock: ${end.holder}`;
    default:
      return "the command was interrupted";
  }
}

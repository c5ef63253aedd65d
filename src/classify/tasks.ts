/**
 * Finds the tasks that are due. A task that disturbs a member waits until nothing else differs. The others also run beside a
 * refusal about something else.
 *
 * @module
 */
import { type Change, type Changes, tryKey } from "../model/change.ts";
import type { Memory } from "../model/observation.ts";
import { quiet } from "../playbook/effect_traits.ts";
import { unfit } from "../rules/node_fit.ts";
import { triedEnough } from "../rules/retry_backoff.ts";
import { change, type Finding, hostNode, type Input, refusal } from "./input.ts";
import type { Refusal } from "../model/refusal.ts";

/** A task that has used its tries up is tried once more after this time. */
const RETRY_MS = 86_400_000;

const checkFailed = (task: string, node: string, error: string): Refusal => ({
  rule: "playbook",
  evidence: `the check of the task ${task} failed on ${node}: ${error}`,
  unblock: "correct its command; it must end within 3 s",
  reason: { kind: "stepUnknown", step: task },
});

/** `isSettled`: nothing else differs from the config. The leader comes last (S11). */
export function findTasks(i: Input, isSettled: boolean): readonly Finding[] {
  const { seen, memory, wallMs, target: { policy, desired } } = i;
  if (policy.paused) return [];
  const healthy = seen.members.filter((m) => m.health === "healthy");
  const members = healthy.toSorted((a, b) => Number(a.leader) - Number(b.leader));
  return (i.tasks ?? []).flatMap((task) =>
    members.flatMap((member): readonly Finding[] => {
      const node = hostNode(i, member.node), host = seen.nodes[member.node ?? ""];
      if (node === undefined || host === undefined || unfit(node, host) !== undefined) return [];
      const unsure = { case: "task", task: task.name, member, node, why: "", disturbs: false } as const;
      // A clock that was set back must not suspend the task for longer than its interval.
      if (Math.abs(wallMs - (memory.done?.[tryKey(unsure)] ?? -Infinity)) < task.everyMs) return [];
      const error = host.taskErrors?.[task.name];
      if (error !== undefined) return [refusal(checkFailed(task.name, node.name, error))];
      const why = task.due({ seen, member, node, host, output: host.tasks?.[task.name], nowMs: wallMs });
      if (typeof why !== "string") return why ? [refusal(why)] : [];
      const steps = task.steps({ member, node, why }, { seen, desired, backup: false, joinTimeoutMs: 0 });
      const disturbs = steps.some(({ effect }) => !quiet(effect));
      if (disturbs && !(isSettled && healthy.length === seen.members.length)) return [];
      // A failure on one member stops the task for those after it, and is not repeated without end.
      const isRecent = Math.abs(wallMs - (memory.attempts[tryKey(unsure)]?.lastMs ?? 0)) < RETRY_MS;
      const tried = triedEnough(
        memory,
        tryKey(unsure),
        disturbs && isRecent ? policy.repairTries : Infinity,
        wallMs,
      );
      return [tried === undefined ? change({ ...unsure, why, disturbs }) : refusal(tried)];
    }).slice(0, 1)
  );
}

/** Plugins have rules for restarts, and need none for tasks: a task that disturbs a member is judged as a restart. */
export const asRestart = ({ member, node, disturbs }: Changes["task"]): Change | undefined =>
  disturbs ? { case: "repairConfig", member, node, settings: {}, latchOnly: false } : undefined;

/** Records that a change is complete, if it is a task. */
export function afterTask(memory: Memory, done: Change, wallMs: number): Memory {
  if (done.case !== "task") return memory;
  const { [tryKey(done)]: _, ...attempts } = memory.attempts;
  return { ...memory, attempts, done: { ...memory.done, [tryKey(done)]: wallMs } };
}

/**
 * Finds the tasks that are due. A task that disturbs a member waits until nothing else differs. The others also run beside a
 * refusal about something else.
 *
 * @module
 */
import type { Change, Changes } from "../model/change.ts";
import { completionsOf, tryKey } from "../model/change_key.ts";
import type { Memory } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Request } from "../model/request.ts";
import { quiet } from "../playbook/dsl/effect_traits.ts";
import { alarms } from "../rules/reports/refused_writes_and_alarms.ts";
import { unfit } from "../rules/node_fit.ts";
import { triedEnough } from "../rules/retry_backoff.ts";
import { change, type Finding, hostNode, type Input, refusal } from "./input.ts";

const checkFailed = (task: string, node: string, error: string): Refusal => ({
  rule: "playbook",
  evidence: `the check of the task ${task} failed on ${node}: ${error}`,
  unblock: "correct the task's `check` command, which must finish within 3 s",
  reason: { kind: "stepUnknown", step: task },
});

/** An operator who repairs something does not expect a rolling reboot. */
export const tasksBeside = (request: Request | undefined, { tasks }: Pick<Input, "tasks">): Input["tasks"] =>
  request?.do === "rebuild" || request?.do === "failback" ? [] : tasks;

/** `isSettled`: nothing else differs from the config. The leader comes last (S11). */
export function findTasks(i: Input, isSettled: boolean): readonly Finding[] {
  const { seen, memory, wallMs, target: { policy, desired } } = i;
  const raised = i.tasks?.length ? alarms(seen).map(({ reason }) => reason) : [];
  const healthy = seen.members.filter((m) => m.health === "healthy");
  const members = healthy.toSorted((a, b) => Number(a.leader) - Number(b.leader));
  const completedMs = (task: string): number => Math.max(...completionsOf(memory, task));
  const times = { nowMs: wallMs, completedMs, isPlanned: (task: string) => completedMs(task) === wallMs };
  return (i.tasks ?? []).flatMap((task) => {
    const { name, cures, requestedMs } = task;
    const isRequested = requestedMs !== undefined;
    const isOnlyAlarm = raised.length === 1 && raised[0]?.kind === "refusesWrites" &&
      raised[0].alarm === cures;
    if ((policy.paused && !isRequested) || (cures !== undefined && !isOnlyAlarm)) return [];
    const isUrgent = isOnlyAlarm || (isRequested && raised.every((one) => one?.kind === "refusesWrites"));
    const mayDisturb = healthy.length === seen.members.length &&
      (isUrgent || (isSettled && raised.length === 0));
    return members.flatMap((member): readonly Finding[] => {
      const node = hostNode(i, member.node), host = seen.nodes[member.node ?? ""];
      if (node === undefined || host === undefined) return [];
      const not = unfit(node, host);
      if (not !== undefined) return isRequested ? [refusal(not)] : [];
      const unsure = { case: "task", task: name, member, node, why: "", disturbs: false } as const;
      const lastMs = task.once ? completedMs(name) : memory.done?.[tryKey(unsure)] ?? -Infinity;
      // A clock that was set back must not suspend the task for longer than its interval.
      const isDone = isRequested
        ? requestedMs <= lastMs && lastMs <= wallMs
        : Math.abs(wallMs - lastMs) < task.everyMs;
      if (isDone) return [];
      const error = host.taskErrors?.[name];
      if (error !== undefined) return [refusal(checkFailed(name, node.name, error))];
      const why = task.due({ seen, member, node, host, output: host.tasks?.[name], ...times });
      if (typeof why !== "string") return why ? [refusal(why)] : [];
      const steps = task.steps({ member, node, why }, { seen, desired, backup: false, joinTimeoutMs: 0 });
      const disturbs = steps.some(({ effect }) => !quiet(effect));
      if (disturbs && !mayDisturb) return isRequested ? [refusal(notNow(name, seen.service))] : [];
      // A failure on one member stops the task for those after it.
      const limit = disturbs ? policy.repairTries : Infinity;
      const tried = isRequested ? undefined : triedEnough(memory, tryKey(unsure), limit, wallMs);
      return [
        tried === undefined ? change({ ...unsure, why, disturbs, ...cures && { cures } }) : refusal(tried),
      ];
    }).slice(0, 1);
  });
}

const notNow = (task: string, service: string): Refusal => ({
  rule: "S7",
  evidence: `the task ${task} interrupts each member in turn, and not all members are healthy`,
  unblock:
    `repair the members that \`quorate status ${service}\` names, or wait until their maintenance has ended`,
  reason: { kind: "stepForbids", step: task },
});

/** Plugins have rules for restarts, and need none for tasks: a task that disturbs a member is judged as a restart. */
export const asRestart = ({ member, node, disturbs }: Changes["task"]): Change | undefined =>
  disturbs ? { case: "repairConfig", member, node, settings: {}, latchOnly: false } : undefined;

/** Records that a change is complete, if it is a task. */
export function afterTask(memory: Memory, done: Change, wallMs: number): Memory {
  if (done.case !== "task") return memory;
  const { [tryKey(done)]: _, ...attempts } = memory.attempts;
  return { ...memory, attempts, done: { ...memory.done, [tryKey(done)]: wallMs } };
}

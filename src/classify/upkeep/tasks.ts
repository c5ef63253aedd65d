/**
 * Finds the tasks that are due. A task that interrupts a member waits until everything else matches the config. Other
 * tasks run even while an unrelated change is refused.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import { completionsOf, tryKey } from "../../model/runs/change_key.ts";
import type { Member, Memory } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Request } from "../../model/runs/request.ts";
import { quiet } from "../../playbook/dsl/effect_traits.ts";
import type { ServiceTask } from "../../playbook/dsl/task.ts";
import { alarms } from "../../rules/reports/refused_writes_and_alarms.ts";
import { retryBackoff } from "../../rules/steps/retry_backoff.ts";
import { dueUnless, type Finding, hostNode, type Input, refused } from "../input.ts";
import { nodeObjection } from "../objections.ts";
import { CERTIFICATES, filesOf } from "../../playbook/certificates.ts";
import { driftOf } from "./settings_drift.ts";

const checkFailed = (task: string, node: string, error: string): Refusal => ({
  rule: "playbook",
  evidence: `the check of the task ${task} failed on ${node}: ${error}`,
  unblock: advise({ correct: "the task's `check` command", which: "must finish within 3 s" }),
  reason: { kind: "stepUnknown", step: task },
});

/**
 * The tasks that may run during an operator's request. An operator who repairs something does not expect a rolling
 * reboot.
 */
export const tasksBeside = (request: Request | undefined, { tasks }: Pick<Input, "tasks">): Input["tasks"] =>
  request?.do === "rebuild" || request?.do === "failback" ? [] : tasks;

/** Finds the due tasks, with the leader last (S11). `isSettled` is true if nothing else differs from the config. */
export function findTasks(input: Input, isSettled: boolean): readonly Finding[] {
  const members = input.seen.members.filter(({ health }) => health === "healthy")
    .sort((one, other) => Number(one.leader) - Number(other.leader));
  // Take only the first member on which each task is due, so that a failure there stops the task for the remaining
  // members.
  return (input.tasks ?? []).filter((task) => isEnabled(input, task))
    .flatMap((task) => members.flatMap((member) => taskOn(input, task, member, isSettled) ?? []).slice(0, 1));
}

function isEnabled(input: Input, task: ServiceTask): boolean {
  if (input.target.policy.paused && task.requestedMs === undefined) return false;
  return task.cures === undefined || curesOnlyAlarm(input, task);
}

function curesOnlyAlarm({ seen }: Input, { cures }: ServiceTask): boolean {
  const [alarm, ...others] = alarms(seen);
  return others.length === 0 && alarm?.reason?.kind === "refusesWrites" && alarm.reason.alarm === cures;
}

/**
 * The finding for one task on one member. A scheduled task that cannot run now is skipped. A requested task is refused,
 * so that the operator learns why.
 */
function taskOn(input: Input, task: ServiceTask, member: Member, isSettled: boolean): Finding | undefined {
  const { seen, memory, wallMs, target: { policy, desired } } = input;
  const { name, cures } = task;
  const isRequested = task.requestedMs !== undefined;
  const node = hostNode(input, member.node);
  const host = node && seen.nodes[node.name];
  if (node === undefined || host === undefined) return undefined;
  const objection = nodeObjection(node, host);
  if (objection !== undefined) return isRequested ? refused(objection) : undefined;

  const change = { case: "task", task: name, member, node, why: "", disturbs: false } as const;
  const completedMs = (taskName: string): number => Math.max(...completionsOf(memory, taskName));
  const lastMs = task.once ? completedMs(name) : memory.done?.[tryKey(change)] ?? -Infinity;
  if (isDone(task, lastMs, wallMs)) return undefined;
  if (name === CERTIFICATES && lacksTlsSettings(input, member)) return undefined;
  const error = host.taskErrors?.[name];
  if (error !== undefined) return refused(checkFailed(name, node.name, error));

  const isPlanned = (taskName: string): boolean => completedMs(taskName) === wallMs;
  const why = task.due({
    seen,
    member,
    node,
    host,
    output: host.tasks?.[name],
    nowMs: wallMs,
    completedMs,
    isPlanned,
  });
  if (typeof why !== "string") return why ? refused(why) : undefined;

  const steps = task.steps({ member, node, why }, { seen, desired, backup: false, joinTimeoutMs: 0 });
  const disturbs = steps.some(({ effect }) => !quiet(effect));
  if (disturbs && !mayDisturb(input, task, isSettled)) {
    return isRequested ? refused(notNow(name, seen.service)) : undefined;
  }
  const limit = disturbs ? policy.repairTries : Infinity;
  const refusal = isRequested ? undefined : retryBackoff(memory, tryKey(change), limit, wallMs);
  return dueUnless(refusal, { ...change, why, disturbs, ...cures && { cures } });
}

/** A restart would load no file that the member's settings do not name yet. The change of those settings loads them. */
function lacksTlsSettings(input: Input, member: Member): boolean {
  return driftOf(input, member).some(({ node, settings }) => {
    const { certificates } = { ...input.judge, ...input.judge.placeOn?.(node) };
    const present = input.seen.nodes[node.name]?.settings ?? {};
    return Object.entries(settings).some(([key, path]) =>
      present[key] !== path && certificates !== undefined && filesOf(certificates).includes(path)
    );
  });
}

function isDone({ requestedMs, everyMs }: ServiceTask, lastMs: number, wallMs: number): boolean {
  if (requestedMs !== undefined) return requestedMs <= lastMs && lastMs <= wallMs;
  // A clock that was set back must not suspend the task for longer than its interval.
  return Math.abs(wallMs - lastMs) < everyMs;
}

/** Whether the task may interrupt a member now. That removes a vote for a while, so all members must be healthy. */
function mayDisturb(input: Input, task: ServiceTask, isSettled: boolean): boolean {
  if (input.seen.members.some(({ health }) => health !== "healthy")) return false;
  if (curesOnlyAlarm(input, task)) return true;
  const raised = alarms(input.seen);
  if (task.requestedMs !== undefined) return raised.every(({ reason }) => reason?.kind === "refusesWrites");
  return isSettled && raised.length === 0;
}

const notNow = (task: string, service: string): Refusal => ({
  rule: "S7",
  evidence: `the task ${task} interrupts each member in turn, and not all members are healthy`,
  unblock: advise(
    { repair: `the members that \`quorate status ${service}\` names` },
    "or",
    { wait: "until their maintenance has ended" },
  ),
  reason: { kind: "stepForbids", step: task },
});

/** Records that a change is complete, if it is a task. */
export function afterTask(memory: Memory, done: Change, wallMs: number): Memory {
  if (done.case !== "task") return memory;
  const { [tryKey(done)]: _, ...attempts } = memory.attempts;
  return { ...memory, attempts, done: { ...memory.done, [tryKey(done)]: wallMs } };
}

/**
 * Adds an operator's tasks to a playbook.
 *
 * @module
 */
import { millis } from "../../model/text/duration.ts";
import type { Cases } from "./playbook.ts";
import type { Task } from "./task.ts";

const FIELDS: Readonly<Record<keyof Task<never>, true>> = {
  name: true,
  every: true,
  check: true,
  due: true,
  steps: true,
  once: true,
  cures: true,
  requestedMs: true,
};

/**
 * A playbook with more tasks. Throws TypeError for a task whose name or interval is wrong.
 *
 * A task runs on one healthy member at a time, the leader last. Quorate reports a `check` that prints an error, or exits
 * with a code above 1.
 *
 * A task that interrupts a member declares that with the effect `restarts`, `pauses` or `reboots`. It needs at least
 * three voters, all healthy, and no other pending change. Quorate transfers leadership first if it can, and waits for
 * the member afterwards.
 *
 * A task that only writes files, or has the effect `nothing`, also runs while another change is refused. It is retried
 * indefinitely, with pauses of up to 10 minutes.
 */
export function withTasks<const C extends Cases<never>>(
  base: C,
  ...more: readonly Task<C extends Cases<infer O> ? O : never>[]
): C {
  const tasks = [...base.tasks ?? [], ...more];
  for (const [index, task] of tasks.entries()) {
    const flaw = flawOfTask(task, tasks.slice(0, index));
    if (flaw !== undefined) throw new TypeError(`Cannot add the task ${task.name}: ${flaw}`);
  }
  return Object.freeze({ ...base, tasks });
}

const BUILT_IN_TASKS = ["backup", "compact", "defrag", "defrag-full", "disarm"];

function flawOfTask(task: Task<never>, earlier: readonly Task<never>[]): string | undefined {
  const { name, every, steps } = task;
  const unknown = Object.keys(task).find((key) => !Object.hasOwn(FIELDS, key));
  if (unknown !== undefined) {
    return `it has the unknown field ${unknown}; the fields of a task are ${Object.keys(FIELDS).join(", ")}`;
  }
  if (typeof name !== "string" || !/^[a-z][a-z0-9-]*$/.test(name)) {
    return "its name must consist of lower-case letters, digits and hyphens";
  }
  if (earlier.some((other) => other.name === name)) return "another task has the same name";
  if (BUILT_IN_TASKS.includes(name)) return "a built-in task has that name";
  if (!millis(every)) return 'it needs `every`, a duration such as "6h" or "7d"';
  return typeof steps === "function" ? undefined : "it needs `steps`, a function";
}

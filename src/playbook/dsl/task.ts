/**
 * Tasks: recurring work that is not a difference in membership. A task says when it is due and gives its steps. Locks, plan,
 * journal, safety rules and the simulator treat it like any other change, one member at a time and the leader last.
 *
 * @module
 */
import type { Changes, Due } from "../../model/runs/change.ts";
import { millis } from "../../model/text/duration.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Command } from "./command.ts";
import type { CaseContext, StepContext } from "./case_context.ts";
import { renderCommand } from "./render.ts";
import type { Step } from "./step.ts";

/** What a task knows of one healthy member when it decides whether it is due there. */
export interface TaskFacts<O> {
  readonly service: string;
  readonly options: O;
  readonly seen: Observation;
  readonly member: Member;
  readonly node: HostNode;
  readonly host: NodeFacts;
  /** The output of the task's `check` on this node; undefined if that failed, and in the simulator. */
  readonly output: string | undefined;
  /** The wall clock, in milliseconds since 1970. */
  readonly nowMs: number;
  /** When a task of this service was last completed on any member; -Infinity if never. */
  completedMs(task: string): number;
  /** `plan` has listed this task already, so the facts do not show its result yet. */
  isPlanned(task: string): boolean;
}

/** When a task may run, and how it is reported. */
interface TaskTraits {
  /** It runs on one member for the whole service, and on a follower if there is one. */
  readonly once?: true;
  /** It runs only while this is the service's only alarm, such as `NOSPACE`. No other task disturbs a member then. */
  readonly cures?: string;
  /** An operator asked for it at this time: it runs on each member that has not completed it since, whatever `every` is. */
  readonly requestedMs?: number | undefined;
}

export interface Task<O> extends TaskTraits {
  /** Lower-case letters, digits and hyphens. */
  readonly name: string;
  /** It runs at most once in this time on each member, such as `7d`. The manager's state directory has the times. */
  readonly every: string;
  /** A command that only reads, and ends within 3 s. It runs on each node in every check; `$pid` is the service's process. */
  check?(on: Pick<TaskFacts<O>, "service" | "options" | "node">): Command;
  /** Why it is due on this member; undefined if it is not. If omitted, it is due whenever `every` has passed. */
  due?(facts: TaskFacts<O>): string | Refusal | undefined;
  steps(facts: Changes["task"] & CaseContext<O>): readonly Step[];
}

type History = Pick<TaskFacts<never>, "completedMs" | "isPlanned">;
const NO_HISTORY: History = { completedMs: () => -Infinity, isPlanned: () => false };

/** A task of one service, as the engine sees it. */
export interface ServiceTask extends TaskTraits {
  readonly name: string;
  readonly everyMs: number;
  readonly check?: ((node: HostNode) => string | undefined) | undefined;
  due(
    facts: Omit<TaskFacts<never>, "service" | "options" | keyof History> & Partial<History>,
  ): string | Refusal | undefined;
  /** The task's own steps. */
  steps(due: Due, context: StepContext): readonly Step[];
}

/** What the commands of a backup know. They run on `node`, and may use the empty directory `dir`. */
export interface BackupFacts<O>
  extends Pick<TaskFacts<O>, "service" | "options" | "seen" | "member" | "node"> {
  readonly dir: string;
  /** The snapshot, in `dir`. */
  readonly file: string;
}

/** How a plugin takes a backup, and proves that it can be restored. Neither command may affect the running member. */
export interface BackupCommands<O> {
  /** The titles of the steps for `take` and `verify`. Default: general titles, which do not claim that anything is checked. */
  readonly titles?: { readonly take: string; readonly verify: string; readonly contents?: string };
  /** `verify` is not run, and no backup counts as verified. */
  readonly cannotVerify?: true;
  /** The file or directory on the node whose size a snapshot has at most. */
  data(facts: BackupFacts<O>): string;
  /**
   * Writes `file` after a linearizable read, and notes in `dir` what `verify` has to find. It may write one line to `dir/contents`:
   * the number of keys, and optionally a word that changes only when the cluster is rebuilt.
   */
  take(facts: BackupFacts<O>): Command;
  /** Starts the service on a copy of `file` with `quorate_scratch_start`, and fails if the data differs. */
  verify(facts: BackupFacts<O>): Command;
  /**
   * The same for a drill, where `dir` has only `file`, which any member may have taken. The data must reach `revision`, the decimal
   * revision of `readSnapshot`. The last line of the output goes into the report. If omitted, a drill only checks the file.
   */
  readBack?(facts: BackupFacts<O>, revision: string): Command;
}

export const bindTask = <O>(
  task: Task<O>,
  bound: { readonly service: string; readonly options: O },
): ServiceTask => ({
  ...task,
  everyMs: millis(task.every) ?? NaN,
  check: task.check && ((node) => {
    const command = task.check?.({ ...bound, node });
    if (typeof command !== "object" || !("sh" in command)) {
      throw new TypeError("`check` must return a command: sh`…`");
    }
    return renderCommand(command, () => "''");
  }),
  due(facts) {
    const why = task.due === undefined
      ? `it runs every ${task.every}`
      : task.due({ ...NO_HISTORY, ...facts, ...bound });
    if (!why) return undefined;
    const isRefusal = typeof why === "object" && "evidence" in why;
    if (typeof why === "string" || isRefusal) return why;
    throw new TypeError("`due` must synchronously return the reason as a string, or undefined");
  },
  steps: (due, context) => task.steps({ ...due, ...context, ...bound, task: task.name, disturbs: false }),
});

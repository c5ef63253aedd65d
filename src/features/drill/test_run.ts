/**
 * What the tests of a drill share: their context, their results, and the way in which they run steps on a node.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { cleanUp, type Stopped } from "../backup/take.ts";
import type { View } from "../../engine/view/view.ts";
import { nodeLocksOnly } from "../../engine/locks/lease.ts";
import type { Locks } from "../../engine/locks/node_locks.ts";
import { runChange } from "../../engine/steps/change.ts";
import type { BackupRun } from "../backup/records.ts";
import type { DrillCheck, DrillPart } from "../../model/policy/drill.ts";
import type { Happening } from "../../model/runs/event.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Step } from "../../playbook/dsl/step.ts";

export interface DrillRun {
  readonly run: BackupRun;
  readonly view: View;
  readonly stop: AbortSignal;
  emit(happening: Happening): void;
}

export type TestResult = Pick<DrillCheck, "result" | "evidence" | "unblock" | "isPostponed">;

export const passed = (evidence: string): TestResult => ({ result: "passed", evidence });
export const DRILL_AGAIN: AdviceText = advise({ again: "the drill" });

export const failed = (evidence: string, unblock: AdviceText): TestResult => ({
  result: "failed",
  evidence,
  unblock,
});
export const unproven = (evidence: string, unblock: AdviceText): TestResult => ({
  result: "unproven",
  evidence,
  unblock,
});
export const postponed = (evidence: string, unblock: AdviceText): TestResult => ({
  ...unproven(evidence, unblock),
  isPostponed: true,
});

export async function timed(
  { run: { outside: { clock } } }: Pick<DrillRun, "run">,
  part: DrillPart,
  subject: string,
  test: () => Promise<TestResult>,
): Promise<DrillCheck> {
  const began = clock.now();
  const finding = await test();
  return { part, subject, ...finding, ms: Math.round(clock.now() - began) };
}

/** Removes a command's output from an error. The output may contain a token, and drill reports are shared. */
export const withoutOutput = (error: string): string =>
  error.replace(/( exited with code \d+| did not end within \S+ s| could not be started): .*/s, "$1");

/** Repeats `attempt` while it returns undefined, for at most `policy.deadline`. */
export async function whenFree<T>(
  { run: { outside: { clock }, target }, stop }: DrillRun,
  attempt: () => T | undefined | Promise<T | undefined>,
): Promise<T | undefined> {
  for (const until = clock.now() + target.policy.deadlineMs;; await clock.sleep(1_000, stop)) {
    const result = await attempt();
    if (result !== undefined || stop.aborted || clock.now() > until) return result;
  }
}

/** How the steps ended. On success, it includes their events. */
type StepsEnd = Stopped | { readonly kind: "done"; readonly events: readonly Happening[] };

/**
 * Runs steps under the lock of their node, and releases `locks`. `stillApplies` gets an observation that was made while
 * the lock was held. Throws TypeError for a step with an effect.
 */
export async function runHarmless(
  drill: DrillRun,
  locks: Locks,
  node: string,
  subject: string,
  steps: readonly Step[],
  stillApplies?: (seen: Observation) => boolean,
): Promise<StepsEnd> {
  if (steps.some(({ effect }) => effect.does !== "nothing")) {
    throw new TypeError(`Cannot run "${subject}": the steps of a drill must have the effect nothing`);
  }
  const events: Happening[] = [];
  const emit = (happening: Happening): void => {
    events.push(happening);
    drill.emit(happening);
  };
  try {
    const lock = await whenFree(drill, async () => {
      const reply = await locks.on(node);
      return reply.kind === "busy" ? undefined : reply;
    });
    if (lock === undefined) return { kind: "interrupted", why: `another run holds the lock on ${node}` };
    if (lock.kind === "refused") return lock;
    // The guards must not rely on facts from before the lock.
    drill.view.invalidate();
    if (stillApplies !== undefined && !stillApplies(await drill.view.observe())) return { kind: "outdated" };
    const execution = { ...drill, locks, lease: nodeLocksOnly(), emit, deadlineAt: Infinity };
    const end = await runChange(execution, { case: "task", subject }, steps);
    if (end.kind === "done") return { kind: "done", events };
    if (lock.session.held) await cleanUp(execution, steps);
    return end;
  } finally {
    await locks.close();
  }
}

/**
 * Converts the result of the steps to a test result. A failed step or a refused preflight (S12) fails the test.
 * Anything else leaves it unproven.
 */
export function findingOf(end: Stopped): TestResult {
  switch (end.kind) {
    case "failed": {
      const { output, what, on } = end.failure;
      const evidence = `${output?.split("\n").at(-1) ?? what} (on ${on})`;
      return failed(
        evidence,
        advise({ note: "`quorate journal` shows the command that failed, and its output" }),
      );
    }
    case "refused":
      return (end.refusal.rule === "S12" ? failed : unproven)(end.refusal.evidence, end.refusal.unblock);
    case "yielded":
      return unproven(`another run holds the lock (${end.holder})`, DRILL_AGAIN);
    case "interrupted":
      return unproven(end.why, DRILL_AGAIN);
    case "outdated":
      return unproven("the members have changed", DRILL_AGAIN);
  }
}

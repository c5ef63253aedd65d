/**
 * Runs the steps of one change, and reports its start and its end.
 *
 * @module
 */
import { type NamedChange, nameIn } from "../../model/runs/change.ts";
import { type Step, titleOf } from "../../playbook/dsl/step.ts";
import { type ChangeEnd, runSteps } from "./runner.ts";
import type { Execution } from "./step_context.ts";

/** How events name a change. `cures` is the alarm that the change clears. */
interface Named extends NamedChange {
  readonly cures?: string;
}

/** Reports the start of a change, and returns a function that reports its completion. */
export function reportStart(
  { run: { outside: { clock } }, emit }: Pick<Execution, "run" | "emit">,
  change: Named,
  steps: readonly Step[],
): () => void {
  const startedAt = clock.now();
  emit({
    event: "changeStarted",
    ...change,
    steps: steps.map((step) => ({ id: step.id, title: titleOf(step) })),
  });
  return () => emit({ event: "changeDone", ...nameIn(change), ms: clock.now() - startedAt });
}

export async function runChange(
  execution: Execution,
  change: Named,
  steps: readonly Step[],
): Promise<ChangeEnd> {
  const reportDone = reportStart(execution, change, steps);
  const end = await runSteps(execution, steps);
  if (end.kind === "done") reportDone();
  return end;
}

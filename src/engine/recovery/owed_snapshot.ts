/**
 * S18: after a recovery, each join postpones its snapshot to the next join. If the last join is refused, the run takes
 * the postponed snapshot at its end.
 *
 * @module
 */
import type { RunState } from "../run_state.ts";
import { runChange } from "../steps/change.ts";

/** Takes the postponed snapshot, if there is one. Its step reports any failure, which does not change the run's outcome. */
export async function takeOwedSnapshot(state: RunState): Promise<void> {
  const { owedSnapshot, view, end } = state;
  if (owedSnapshot.length === 0 || state.changed === 0 || end.isDue()) return;
  view.invalidate();
  const seen = await view.see("all");
  if (seen.state !== "held" || seen.conflicts.length > 0) return;
  if (await state.locks.majority(state.run.target, seen) !== undefined) return;
  await runChange(state.execution, { case: "task", subject: "snapshot of the new cluster" }, owedSnapshot);
}

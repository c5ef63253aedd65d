/**
 * S18: the snapshot for the replacement of a dead member is taken while `policy.replaceAfter` runs, and reused by the replacement.
 * The evidence is the snapshot file itself, which gets its name only after it has been verified.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import type { Memory } from "../model/observation.ts";
import type { Step } from "../playbook/dsl/step.ts";
import { isReusable, snapshotStepsIn } from "../rules/s18_snapshot.ts";
import type { ServiceRun } from "./outside.ts";
import type { Scene } from "./steps/step_context.ts";

/** The steps that an existing snapshot makes unnecessary, if there are any. */
export async function reusedSnapshot(
  { outside: { store, clock } }: ServiceRun,
  change: Change,
  steps: readonly Step[],
  memory: Memory,
): Promise<Scene["skipped"]> {
  const snapshot = snapshotStepsIn(steps), download = snapshot[1]?.action;
  if (memory.down === undefined || download?.do !== "fetch") return undefined;
  const takenMs = await store.newestSnapshot?.(download.kind);
  if (takenMs === undefined || !isReusable(takenMs, change, memory, clock.wall())) return undefined;
  const seconds = Math.round((clock.wall() - takenMs) / 1000);
  return { steps: snapshot, why: `a snapshot was verified ${seconds} s ago, while the member was down` };
}

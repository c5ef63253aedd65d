/**
 * S18: skips the snapshot of a change if a recent one serves the same purpose. The evidence is the snapshot file itself,
 * which gets its final name only after it has been verified.
 *
 * @module
 */
import type { Case, Change } from "../../model/runs/change.ts";
import { tryKey } from "../../model/runs/change_key.ts";
import { type Observation, voters } from "../../model/facts/observation.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { isRecent, isReusable, snapshotStepsIn, standardSnapshotIn } from "../../rules/data/s18_snapshot.ts";
import type { RunState } from "../run_state.ts";

export interface Reuse {
  readonly steps: readonly Step[];
  readonly why: string;
}

const verifiedText = (ageMs: number): string => `a snapshot was verified ${Math.round(ageMs / 1000)} s ago`;

/** The steps that a replacement can skip, because a snapshot was taken during the wait for `policy.replaceAfter`. */
export async function snapshotOfDowntime(
  { run: { outside: { store, clock } }, stored: { now: memory } }: RunState,
  change: Change,
  steps: readonly Step[],
): Promise<Reuse | undefined> {
  const snapshot = snapshotStepsIn(steps);
  const download = snapshot[1]?.action;
  if (memory.down === undefined || download?.do !== "fetch") return undefined;
  const takenMs = await store.newestSnapshot?.(download.kind);
  if (takenMs === undefined || !isReusable(takenMs, change, memory, clock.wall())) return undefined;
  return { steps: snapshot, why: `${verifiedText(clock.wall() - takenMs)}, while the member was down` };
}

/** If such a change is due again with the same voters, it has not succeeded. A member may be repaired twice under one id. */
const DONE_ONCE: readonly Case[] = ["add", "remove", "replace", "upgrade", "downgrade"];

/** Records a try of the change. Returns the steps that it can skip, because an earlier try has taken a recent snapshot. */
export async function snapshotOfEarlierTry(
  { run: { outside: { store, clock } }, stored, emit }: Pick<RunState, "run" | "stored" | "emit">,
  change: Change,
  seen: Observation,
  steps: readonly Step[],
): Promise<Reuse | undefined> {
  const snapshot = standardSnapshotIn(steps);
  const download = snapshot[1]?.action;
  if (download?.do !== "fetch") return undefined;
  // The health counts, because a voter that has failed since has writes that the snapshot lacks.
  const members = voters(seen).map(({ id, health }) => `${id}:${health}`).sort();
  const key = [tryKey(change), seen.clusterId, ...members].join(" ");
  const takenMs = await store.newestSnapshot?.(download.kind) ?? 0;
  const { snapshotsOf: earlier, committed, down } = stored.now;
  // After a rollback, an older snapshot may have the writes that the cluster has lost (S32).
  if (earlier?.change !== key || !DONE_ONCE.includes(change.case) || committed?.rollback !== undefined) {
    await stored.write({ ...stored.now, snapshotsOf: { change: key, afterMs: takenMs } });
    return undefined;
  }
  await store.thinSnapshots?.(
    download.kind,
    earlier.afterMs,
    (path) => emit({ event: "deleting", path, reason: "expired" }),
  );
  if (takenMs <= earlier.afterMs || !isRecent(takenMs, clock.wall())) return undefined;
  // A voter may have returned since the earlier try, and failed again.
  if (voters(seen).some(({ node = "" }) => (down?.[node]?.sinceMs ?? 0) > takenMs)) return undefined;
  return { steps: snapshot, why: `${verifiedText(clock.wall() - takenMs)}, in an earlier try` };
}

/**
 * Decides whether a state directory gets the default backups.
 *
 * A backup that nobody has asked for must do no harm. It starts no test instance, which could take the member's memory,
 * and its data does not leave the management node. Both disks keep a reserve, because a full disk blocks repairs. It
 * deletes only earlier default backups of the same history. A state directory that no earlier run has used may be
 * thrown away with the data in it, so it gets a backup only from the run that writes the cluster's first latches.
 *
 * @module
 */
import type { Observation } from "../../model/facts/observation.ts";
import type { Work } from "../job.ts";
import { type BackupRun, type Backups, readRecord, writeRecord } from "./records.ts";

/**
 * Whether the state directory may be deleted after this run, as in CI. It counts as lasting once an earlier run has used
 * it, or a run has adopted or created the cluster with it.
 */
export const mayBeTemporary = (backups: Backups): boolean =>
  backups.isFirstRun === true && readRecord(backups).backup.sinceMs === undefined;

const isLatched = ({ nodes }: Observation): boolean =>
  Object.values(nodes).some(({ latch }) => typeof latch === "object");

/** Wraps `work`, so that the first backup becomes due if the run writes the cluster's first latches. */
export const notingAdoption = (work: Work): Work => async (run: BackupRun, emit) => {
  const { backups, outside } = run;
  if (!backups?.isDefault || !backups.isFirstRun) return await work(run, emit);
  const latched: boolean[] = [];
  const onObserved = (seen: Observation): void => {
    latched.push(isLatched(seen));
    outside.onObserved?.(seen);
  };
  const code = await work({ ...run, outside: { ...outside, onObserved } }, emit);
  if (latched[0] === false && latched.at(-1) === true) {
    // If this fails, the next run takes the backup.
    await writeRecord(backups, { ...readRecord(backups), backup: { sinceMs: outside.clock.wall() } })
      .catch(() => {});
  }
  return code;
};

/**
 * Explains why `restore` has no default snapshot, and names the choices.
 *
 * @module
 */
import { isEmptied, lostBy, revisionOf } from "./rebuilt_cluster.ts";
import type { RestorePoint } from "./restore_points.ts";
import { isFuture } from "./retention.ts";
import type { Descent } from "../../model/history/descent.ts";
import { duration } from "../../model/text/duration.ts";
import type { Rollback } from "../../model/history/position.ts";

/**
 * Why an operator has to choose the snapshot; undefined if the newest one continues the history of all others.
 * `unlisted` has the copy targets that could not be listed. `meantCopy` is set if the cluster to restore is a copy.
 */
export function doubtAboutNewest(
  points: readonly RestorePoint[],
  unlisted: readonly string[],
  nowMs: number,
  rollback?: Rollback,
  meantCopy?: string,
): string | undefined {
  const future = points.filter((point) => isFuture(point.takenMs, nowMs));
  const [newest, ...older] = future.length === points.length
    ? points
    : points.filter((point) => !future.includes(point));
  const [beforeRebuild] = newest === undefined ? [] : lostBy(newest, older);
  const choice = ({ name, takenMs, revision, entries, clusterId }: RestorePoint): string => {
    const age = isFuture(takenMs, nowMs)
      ? `dated ${duration(takenMs - nowMs)} ahead`
      : `${duration(Math.max(0, nowMs - takenMs))} old`;
    const details = [age];
    if (revision !== undefined) details.push(`revision ${revision}`);
    if (entries !== undefined) details.push(`${entries} ${entries === 1 ? "key" : "keys"}`);
    if (clusterId !== undefined) details.push(`cluster ${clusterId}`);
    return `--snapshot ${name} (${details.join(", ")})`;
  };
  if (unlisted.length > 0) {
    const found = [newest, beforeRebuild].filter((point) => point !== undefined).map(choice).join(" or ");
    return `the newest snapshot is unknown, because ${
      unlisted.join(", ")
    } cannot be listed. Correct that, or add ${found || "--snapshot FILE"}`;
  }
  if (newest === undefined) return undefined;
  // A snapshot with a future date matters only if its revision is higher too. The date alone may come from a clock that
  // was wrong long ago.
  const later = future.find((point) => (revisionOf(point) ?? 0n) > (revisionOf(newest) ?? 0n));
  if (later !== undefined && !future.includes(newest)) {
    return "the newest snapshot is unknown, because one with later data has a future date. " +
      `Check this machine's clock, or add ${choice(later)} or ${choice(newest)}`;
  }
  if (rollback !== undefined && newest.takenMs > rollback.committedMs && older.length > 0) {
    const earlier = older.find(({ takenMs }) => takenMs <= rollback.committedMs);
    const advice = earlier === undefined
      ? "`quorate snapshots` lists the others"
      : `For the last snapshot that is known to be older, add ${choice(earlier)}`;
    return "the newest snapshot may have been taken after the cluster's data was rolled back. " +
      `${advice}. For the newest snapshot, add ${choice(newest)}`;
  }
  // A snapshot without a manifest is presumed to be of the cluster that was backed up last.
  const backups = [newest, ...older].filter(({ clusterId }) => clusterId !== undefined);
  const copyName = backups[0]?.copyName;
  if (copyName !== undefined && copyName !== meantCopy) {
    const original = backups.find((backup) => backup.copyName !== copyName);
    return `the newest backup is of the cluster copy ${copyName}, which may lack writes of its original. ` +
      (original === undefined ? "" : `For the original's data, add ${choice(original)}. `) +
      `For the copy's data, add ${choice(newest)}`;
  }
  const ofOther = ofParallelCluster([newest, ...older]);
  if (ofOther !== undefined) {
    return "two clusters with this name were backed up during the same time, so one may be a copy. " +
      `Add ${choice(newest)} or ${choice(ofOther)}`;
  }
  if (beforeRebuild === undefined) return undefined;
  const event = isEmptied(newest, beforeRebuild) ? "emptied or rebuilt" : "rebuilt";
  return `the newest snapshot may lack the data that you want, because the cluster was ${event} before it was taken. ` +
    `For the data from before that, add ${choice(beforeRebuild)}. For the newest snapshot, add ${
      choice(newest)
    }`;
}

/** Names a backup that is later than the one which the operator has chosen. `chosen` is undefined for a file from elsewhere. */
export function laterBackupText(
  chosen: RestorePoint | undefined,
  points: readonly RestorePoint[],
  descent: Descent,
): string | undefined {
  const ordered = descent.newestFirst(points.filter(({ copyName }) => copyName === chosen?.copyName));
  if (chosen === undefined) {
    return ordered[0] && `the stored snapshot ${ordered[0].name} may have later writes than this file`;
  }
  const later = ordered.find(({ clusterId = chosen.clusterId ?? "", takenMs }) =>
    descent.isNewer({ clusterId, takenMs }, chosen)
  );
  return later && `the snapshot ${later.name} is later than this one`;
}

/** The newest backup of another cluster that has served beside the newest backup's cluster. `points` has the newest first. */
function ofParallelCluster(points: readonly RestorePoint[]): RestorePoint | undefined {
  const backups = points.filter(({ clusterId }) => clusterId !== undefined);
  const isOwn = ({ clusterId }: RestorePoint): boolean => clusterId === backups[0]?.clusterId;
  return backups.slice(0, backups.findLastIndex(isOwn)).find((backup) => !isOwn(backup));
}

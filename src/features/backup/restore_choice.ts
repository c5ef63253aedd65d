/**
 * Explains why `restore` has no default snapshot, and names the choices.
 *
 * @module
 */
import { isEmptied, lostBy, revisionOf } from "./rebuilt_cluster.ts";
import type { RestorePoint } from "./restore_points.ts";
import { isFuture } from "./retention.ts";
import { duration } from "../../model/duration.ts";
import type { Rollback } from "../../model/position.ts";

/** Why an operator has to choose the snapshot; undefined if the newest one continues all others. `unlisted`: copy targets. */
export function doubtAboutNewest(
  points: readonly RestorePoint[],
  unlisted: readonly string[],
  nowMs: number,
  rollback?: Rollback,
): string | undefined {
  const future = points.filter((one) => isFuture(one.takenMs, nowMs));
  const [newest, ...older] = future.length === points.length
    ? points
    : points.filter((one) => !future.includes(one));
  const [other] = newest === undefined ? [] : lostBy(newest, older);
  const choice = ({ name, takenMs, revision, entries, clusterId }: RestorePoint): string =>
    `--snapshot ${name} (${
      [
        isFuture(takenMs, nowMs)
          ? `dated ${duration(takenMs - nowMs)} ahead`
          : `${duration(Math.max(0, nowMs - takenMs))} old`,
        ...revision === undefined ? [] : [`revision ${revision}`],
        ...entries === undefined ? [] : [`${entries} ${entries === 1 ? "key" : "keys"}`],
        ...clusterId === undefined ? [] : [`cluster ${clusterId}`],
      ].join(", ")
    })`;
  if (unlisted.length > 0) {
    const found = [newest, other].filter((one) => one !== undefined).map(choice).join(" or ");
    return `the newest snapshot is unknown, because ${
      unlisted.join(", ")
    } cannot be listed. Correct that, or add ${found || "--snapshot FILE"}`;
  }
  if (newest === undefined) return undefined;
  // A future date alone may come from a clock that was wrong long ago.
  const later = future.find((one) => (revisionOf(one) ?? 0n) > (revisionOf(newest) ?? 0n));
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
  if (other === undefined) return undefined;
  const what = isEmptied(newest, other) ? "emptied or rebuilt" : "rebuilt";
  return `the newest snapshot may lack the data that you want, because the cluster was ${what} before it was taken. ` +
    `For the data from before that, add ${choice(other)}. For the newest snapshot, add ${choice(newest)}`;
}

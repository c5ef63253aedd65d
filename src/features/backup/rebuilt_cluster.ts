/**
 * Decides whether a snapshot continues the data of an older one. The cluster id does not show that: etcd derives it from the peer
 * URLs and the token, and an adopted ZooKeeper ensemble has it from the config. So a cluster that is rebuilt often has its old id.
 *
 * @module
 */
import type { SnapshotSight } from "../../playbook/contract/snapshot.ts";
import type { Manifest } from "./manifest.ts";

/** What is known about the data in a snapshot. A snapshot that was taken as part of a change has no cluster id. */
export type Contents = Partial<
  Pick<
    Manifest,
    "clusterId" | "revision" | "called" | "logIndex" | "counts" | "landmarks" | "entries" | "recovered"
  >
>;

export function contentsOf(sight: SnapshotSight): Omit<Contents, "clusterId"> {
  const { revision, called, logIndex, details = {}, landmarks, recovered } = sight;
  const counts = Object.entries(details).filter(([, value]) => Number.isFinite(value));
  return {
    revision: revision?.toString(),
    ...called !== undefined && { called },
    ...logIndex !== undefined && { logIndex: logIndex.toString() },
    ...counts.length > 0 && { counts: Object.fromEntries(counts) },
    landmarks,
    recovered,
  };
}

export const revisionOf = ({ revision }: Contents): bigint | undefined =>
  /^\d+$/.test(revision ?? "") ? BigInt(revision ?? 0) : undefined;

const isOtherCluster = (later: Contents, earlier: Contents): boolean =>
  later.clusterId !== undefined && earlier.clusterId !== undefined && later.clusterId !== earlier.clusterId;

function contradicts(later: Contents, earlier: Contents): boolean {
  const [now, before] = [revisionOf(later), revisionOf(earlier)];
  if (isOtherCluster(later, earlier) || (now !== undefined && before !== undefined && now < before)) {
    return true;
  }
  return Object.entries(earlier.landmarks ?? {}).some(([key, old]) => {
    const own = later.landmarks?.[key];
    return own !== undefined && (own.at < old.at || (own.at === old.at && own.digest !== old.digest));
  });
}

/**
 * Whether the cluster has lost nine tenths of its keys. The revision cannot show that, because a deletion raises it
 * like any other write.
 */
export const isEmptied = ({ entries: now }: Contents, { entries: before }: Contents): boolean =>
  now !== undefined && before !== undefined && now * 10 < before;

interface History<T> {
  /** The older snapshots that `newest` continues, the newest first. */
  readonly continued: readonly T[];
  /**
   * True if some older snapshots have the same cluster id, but another history. The last entry of `continued` may be
   * the only proof of that.
   */
  readonly isRebuilt: boolean;
}

/**
 * Finds the older snapshots that `newest` continues. `older` is sorted newest first. The search stops at the first
 * contradiction, so it does not matter how far a rebuilt cluster has grown.
 */
export function historyOf<T extends Contents>(newest: Contents, older: readonly T[]): History<T> {
  const own = older.filter((snapshot) => !isOtherCluster(newest, snapshot));
  const end = own.findIndex((snapshot, index) =>
    contradicts(newest, snapshot) || contradicts(own[index - 1] ?? newest, snapshot)
  );
  return { continued: end < 0 ? own : own.slice(0, end), isRebuilt: end >= 0 };
}

/**
 * The older snapshots whose data is missing from `newest`. `recover` and `restore` discard a history on purpose, but
 * rarely most of the keys.
 */
export function lostBy<T extends Contents>(newest: Contents, older: readonly T[]): readonly T[] {
  const { continued } = historyOf(newest, older);
  // A snapshot that was taken before a change has no count of keys, so use the count of the last backup before it.
  const counted = [newest, ...continued].find((snapshot) =>
    snapshot.entries !== undefined && snapshot.recovered === newest.recovered
  );
  return older.filter((snapshot) =>
    isEmptied(counted ?? {}, snapshot) || (!continued.includes(snapshot) && !newest.recovered)
  );
}

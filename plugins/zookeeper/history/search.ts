/**
 * Searches a server's files for one transaction.
 *
 * @module
 */
import type { Tri } from "quorate";
import type { Files } from "./history.ts";
import { counterOf, type DataFile, epochOf, oldestFirst } from "./zxid.ts";

/**
 * `yes` if a log has this transaction, and `no` if the history goes from an earlier transaction straight to a later epoch. A purge, a
 * leader's snapshot or damage makes the answer unknown.
 */
export async function hasTransaction(files: Files, zxid: bigint): Promise<Tri> {
  const snapshots = around(files, "snapshot", zxid);
  if (snapshots.before?.zxid === zxid) return "yes";
  const logs = around(files, "log", zxid);
  // The server no longer needs that log, so it may have been purged.
  if (logs.before === undefined && snapshots.after !== undefined) return "unknown";

  const { runs = [], stranded = [], fault = undefined } = logs.before ? await files.readLog(logs.before) : {};
  const run = [...runs, ...stranded].find(({ first, last }) => first <= zxid && zxid <= last);
  if (run !== undefined) {
    // A former leader that returns with a later epoch's snapshot keeps its uncommitted records.
    const following = runs.find(({ first }) => first > run.last)?.first ?? logs.after?.zxid;
    const isReplaced = files.all.some((file) =>
      file.kind === "snapshot" && epochOf(file.zxid) > epochOf(zxid) &&
      (following === undefined || file.zxid < following)
    );
    return isReplaced ? "unknown" : "yes";
  }
  const nextInLog = runs.find(({ first }) => first > zxid)?.first;
  if (nextInLog === undefined && (stranded.length > 0 || fault !== undefined)) return "unknown";
  const next = nextInLog ?? logs.after?.zxid;
  // Unless the next transaction begins an epoch, a file is missing.
  if (next === undefined || counterOf(next) > 1n) return "unknown";
  // A snapshot from the leader replaces the transactions before it. A purge deletes the oldest snapshots first, so while an older
  // one exists, that snapshot would exist too.
  return snapshots.before !== undefined && (snapshots.after?.zxid ?? next) >= next ? "no" : "unknown";
}

/** The last file of this kind that is named after `zxid` or an earlier one, and the next. */
function around(
  { all }: Files,
  kind: DataFile["kind"],
  zxid: bigint,
): Readonly<Record<"before" | "after", DataFile | undefined>> {
  const files = oldestFirst(all.filter((file) => file.kind === kind));
  return {
    before: files.findLast((file) => file.zxid <= zxid),
    after: files.find((file) => file.zxid > zxid),
  };
}

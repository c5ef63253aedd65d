/**
 * Reads the beginnings of the newest logs, and the end of the last one, which the check of a server without a quorum sends
 * (`zk_log_edges`). Reading whole logs would delay its repair.
 *
 * @module
 */
import { type Asks, gunzip, outputOf } from "quorate";
import { LogBytes, type Transaction } from "./records.ts";
import { dataFile, epochOf } from "./zxid.ts";

export interface LogEdges {
  /** The zxid of the newest snapshot, or 0. */
  readonly snapshot: bigint;
  /** The zxid after which the newest log is named. Undefined if there is no log. */
  readonly newestLog: bigint | undefined;
  /** The first transactions of the logs of the last epoch. Every start begins a log, so a server's own history begins there. */
  readonly heads: readonly Transaction[];
  /** The last transactions of the newest log. It is empty if they are unknown. */
  readonly tail: readonly Transaction[];
}

const FIRST_TRANSACTIONS = 32;

/** Undefined if the check has not read the logs. */
export function logEdgesIn(asks: Asks): LogEdges | undefined {
  const lines = outputOf(asks["log-edges"])?.split("\n").map((line) => line.split(" "));
  if (lines === undefined) return undefined;
  const partsOf = (wanted: string) =>
    lines.flatMap(([part, name = "", encoded = ""]) => {
      const file = dataFile(name);
      return part === wanted && file !== undefined ? { zxid: file.zxid, encoded } : [];
    });
  const logs = partsOf("head");
  const newestLog = logs[0]?.zxid;
  // Earlier epochs are left out, because a leader's snapshot may have replaced what their logs hold.
  const [currentEpoch] = /^\d+/.exec(outputOf(asks.epochs) ?? "") ?? [];
  const isCurrent = (zxid: bigint): boolean =>
    currentEpoch !== undefined && epochOf(zxid) >= BigInt(currentEpoch) &&
    epochOf(zxid) === epochOf(newestLog ?? 0n);
  return {
    snapshot: partsOf("snapshot")[0]?.zxid ?? 0n,
    newestLog,
    heads: logs.filter(({ zxid }) => isCurrent(zxid))
      .flatMap(({ encoded }) => transactionsIn(encoded).slice(0, FIRST_TRANSACTIONS)),
    tail: partsOf("tail").flatMap(({ encoded }) => transactionsIn(encoded)),
  };
}

function transactionsIn(encoded: string): readonly Transaction[] {
  try {
    return [...new LogBytes(gunzip(Uint8Array.fromBase64(encoded))).transactions(0)];
  } catch {
    // The file could not be read, so its transactions are unknown.
    return [];
  }
}

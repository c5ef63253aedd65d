/**
 * Reads the position that the quorum has committed (S32). That is a zxid, ZooKeeper's 64-bit id of a transaction.
 * Its upper half is the epoch, which rises with each election. So the zxid is usually higher after a rollback than before it,
 * and only the transaction logs show the loss.
 *
 * @module
 */
import type { LogSearch, Position } from "quorate";
import { filesOn } from "../history/files.ts";
import type { Transaction } from "../history/records.ts";
import { hasTransaction } from "../history/search.ts";
import { epochOf } from "../history/zxid.ts";
import type { ClientSession } from "./session.ts";

/** Opening the check's session was a write, so the server has applied everything that was committed before it. */
export const committedPosition = ({ zxid }: ClientSession): Position => ({
  zxid: `0x${BigInt(`0x${zxid}`).toString(16)}`,
});

/** The types of transactions (ZooDefs.OpCode). */
const OPENS_SESSION = -10;
const CLOSES_SESSION = -11;

/**
 * The last transaction in a log that is proven to be committed. A log does not record its commits. But a server reads no request
 * of a client before the transaction that opens its session is committed (ZooKeeperServer.processConnectRequest). So that
 * transaction is committed if the client has closed the session. That does not hold for a local session.
 */
export function storedPositions(transactions: readonly Transaction[]): readonly Position[] {
  const opened = new Map<bigint, bigint>();
  let committed = 0n;
  for (const { session, request, zxid, type } of transactions) {
    if (type === OPENS_SESSION) opened.set(session, zxid);
    const openedAt = opened.get(session);
    if (type !== CLOSES_SESSION || openedAt === undefined || request === 0) continue;
    // A later leader may have dropped the first record.
    if (epochOf(openedAt) === epochOf(zxid) && openedAt > committed) committed = openedAt;
  }
  return committed === 0n ? [] : [{ zxid: `0x${committed.toString(16)}` }];
}

/** Searches the logs for the recorded transaction. Within one epoch no search is needed: the zxids can be compared. */
export function logSearch(recorded: Position, current: Position): LogSearch | undefined {
  if (recorded.zxid === undefined || current.zxid === undefined) return undefined;
  const zxid = BigInt(recorded.zxid);
  if (epochOf(zxid) === epochOf(BigInt(current.zxid))) return undefined;
  return {
    counter: "zxid",
    question: `ask transaction 0 zk_logs_zxid "$dir" ${zxid}`,
    isInLog: ({ transaction }) => transaction?.code === 0 ? "yes" : "unknown",
    readLogs: async (read) => await hasTransaction(await filesOn(read), zxid),
  };
}

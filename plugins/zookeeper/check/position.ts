/**
 * Reads the position that the quorum has committed (S32). That is a zxid, ZooKeeper's 64-bit id of a transaction.
 * Its upper half is the epoch, which rises with each election. So the zxid is usually higher after a rollback than before it,
 * and only the transaction logs show the loss.
 *
 * @module
 */
import { type LogSearch, outputOf, type Position, type Tri } from "quorate";
import type { ClientSession } from "./session.ts";

/** Opening the check's session was a write, so the server has applied everything that was committed before it. */
export const committedPosition = ({ zxid }: ClientSession): Position => ({
  zxid: `0x${BigInt(`0x${zxid}`).toString(16)}`,
});

/** A line of `zk_last_sessions`: the session, the client's counter, the zxid, and the last digit of the type. */
const SESSION_HEADER = /^.{24}(.{16})(.{8})(.{16}).{16}fffffff([56])$/gm;
const OPENS_SESSION = "6";
/** The counter of a transaction that no client has requested, such as the expiry of a session. */
const NO_REQUEST = "00000000";

/**
 * The last transaction in a log that is proven to be committed. A log does not record its commits. But a server reads no request
 * of a client before the transaction that opens its session is committed (ZooKeeperServer.processConnectRequest). So that
 * transaction is committed if the client has closed the session. That does not hold for a local session.
 */
export function storedPositions(sessionHeaders: string): readonly Position[] {
  const opened = new Map<string, bigint>();
  let committed = 0n;
  for (const [, session = "", counter, digits, type] of sessionHeaders.matchAll(SESSION_HEADER)) {
    const zxid = BigInt(`0x${digits}`);
    if (type === OPENS_SESSION) {
      opened.set(session, zxid);
      continue;
    }
    const openedAt = opened.get(session);
    if (openedAt === undefined || counter === NO_REQUEST) continue;
    // The checksums are not tested, so the two records must confirm each other.
    const isPlausible = openedAt < zxid && epochOf(openedAt) === epochOf(zxid);
    if (isPlausible && openedAt > committed) committed = openedAt;
  }
  return committed === 0n ? [] : [{ zxid: `0x${committed.toString(16)}` }];
}

const epochOf = (zxid: bigint): bigint => zxid >> 32n;

/** What `zk_find_transaction` prints, and whether that means that the log has the transaction. */
const ANSWERS: ReadonlyMap<string | undefined, Tri> = new Map([["logged\n", "yes"], ["skipped\n", "no"]]);

/** Searches the logs for the recorded transaction. Within one epoch no search is needed: the zxids can be compared. */
export function logSearch(recorded: Position, current: Position): LogSearch | undefined {
  if (recorded.zxid === undefined || current.zxid === undefined) return undefined;
  const zxid = BigInt(recorded.zxid);
  if (epochOf(zxid) === epochOf(BigInt(current.zxid))) return undefined;
  return {
    counter: "zxid",
    question: `ask transaction 0 zk_find_transaction "$dir" ${zxid}`,
    isInLog: (asks) => ANSWERS.get(outputOf(asks.transaction)) ?? "unknown",
  };
}

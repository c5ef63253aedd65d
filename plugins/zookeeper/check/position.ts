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

/**
 * Before a recovery stops anything, ZooKeeper loads a copy of the data in a private network, and answers the session of a node check.
 *
 * @module
 */
import { type Command, type DiskLoad, sh, type Surveyed } from "quorate";
import { DAMAGED_COPY } from "../check/damage.ts";
import type { HistoryDetails } from "./history_details.ts";
import type { ZooKeeperOptions } from "../options.ts";

/** Sets the history that the commands after it copy. `details` are those of a survey, or of a backup. */
export const historyWord = (details: HistoryDetails | undefined): Command =>
  sh`zk_history=${details?.copyArguments?.join(" ") ?? ""} && `;

/** Loads the node's own data, or the uploaded `backup`. */
export function loadCommand(
  service: string,
  options: ZooKeeperOptions,
  details: HistoryDetails | undefined,
  ...backup: readonly string[]
): Command {
  const { unit, dataDir, java, classPath, jvm, config, auth } = options;
  const loadArguments = [java, classPath, jvm, DAMAGED_COPY, config, auth ?? "", ...backup];
  return sh`${historyWord(details)}quorate_load_copy ${[service, unit, dataDir]} zk_load ${loadArguments}`;
}

export const zookeeperLoad = (service: string, options: ZooKeeperOptions): DiskLoad => ({
  command: (_node, _seen, details) => loadCommand(service, options, details),
  read: loadedLog,
});

/** The id of the last transaction, in `ZooKeeper serves the copy at zxid 0x300000012`. */
const LAST_ZXID = /zxid (0x[0-9a-f]+)$/;
export const UNKNOWN_AGE = 0;

/** Corrects the end of the log, which the survey has estimated from the files, by what ZooKeeper has really loaded. */
function loadedLog(line: string, { log }: Surveyed): Partial<Surveyed> {
  const zxid = LAST_ZXID.exec(line)?.[1];
  if (zxid === undefined) return {};
  const index = BigInt(zxid);
  // The upper half of a zxid is the epoch, ZooKeeper's election term.
  const epoch = index >> 32n;
  const estimate = typeof log === "object" ? log : { term: 0n, index: 0n };
  // The epoch file implies that the data has all writes up to that epoch. That is false if the end of the log
  // is lost, so the loaded epoch counts then.
  const isShorter = index < estimate.index;
  const term = isShorter || epoch > estimate.term ? epoch : estimate.term;
  const loaded = { term, index, called: `epoch ${term}, zxid ${zxid}` };
  if (!isShorter) return { log: loaded };
  return {
    log: loaded,
    ageMs: UNKNOWN_AGE,
    gap: `ZooKeeper loads it only up to zxid ${zxid}; the later writes cannot be recovered from this disk`,
  };
}

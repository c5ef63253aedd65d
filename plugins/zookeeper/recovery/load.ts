/**
 * Before a recovery stops anything, ZooKeeper loads a copy of the data in a private network, and answers the session of a node check.
 *
 * @module
 */
import { type Command, type DiskLoad, sh, type Surveyed } from "quorate";
import { DAMAGED_COPY } from "../check/damage.ts";
import type { ZooKeeperOptions } from "../options.ts";

/** Loads the node's own data, or the uploaded `backup`. */
export const loadCommand = (
  service: string,
  options: ZooKeeperOptions,
  ...backup: readonly string[]
): Command =>
  sh`quorate_load_copy ${[service, options.unit, options.dataDir]} zk_load ${[
    ...[options.java, options.classPath, options.jvm, DAMAGED_COPY, options.config, options.auth ?? ""],
    ...backup,
  ]}`;

export const zookeeperLoad = (service: string, options: ZooKeeperOptions): DiskLoad => ({
  command: () => loadCommand(service, options),
  read: loadedLog,
});

function loadedLog(line: string, { log }: Surveyed): Partial<Surveyed> {
  const zxid = /zxid (0x[0-9a-f]+)$/.exec(line)?.[1];
  if (zxid === undefined) return {};
  const index = BigInt(zxid);
  const epoch = index >> 32n;
  const estimate = typeof log === "object" ? log : { term: 0n, index: 0n };
  // The epoch file claims the whole history of that epoch's leader, which is false for data that has lost its end.
  const isShorter = index < estimate.index;
  const term = isShorter || epoch > estimate.term ? epoch : estimate.term;
  return {
    log: { term, index, called: `epoch ${term}, zxid ${zxid}` },
    ...isShorter &&
      {
        ageMs: 0,
        gap:
          `ZooKeeper loads it only up to zxid ${zxid}; the later writes cannot be recovered from this disk`,
      },
  };
}

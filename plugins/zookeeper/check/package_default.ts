/**
 * Recognises the standalone server that a package starts, while nothing has been written to it. Even a session is a write.
 *
 * @module
 */
import { type Asks, askUnusedSample, isUnusedSample, type NodeReading, outputOf, quote } from "quorate";
import { isStandalone } from "./standalone.ts";

/** The ids that `zk_disk_id` prints for the unused data of a standalone server. */
const IDENTITY = { clusterId: "standalone", memberId: "0" } as const;

/** The dataDir in Apache's sample zoo.cfg, which Debian 12 installs. */
const SAMPLE_DIR = "/tmp/zookeeper";

/** The dataDir as ZooKeeper reads it: the last line counts, without the blanks around its key and its value. */
export const NAMED_DATA_DIR =
  `"$(sed -nE 's/[[:space:]]+$//;s/^[[:space:]]*dataDir[[:space:]=:]+//p' config.out | tail -n 1)"`;

/** The lines of the node check for a host without a latch and without a list of servers. */
export const askSample = (config: string): string =>
  `if [ ! -s latch.out ] && [ ! -s list.out ]; then\nask sample 0 zk_is_unwritten ${SAMPLE_DIR} ${SAMPLE_DIR}\n` +
  `${askUnusedSample(quote(config), NAMED_DATA_DIR)}fi\n`;

export function withPackageDefault(reading: NodeReading, asks: Asks): NodeReading {
  const { view, disk, settings } = reading;
  const isInDataDir = outputOf(asks.disk)?.startsWith("standalone 0 pristine") === true;
  // Debian starts a server on Apache's sample. Any other sample must never have been used.
  const isUnused = (asks.sample?.code === 0 && settings?.dataDir === SAMPLE_DIR) ||
    isUnusedSample(asks, [settings?.clientPortAddress ?? "", settings?.secureClientPortAddress ?? ""]);
  const isSample = disk === "none" && isUnused && settings?.dataLogDir === undefined;
  if (!isInDataDir && !isSample) return reading;

  // A join writes the configured dataDir into the sample file, and leaves the sample's directory alone.
  const placed = isSample ? { ...reading, dataPath: undefined } : reading;
  const unused = { ...placed, disk: IDENTITY, blank: false, common: true, unwritten: true } as const;
  if (view === undefined) return isSample ? placed : unused;
  // A running server may have its log in another directory.
  const hasNoWrite = isStandalone(asks) && /^Zxid: 0x0$/m.test(outputOf(asks.srvr) ?? "");
  if (!hasNoWrite) return reading;
  return { ...unused, view: { ...view, identity: IDENTITY, members: undefined, pristine: "yes" } };
}

/**
 * Recognises the standalone server that a package starts, while nothing has been written to it. Even a session is a write.
 *
 * @module
 */
import { type Asks, type NodeReading, outputOf } from "quorate";
import { isStandalone } from "./standalone.ts";

/** As `zk_disk_id` prints them for such data. */
const IDENTITY = { clusterId: "standalone", memberId: "0" } as const;

export function withPackageDefault(reading: NodeReading, asks: Asks): NodeReading {
  if (!outputOf(asks.disk)?.startsWith("standalone 0 pristine")) return reading;
  const unused = { ...reading, disk: IDENTITY, blank: false, common: true, unwritten: true } as const;
  if (reading.view === undefined) return unused;
  // A running server may have its log in another directory.
  const hasNoWrite = isStandalone(asks) && /^Zxid: 0x0$/m.test(outputOf(asks.srvr) ?? "");
  if (!hasNoWrite) return reading;
  return { ...unused, view: { ...reading.view, identity: IDENTITY, members: undefined, pristine: "yes" } };
}

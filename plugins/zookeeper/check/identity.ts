/**
 * Finds out which server a node has, and to which ensemble it belongs. The name comes from `/quorate`, from
 * the file beside the data, or, for an ensemble that is being adopted, from the options.
 *
 * @module
 */
import { type Asked, type Asks, type Identity, type NodeReading, outputOf } from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { type EnsembleRecord, readMyid, readName } from "./member_list.ts";
import type { ClientSession } from "./session.ts";

/** The answer of `zk_disk_id`, with the ensemble's name and the server id: `5f3c09a1 3`. */
const DISK_ID = /^([0-9A-Za-z]+) (\d{1,3})(?: blank)?\n$/;
/** Exit codes of `zk_disk_id`. */
const NO_DATA = 1;
const NAMED_ONLY_BY_LATCH = 3;
const NO_ENSEMBLE_NAME = 4;

/** The name of an ensemble. `given`: it comes from the options, because `/quorate` does not exist yet. */
export interface EnsembleName extends EnsembleRecord {
  readonly given: boolean;
}

/**
 * The ensemble's name, from `/quorate`. The name in the options counts only for an adopted server that has none in
 * `/quorate`, beside its data, or in a latch. If it ever had a name, it has lost `/quorate`.
 */
export function ensembleNameOf(
  asks: Asks,
  session: ClientSession | undefined,
  written: NodeReading["disk"],
  options: ZooKeeperOptions,
): EnsembleName | undefined {
  const read = (text: string, given: boolean): EnsembleName | undefined => {
    const name = readName(text);
    return name && { ...name, given };
  };
  if (typeof session?.own === "object") return read(session.own.text, false);
  const wasNeverNamed = session?.own === "none" && isUnnamed(asks, written) && isAbsent(asks.latch) &&
    isAbsent(asks.intent) && outputOf(asks.config) !== undefined;
  return wasNeverNamed ? read(options.ensemble ?? "", true) : undefined;
}

const isAbsent = (asked: Asked | undefined): boolean =>
  asked?.code === 1 && asked.err.trimEnd().endsWith(": No such file or directory");

/** During a bootstrap, `/quorate` does not exist yet, so the name beside the data counts. */
export function identityOf(
  session: ClientSession,
  written: NodeReading["disk"],
  name: EnsembleName | undefined,
): Identity | undefined {
  const memberId = session.server;
  if (name !== undefined) return { clusterId: name.ensemble, memberId };
  return session.own === "none" && typeof written === "object"
    ? { clusterId: written.clusterId, memberId }
    : undefined;
}

/**
 * Whether a server serves without `/quorate`, because its leader sent only the latest changes (observer_history.ts). If such a server
 * became the leader, all earlier data would be lost.
 */
export function lacksHistory(
  asks: Asks,
  session: ClientSession | undefined,
  written: NodeReading["disk"],
): boolean {
  const lacksZnode = session?.own === "none";
  const hadName = typeof written === "object" || asks.latch?.code === 0;
  const hasIntent = asks.intent?.code === 0;
  return lacksZnode && hadName && !hasIntent;
}

/** Reads the answer of `zk_disk_id`. */
export function writtenDisk(asks: Asks): NodeReading["disk"] {
  if (asks.disk?.code === NO_DATA) return "none";
  const [, clusterId, memberId] = DISK_ID.exec(outputOf(asks.disk) ?? "") ?? [];
  return clusterId === undefined || memberId === undefined
    ? "unknown"
    : { clusterId, memberId: String(Number(memberId)) };
}

/**
 * Whether there is data without an ensemble name beside it, as in an ensemble that was built without Quorate.
 */
const isUnnamed = (asks: Asks, written: NodeReading["disk"]): boolean =>
  written === "unknown" && (asks.disk?.code === NAMED_ONLY_BY_LATCH || asks.disk?.code === NO_ENSEMBLE_NAME);

/**
 * The identity of the data. Without a name beside it, the running server or `options.unnamedData` supplies the
 * ensemble.
 */
export function readDisk(
  asks: Asks,
  session: ClientSession | undefined,
  written: NodeReading["disk"],
  name: EnsembleName | undefined,
): NodeReading["disk"] {
  if (!isUnnamed(asks, written)) return written;
  if (session !== undefined) {
    const isServersData = readMyid(outputOf(asks.myid)) === session.server;
    return name !== undefined && isServersData
      ? { clusterId: name.ensemble, memberId: session.server }
      : written;
  }
  const given = asks["given-disk"];
  if (given === undefined || given.out.includes("blank")) return written;
  return writtenDisk({ disk: given });
}

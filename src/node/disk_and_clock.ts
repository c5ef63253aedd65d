/**
 * Reads the free disk space and the clock offset of a node from its check, and creates notices about them.
 *
 * @module
 */
import prettyBytes from "pretty-bytes";
import { followProcedure } from "../model/advice/procedures.ts";
import type { NodeFacts, Notice } from "../model/facts/node.ts";
import { outputOf } from "../playbook/checks/answers.ts";
import type { Asks, Service } from "../playbook/contract/plugin.ts";

/** The manager's wall clock around the check, milliseconds since 1970. */
export interface Sent {
  readonly sentMs: number;
  readonly receivedMs: number;
}

type DiskFacts = NonNullable<NodeFacts["disk"]>;

/**
 * The facts about the member's disk. If the log has its own disk, it returns the one that will cause trouble first, and
 * undefined unless both were measured.
 */
export function readDisk(
  asks: Asks,
  { dataDir, logDir }: Pick<Service, "dataDir" | "logDir">,
): DiskFacts | undefined {
  const dataDisk = diskOf(asks, "");
  const log = diskOf(asks, "log-");
  if (dataDisk === undefined || (logDir && log === undefined)) return undefined;
  const isLogWorse = log !== undefined && !dataDisk.readOnly &&
    (log.readOnly || roomOn(log) < roomOn(dataDisk));
  if (isLogWorse) return { ...log, holds: "log", ...(logDir && { path: logDir }) };
  return { ...dataDisk, ...(dataDir && { path: dataDir }) };
}

/**
 * The usable space on a disk. A file system without a size, such as ramfs, reports no free space either, but is not
 * full.
 */
function roomOn({ totalBytes, freeBytes, reservedBytes = 0, noInodes }: DiskFacts): number {
  if (noInodes) return 0;
  return totalBytes === 0 ? Infinity : freeBytes + reservedBytes;
}

/** The output of `stat -f`: the id, the block size, three counts of blocks, two of inodes, and the type. */
const FILE_SYSTEM = /^[0-9a-f]+ (\d+) (\d+) (\d+) (\d+)(?: (\d+) (\d+)(?: .*)?)?$/;

function diskOf(asks: Asks, prefix: "" | "log-"): DiskFacts | undefined {
  const mount = asks[`${prefix}mount`];
  const line = outputOf(asks[`${prefix}disk-free`])?.trim() ?? "";
  const numbers = FILE_SYSTEM.exec(line)?.slice(1).map(Number) ?? [];
  const [size, total, available, unused = 0, inodes = 0, freeInodes] = numbers;
  if (size === undefined || total === undefined || available === undefined) return undefined;
  if (mount?.code !== 0 || mount.out.trim() === "") return undefined;
  // File systems that allocate inodes as needed report none at all.
  const noInodes = inodes > 0 && freeInodes === 0;
  // A member that runs as root can also use the blocks that the file system reserves.
  const runsAsRoot = asks.activity?.out.endsWith("root\n") === true;
  return {
    freeBytes: noInodes ? 0 : size * available,
    ...(noInodes && { noInodes }),
    ...(runsAsRoot && unused > available && { reservedBytes: size * (unused - available) }),
    totalBytes: size * total,
    readOnly: mount.out.trim() === "ro" && asks.rights === undefined,
  };
}

const GIB = 1024 ** 3;

const sizeText = (bytes: number): string => prettyBytes(bytes, { binary: true });

/** Notices about a disk that is read-only, small, or has little space left. */
export function diskNotices(disk: NodeFacts["disk"]): readonly Notice[] {
  if (disk === undefined) return [];
  const subject = `the disk of the ${disk.holds ?? "data"} directory`;
  return [disk.readOnly ? `${subject} is read-only` : undefined, lackOfRoom(disk, subject)]
    .filter((text) => text !== undefined)
    .map((text) => ({
      code: "disk",
      certainty: "proven",
      text: disk.path === undefined ? text : `${text} (${disk.path})`,
    }));
}

function lackOfRoom({ freeBytes, totalBytes, noInodes }: DiskFacts, subject: string): string | undefined {
  if (noInodes) return `${subject} has no free inode`;
  if (totalBytes === 0 || (freeBytes >= GIB && freeBytes >= totalBytes / 10)) return undefined;
  // If the disk is mostly empty, report that it is too small, because deleting files would not help.
  if (freeBytes > totalBytes / 2) return `only ${sizeText(totalBytes)} fit on ${subject}`;
  return `only ${sizeText(freeBytes)} of ${sizeText(totalBytes)} are free on ${subject}`;
}

/** The type of the file system in an answer to `disk-free`, if it is in memory. */
export const memoryType = (free: Asks[string] | undefined): string | undefined =>
  / (tmpfs|ramfs)$/.exec(free?.out.trim() ?? "")?.[1];

/**
 * Warns about a data directory that is in memory. A reboot empties it, and a power cut empties it on all members at
 * once.
 */
export const memoryNotices = (
  asks: Asks,
  { dataDir, logDir }: Pick<Service, "dataDir" | "logDir">,
): readonly Notice[] =>
  [[dataDir, asks["disk-free"]] as const, [logDir, asks["log-disk-free"]] as const].flatMap(([dir, free]) => {
    const type = memoryType(free);
    const text = `${dir} is in memory (${type}), so each reboot loses the member's data: ` +
      followProcedure("move-data", "to put it on a disk");
    return dir === undefined || type === undefined ? [] : [{ code: "disk", certainty: "proven", text }];
  });

/** The offset of the node's clock, computed as in NTP: the mean of the differences at the start and at the end of the check. */
export function offsetOf(
  document: { readonly timeMs: number | undefined; readonly tookMs: number | undefined },
  clock: Sent,
): number | undefined {
  if (document.timeMs === undefined || document.tookMs === undefined) return undefined;
  const begun = document.timeMs - clock.sentMs;
  const ended = document.timeMs + document.tookMs - clock.receivedMs;
  return Math.round((begun + ended) / 2);
}

const TOLERATED_OFFSET_MS = 2000;

/** Reports only an offset that the network delay cannot explain. */
export function clockNotices(offset: number | undefined, clock: Sent, tookMs = 0): readonly Notice[] {
  const networkMs = Math.max(0, clock.receivedMs - clock.sentMs - tookMs);
  if (offset === undefined || Math.abs(offset) - networkMs / 2 <= TOLERATED_OFFSET_MS) return [];
  const off = `${(Math.abs(offset) / 1000).toFixed(1)} s ${offset > 0 ? "ahead" : "behind"}`;
  return [{ code: "clock", certainty: "proven", text: `its clock is ${off}` }];
}

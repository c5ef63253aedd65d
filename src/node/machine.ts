/**
 * Reads which machine a node is, and on which disks its directories are (machine.sh).
 *
 * @module
 */
import type { DataPlace, Machine, MountedDisk, NodeFacts } from "../model/facts/node.ts";
import { outputOf } from "../playbook/checks/answers.ts";
import type { Asked, Asks, Service } from "../playbook/contract/plugin.ts";

/** The UUID in each `/dev/disk/by-uuid/UUID`. A glob without a match leaves `*` there. */
const DISK_UUIDS = /(?<=by-uuid\/)[^\s*]+/g;
/** Firmware without an id reports only zeros, only `f`, or the example from its vendor's template, in either byte order. */
const PLACEHOLDER_ID = /^(0+|f+|03000200040005000006000700080009|00020003000400050006000700080009)$/;

/**
 * The line of the node check that asks for the machine's id and disks. It is empty for a service that does not use the
 * roster.
 */
export const askMachine = ({ newIds }: Service): string =>
  newIds === undefined ? "" : 'ask machine 0 look_machine "${looked_mount-}" "${log_mount-}" "$dir"\n';

/**
 * Parses the machine's id and disks. Undefined if a mount is unknown. It needs root, because only root can read the
 * firmware's UUID, and another user would get another id.
 */
export function readMachine(
  asks: Asks,
  place: DataPlace | undefined,
  latch: NodeFacts["latch"],
): Machine | undefined {
  const answer = outputOf(asks.machine);
  if (answer === undefined || place === undefined || asks.rights !== undefined) return undefined;
  const latched = typeof latch === "object" ? latch : undefined;
  const disks = [diskOf(answer, "", place, latched)];
  if (place.log !== undefined) disks.push(diskOf(answer, "log.", place.log, latched?.log));
  if (!disks.every((disk) => disk !== undefined)) return undefined;
  const attached = valueOf(answer, "attached")?.match(DISK_UUIDS) ?? [];
  const otherDisks = readOtherDisks(asks["other-disks"]);
  if (otherDisks === undefined) return undefined;
  const placeholderId = placeholderIdIn(answer);
  return {
    id: machineIdIn(answer),
    ...placeholderId && { placeholderId },
    disks,
    ...otherDisks.length > 0 && { otherDisks },
    ...valueOf(answer, "link") && { hasLinkedData: true },
    attached,
  };
}

/**
 * Parses a plugin's optional answer about further disks, which has one paragraph of `quorate_place_of` for each
 * directory. Undefined if a mount is unknown.
 */
function readOtherDisks(asked: Asked | undefined): Machine["otherDisks"] {
  if (asked === undefined) return [];
  const disks = outputOf(asked)?.split("\n\n").filter(Boolean).map((lines) => {
    const place = { dataPath: valueOf(lines, "dataPath") ?? "", fsId: valueOf(lines, "fsId") ?? "" };
    const disk = diskOf(lines, "", place, undefined);
    return disk && valueOf(lines, "unused") ? { ...disk, isUnused: true as const } : disk;
  });
  return disks?.every((disk) => disk !== undefined) ? disks : undefined;
}

const FNV_OFFSET_BASIS = 0xcbf29ce484222325n;
const FNV_PRIME = 0x100000001b3n;

/** The id in the output of `look_machine_id`: the firmware's UUID, or else the id of the installed system. */
export function machineIdIn(answer: string): string | undefined {
  const usable = [digitsOf(answer, "firmware"), digitsOf(answer, "machine")]
    .find((digits) => digits !== undefined && !PLACEHOLDER_ID.test(digits));
  return usable && hashOf(usable);
}

/**
 * The id that a stored record may have for a machine whose firmware has only a placeholder UUID. Other machines may
 * have the same id.
 */
export function placeholderIdIn(answer: string): string | undefined {
  const digits = digitsOf(answer, "firmware");
  return digits !== undefined && PLACEHOLDER_ID.test(digits) ? hashOf(digits) : undefined;
}

function digitsOf(answer: string, key: string): string | undefined {
  const digits = valueOf(answer, key)?.replaceAll("-", "").toLowerCase() ?? "";
  return /^[0-9a-f]{32}$/.test(digits) ? digits : undefined;
}

/** Hashes a machine id with FNV-1a, because machine-id(5) asks not to publish the id itself. */
function hashOf(digits: string): string {
  let hash = FNV_OFFSET_BASIS;
  for (const byte of Uint8Array.fromHex(digits)) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * FNV_PRIME);
  }
  return hash.toString(16);
}

function diskOf(
  answer: string,
  prefix: string,
  { dataPath, fsId }: DataPlace,
  latched: DataPlace | undefined,
): MountedDisk | undefined {
  const measured = { mount: valueOf(answer, `${prefix}mount`), fsUuid: valueOf(answer, `${prefix}fsUuid`) };
  const { mount, fsUuid } = measured.mount === undefined && latched?.fsId === fsId ? latched : measured;
  if (!mount?.startsWith("/")) return undefined;
  return { dataPath, fsId, mount, ...fsUuid && { fsUuid } };
}

const valueOf = (answer: string, key: string): string | undefined =>
  answer.split("\n").find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1);

/**
 * Reads the line `roster` of a latch, which is a JSON list.
 *
 * @module
 */
import type { RosterEntry } from "../model/facts/node.ts";

/** Parses the line `roster`. A damaged line counts as missing, so it permits nothing, and the next run writes it again. */
export function readRoster(line: string | undefined): readonly RosterEntry[] | undefined {
  if (line === undefined) return undefined;
  try {
    const entries: unknown = JSON.parse(line);
    return Array.isArray(entries) && entries.every(isEntry) ? entries : undefined;
  } catch {
    return undefined;
  }
}

function isEntry(value: unknown): value is RosterEntry {
  const { member, node, peerUrl, machine = "", disks, otherDisks = [] } = fieldsOf(value);
  return areStrings(member, node, peerUrl, machine) && Array.isArray(disks) && disks.length > 0 &&
    Array.isArray(otherDisks) && [...disks, ...otherDisks].every(isDisk);
}

function isDisk(value: unknown): boolean {
  const { dataPath, fsId, mount, fsUuid = "" } = fieldsOf(value);
  return areStrings(dataPath, fsId, mount, fsUuid);
}

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === "object" ? { ...value } : {};
const areStrings = (...values: readonly unknown[]): boolean =>
  values.every((value) => typeof value === "string");

/**
 * The size of a member's database, and its quota.
 *
 * @module
 */
import type { DetailsOf, NodeReading } from "quorate";
import { databaseOf } from "../check/database_size.ts";
import { type JsonObject, wholeOf } from "../check/json.ts";

/** In bytes. The quota counts the whole file, not the part that is in use. */
export interface Space {
  readonly size: number;
  readonly inUse: number;
  /** Infinity if there is none. */
  readonly quota: number;
}

export const spaceDetails: DetailsOf<{ readonly space: Space }> = (facts) => facts?.details ?? {};

export const MIB = 1024 ** 2;
export const mib = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`;

export function readSpace(
  status: JsonObject | undefined,
  settings: NodeReading["settings"],
): Space | undefined {
  const { database } = databaseOf(status, settings);
  if (database === undefined) return undefined;
  const { bytes: size, quotaBytes: quota = Infinity } = database;
  return { size, inUse: Number(wholeOf(status?.dbSizeInUse) ?? size), quota };
}

/**
 * The size of a member's database, and its quota.
 *
 * @module
 */
import type { DetailsOf, NodeReading } from "quorate";
import { databaseOf } from "../check/database_size.ts";
import { type JsonObject, wholeOf } from "../check/json.ts";

/** The sizes of a database, in bytes. The quota applies to the whole file, not only to the part in use. */
export interface Space {
  readonly size: number;
  readonly inUse: number;
  /** The quota, or Infinity if there is none. */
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

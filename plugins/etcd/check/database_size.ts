/**
 * The size of a member's database and its quota, from the answer to `endpoint status`.
 *
 * @module
 */
import type { NodeReading, Notice, ServiceView } from "quorate";
import { inEffect } from "../settings/effective.ts";
import { type JsonObject, wholeOf } from "./json.ts";

const DEFAULT_QUOTA_BYTES = 2n * 1024n ** 3n;
const WARN_FROM_PERCENT = 80;

/**
 * Returns the database's size and quota. etcd 3.6 reports its quota. For earlier versions it comes from the
 * setting, where 0 means the default of 2 GiB. A negative quota is unlimited.
 */
export function databaseOf(
  status: JsonObject | undefined,
  settings: NodeReading["settings"],
): Pick<ServiceView, "database"> {
  const size = wholeOf(status?.dbSize);
  if (size === undefined) return {};
  const quota = status?.dbSizeQuota === undefined ? configuredQuota(settings) : wholeOf(status.dbSizeQuota);
  const bytes = Number(size);
  const isLimited = quota !== undefined && quota > 0n;
  return { database: isLimited ? { bytes, quotaBytes: Number(quota) } : { bytes } };
}

function configuredQuota(settings: NodeReading["settings"]): bigint {
  const value = inEffect(settings ?? {}, "ETCD_QUOTA_BACKEND_BYTES")?.value;
  const isInteger = value !== undefined && /^-?\d+$/.test(value);
  return isInteger && BigInt(value) !== 0n ? BigInt(value) : DEFAULT_QUOTA_BYTES;
}

/** Warns if the database is close to its quota. */
export function quotaNotices({ database }: Pick<ServiceView, "database">): readonly Notice[] {
  if (database?.quotaBytes === undefined) return [];
  const percent = Math.floor(database.bytes * 100 / database.quotaBytes);
  return percent < WARN_FROM_PERCENT ? [] : [{
    code: "disk",
    certainty: "proven",
    text: `the database of etcd has reached ${percent} % of its quota`,
  }];
}

/**
 * The size of a member's database and its quota, from the answer to `endpoint status`.
 *
 * @module
 */
import type { NodeReading, Notice, ServiceView } from "quorate";
import { inEffect } from "../settings/effective.ts";
import { type JsonObject, wholeOf } from "./json.ts";

/**
 * 3.6 reports its quota. Before, it comes from the setting, where 0 means the default of 2 GiB. A negative quota
 * is unlimited.
 */
export function databaseOf(
  status: JsonObject | undefined,
  settings: NodeReading["settings"],
): Pick<ServiceView, "database"> {
  const size = wholeOf(status?.dbSize);
  if (size === undefined) return {};
  const configured = inEffect(settings ?? {}, "ETCD_QUOTA_BACKEND_BYTES")?.value;
  const quota = status?.dbSizeQuota !== undefined
    ? wholeOf(status.dbSizeQuota) ?? 0n
    : BigInt(/^-?\d+$/.exec(configured ?? "")?.[0] ?? 0) || 2n * 1024n ** 3n;
  return { database: { bytes: Number(size), ...(quota > 0n ? { quotaBytes: Number(quota) } : {}) } };
}

/** Warns from 80 % of the quota on. */
export function quotaNotices({ database }: Pick<ServiceView, "database">): readonly Notice[] {
  if (database?.quotaBytes === undefined) return [];
  const percent = Math.floor(database.bytes * 100 / database.quotaBytes);
  return percent < 80 ? [] : [{
    code: "disk",
    certainty: "proven",
    text: `the database of etcd has reached ${percent} % of its quota`,
  }];
}

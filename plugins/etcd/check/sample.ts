/**
 * Recognizes a package's environment file that was never used, and names another data directory than the config.
 *
 * @module
 */
import { type Asks, isUnusedSample } from "quorate";
import { inEffect } from "../settings/effective.ts";
import type { EtcdSettings } from "../settings/sources.ts";

/** Captures the host of each URL in a value, such as `default=http://localhost:2380`. */
const HOST_IN_URL = /:\/\/(?:\[([^\]]*)\]|([^:/,\s]*))/g;

/** A join writes the configured directory into that file. It could not replace one from a flag, or from another file. */
export function hasUnusedSample(asks: Asks, settings: EtcdSettings | undefined): boolean {
  if (settings === undefined || inEffect(settings, "ETCD_DATA_DIR")?.by !== "envFile") return false;
  if (inEffect(settings, "ETCD_WAL_DIR") !== undefined) return false;
  const hosts = Object.values(settings).flatMap((value) => [...value.matchAll(HOST_IN_URL)])
    .map(([, ipv6, host]) => ipv6 ?? host ?? "");
  return isUnusedSample(asks, hosts);
}

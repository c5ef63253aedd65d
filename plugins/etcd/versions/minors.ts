/**
 * Minor versions of etcd, as the numbers that `minorOf` returns.
 *
 * @module
 */
import { parseVersion } from "quorate";

export const ETCD_3_4 = 304;
export const ETCD_3_5 = 305;
export const ETCD_3_6 = 306;
export const ETCD_3_7 = 307;

/** The minor versions in one cluster differ by at most one. */
export function oldestPeer(text: string): string | undefined {
  const version = parseVersion(text);
  return version && `${version[0]}.${Math.max(version[1] - 1, 0)}`;
}

/**
 * Adler-32 (RFC 1950), the checksum of ZooKeeper's logs and snapshots.
 *
 * @module
 */

const MODULUS = 65_521;
/** The sums of this many bytes still fit into 31 bits. */
const BLOCK_BYTES = 3_800;

/** The checksum of `bytes` from `from` up to `to`. `before` is the checksum of the bytes that precede them. */
export function adler32(bytes: Uint8Array, from: number, to: number, before = 1): number {
  let low = before & 0xffff;
  let high = before >>> 16;
  for (let at = from; at < to;) {
    for (const end = Math.min(to, at + BLOCK_BYTES); at < end; at++) {
      low += bytes[at] ?? 0;
      high += low;
    }
    low %= MODULUS;
    high %= MODULUS;
  }
  return high * 0x10000 + low;
}

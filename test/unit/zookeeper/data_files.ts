/**
 * Builds ZooKeeper's logs and snapshots, which its own loader accepts. Each transaction creates one znode that is named after its zxid.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { Files } from "../../../plugins/zookeeper/history/history.ts";
import { readLog } from "../../../plugins/zookeeper/history/log.ts";
import { isSealed } from "../../../plugins/zookeeper/history/seal.ts";
import { dataFile } from "../../../plugins/zookeeper/history/zxid.ts";

/** By name: the files in `version-2`. */
export type Disk = Readonly<Record<string, Uint8Array>>;

/** A second implementation of the checksum, so that each can catch the other's mistakes. */
export function adler32(bytes: Uint8Array): number {
  let low = 1;
  let high = 0;
  for (const byte of bytes) high = (high + (low = (low + byte) % 65521)) % 65521;
  return high * 65536 + low;
}

export const zxidOf = (epoch: number, counter: number): bigint => BigInt(epoch) << 32n | BigInt(counter);
export const zeros = (count: number): Uint8Array => new Uint8Array(count);
export const joined = (...parts: readonly Uint8Array[]): Uint8Array => new Uint8Array(Buffer.concat(parts));

const fixed = (bits: number, value: number | bigint): Uint8Array =>
  Uint8Array.fromHex(BigInt.asUintN(bits, BigInt(value)).toString(16).padStart(bits / 4, "0"));
const int = (value: number): Uint8Array => fixed(32, value);
const long = (value: number | bigint): Uint8Array => fixed(64, value);
const ascii = (text: string): Uint8Array => new TextEncoder().encode(text);
const buffer = (bytes: Uint8Array): Uint8Array => joined(int(bytes.length), bytes);
const string = (text: string): Uint8Array => buffer(ascii(text));
const pathOf = (zxid: bigint): string => `/${zxid.toString(16)}`;

export function record(zxid: bigint, data = zeros(3), session = 1n): Uint8Array {
  const header = joined(long(session), int(1), long(zxid), long(1_700_000_000_000), int(1));
  const openToAll = joined(int(1), int(31), string("world"), string("anyone"));
  const transaction = joined(header, string(pathOf(zxid)), buffer(data), openToAll, zeros(1), int(-1));
  return joined(long(adler32(transaction)), buffer(transaction), ascii("B"));
}

export const log = (...records: readonly Uint8Array[]): Uint8Array =>
  joined(ascii("ZKLG"), int(2), long(0), ...records, zeros(2_000));

/** A snapshot with the znodes of these transactions. */
export function snapshot(zxids: readonly bigint[] = []): Uint8Array {
  const node = (path: string): Uint8Array => joined(string(path), int(0), long(-1), zeros(60));
  const nodes = ["", ...zxids.map(pathOf)].map(node);
  const tree = joined(ascii("ZKSN"), int(2), long(-1), int(0), int(0), ...nodes, string("/"));
  return joined(tree, long(adler32(tree)), string("/"));
}

/** Fewer than 128 bytes as one literal, in the frame of snappy-java. */
export const snappy = (bytes: Uint8Array): Uint8Array =>
  Uint8Array.of(...zeros(19), bytes.length + 3, bytes.length, 60 << 2, bytes.length - 1, ...bytes);

/** The files as the reader gets them, in pieces of this size. */
export function filesOf(disk: Disk, pieceBytes = 1_000, currentEpoch = 0n): Files {
  async function* pieces(name: string): AsyncGenerator<Uint8Array> {
    const bytes = disk[name] ?? zeros(0);
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
  }
  return {
    all: Object.keys(disk).flatMap((name) => dataFile(name) ?? []),
    currentEpoch,
    isSealed: (file) => isSealed(file, pieces(file.name)),
    readLog: ({ name }) => readLog(pieces(name)),
  };
}

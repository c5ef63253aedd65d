/**
 * A zxid is ZooKeeper's 64-bit id of a transaction. Its upper half is the epoch, which rises with each election. Its lower half
 * counts the transactions of that epoch, from 1 and without gaps.
 *
 * @module
 */

export const epochOf = (zxid: bigint): bigint => zxid >> 32n;
export const counterOf = (zxid: bigint): bigint => zxid & 0xffffffffn;
export const zxidText = (zxid: bigint): string => `0x${zxid.toString(16)}`;
export const highestOf = (zxids: readonly bigint[]): bigint =>
  zxids.reduce((highest, zxid) => zxid > highest ? zxid : highest, -1n);

/** Whether `zxid` can be the first transaction of a later epoch than that of `before`. */
export const beginsEpochAfter = (before: bigint, zxid: bigint): boolean =>
  epochOf(zxid) > epochOf(before) && counterOf(zxid) <= 1n;

/** A log is named after its first transaction, and a snapshot after the last one that it has for certain. */
export interface DataFile {
  readonly kind: "log" | "snapshot";
  readonly name: string;
  readonly zxid: bigint;
  readonly compression?: "gz" | "snappy";
}

const DATA_FILE = /^(snapshot|log)\.([0-9a-f]{1,16})(?:\.(gz|snappy))?$/;

/** Parses a name such as `snapshot.10000002a.gz`. Undefined for any other file. */
export function dataFile(name: string): DataFile | undefined {
  const [, kind, digits, compression] = DATA_FILE.exec(name) ?? [];
  if (kind !== "log" && kind !== "snapshot") return undefined;
  const isCompressed = compression === "gz" || compression === "snappy";
  return { kind, name, zxid: BigInt(`0x${digits}`), ...isCompressed && { compression } };
}

export const oldestFirst = <File extends DataFile>(files: readonly File[]): readonly File[] =>
  files.toSorted((first, second) => Number(first.zxid - second.zxid));

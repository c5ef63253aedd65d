/**
 * Reads a backup without ZooKeeper. It is a tar file (`zk_backup`) with the newest snapshots, the later logs, and
 * a description of the ensemble.
 *
 * @module
 */
import {
  advise,
  type NodeFacts,
  type Refusal,
  type SnapshotBytes,
  type SnapshotSight,
  tarEntries,
  type TarEntry,
} from "quorate";
import { readEnsemble } from "../check/member_list.ts";

/** The last thing in a snapshot is the text `/`, with its length before it. */
const TRAILER = "000000012f";
/** The first four bytes of each kind of file. */
const SNAPSHOT_MAGIC = "ZKSN";
const SNAPPY_MAGIC = "\x82SNA";
const LOG_MAGIC = "ZKLG";
/** Captures the kind, the zxid (transaction id) and the compression of `version-2/snapshot.10000002a.gz`. */
const DATA_FILE = /^version-2\/(snapshot|log)\.([0-9a-f]{1,16})(?:\.(gz|snappy))?$/;
const LARGEST_TEXT = 64 * 1024;
/** A young ensemble reaches this epoch only through `recover` or `restore`. */
const RECOVERED_EPOCH = 1_000n;

/** Reads a snapshot. Invalid contents are reported as damage, and cause no exception. */
export async function readSnapshot(file: SnapshotBytes): Promise<SnapshotSight> {
  const hash = await file.sha256(file.size);
  const none = { revision: undefined, hash };
  const found: Found = { snapshotCount: 0, lastZxid: -1n, description: "" };
  try {
    for await (const entry of tarEntries(file)) await readEntry(entry, found);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return { ...none, damage: `it was cut off, is damaged, or is not a snapshot of ZooKeeper: ${why}` };
  }
  if (found.snapshotCount === 0) {
    return { ...none, damage: found.damage ?? "it holds no ZooKeeper snapshot file (snapshot.*)" };
  }
  const members = readEnsemble(found.description, 0, () => true)?.members;
  const version = /^zookeeper=(\d+\.\d+\.\d+)$/m.exec(found.description)?.[1];
  return {
    revision: found.lastZxid,
    hash,
    damage: undefined,
    ...(found.lastZxid >> 32n >= RECOVERED_EPOCH ? { recovered: true } : {}),
    called: `zxid 0x${found.lastZxid.toString(16)}`,
    ...(version === undefined ? {} : { version }),
    ...(members === undefined ? {} : { members }),
  };
}

interface Found {
  /** The number of complete snapshot files. */
  snapshotCount: number;
  /** The last transaction. */
  lastZxid: bigint;
  /** The description of the ensemble that `zk_backup` wrote. */
  description: string;
  damage?: string;
}

async function readEntry({ name, size, content }: TarEntry, found: Found): Promise<void> {
  const [, kind, digits, method] = DATA_FILE.exec(name) ?? [];
  if (name === "quorate-snapshot") {
    found.description = new TextDecoder().decode(await content.take(Math.min(size, LARGEST_TEXT)));
  } else if (kind === "snapshot") {
    const { magic, trailer } = method === "gz" ? await endsOfGzip(content) : await endsOf(content, size);
    if (magic !== (method === "snappy" ? SNAPPY_MAGIC : SNAPSHOT_MAGIC) || trailer !== TRAILER) {
      found.damage ??= `${name} in the archive is incomplete`;
      return;
    }
    found.snapshotCount++;
    found.lastZxid = later(found.lastZxid, BigInt(`0x${digits}`));
  } else if (kind === "log") {
    const last = await lastZxidIn(content);
    if (last !== undefined) found.lastZxid = later(found.lastZxid, last);
  }
}

/** The first four bytes as text, and the last five as hexadecimal digits. */
interface Ends {
  readonly magic: string;
  readonly trailer: string;
}

/** Snappy stores the last bytes of a block uncompressed, so this also finds the trailer of such a file. */
async function endsOf(content: TarEntry["content"], size: number): Promise<Ends> {
  const magic = text(await content.take(4));
  await content.skip(size - 4 - TRAILER.length / 2);
  return { magic, trailer: (await content.take(TRAILER.length / 2)).toHex() };
}

async function endsOfGzip(content: TarEntry["content"]): Promise<Ends> {
  const packed = new ReadableStream<BufferSource>({
    async pull(controller) {
      const bytes = await content.take(LARGEST_TEXT);
      if (bytes.length === 0) controller.close();
      else controller.enqueue(new Uint8Array(bytes));
    },
  });
  let magic = "";
  let trailer = "";
  for await (const bytes of packed.pipeThrough(new DecompressionStream("gzip"))) {
    magic += text(bytes.subarray(0, 4 - magic.length));
    trailer = (trailer + bytes.subarray(-TRAILER.length / 2).toHex()).slice(-TRAILER.length);
  }
  return { magic, trailer };
}

const LOG_HEADER_BYTES = 16;
/** The head of a record is its checksum, its length, and its transaction up to the end of the zxid. */
const RECORD = {
  headBytes: 32,
  transactionBytesInHead: 20,
  lengthOffset: 8,
  zxidOffset: 24,
  endMark: "B",
} as const;

/** The last zxid of a log, whose format txn_log.sh describes. */
async function lastZxidIn(log: TarEntry["content"]): Promise<bigint | undefined> {
  let last: bigint | undefined;
  if (text(await log.take(LOG_HEADER_BYTES)).slice(0, LOG_MAGIC.length) !== LOG_MAGIC) return undefined;
  for (;;) {
    const head = await log.take(RECORD.headBytes);
    if (head.length < RECORD.headBytes) return last;
    const view = new DataView(head.buffer, head.byteOffset);
    const remainingBytes = view.getUint32(RECORD.lengthOffset) - RECORD.transactionBytesInHead;
    if (remainingBytes < 0) return last;
    await log.skip(remainingBytes);
    if (text(await log.take(1)) !== RECORD.endMark) return last;
    last = view.getBigUint64(RECORD.zxidOffset);
  }
}

const later = (left: bigint, right: bigint): bigint => (left > right ? left : right);
const text = (bytes: Uint8Array): string => String.fromCharCode(...bytes);

/** Refuses a snapshot of a newer minor version, which an older ZooKeeper may be unable to read. */
export function cannotRestore(
  { version }: SnapshotSight,
  { node, installed }: NodeFacts,
): Refusal | undefined {
  const ofSnapshot = minorOf(version);
  const onNode = minorOf(installed);
  if (ofSnapshot === undefined || onNode === undefined || ofSnapshot <= onNode) return undefined;
  return {
    rule: "S22",
    evidence: `the snapshot is from ZooKeeper ${version}, and ${node} has the older ${installed}`,
    unblock: advise(
      { install: `ZooKeeper ${version}`, on: "the nodes" },
      "or",
      { choose: "an older snapshot (see quorate snapshots)" },
    ),
    reason: { kind: "unsupported", what: "snapshotNewer", node },
    preconditions: [{ kind: "installed", version }],
  };
}

/** The major and minor version as one comparable number: 3.9.6 gives 3009. */
const minorOf = (version: string | undefined): number | undefined => {
  const [, major, minor] = /^(\d+)\.(\d+)\.\d+/.exec(version ?? "") ?? [];
  return major === undefined ? undefined : Number(major) * 1_000 + Number(minor);
};

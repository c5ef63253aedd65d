/**
 * Reads an etcd snapshot without etcd. `etcdctl snapshot save` (3.4 to 3.7) writes a bbolt file, and appends its
 * SHA-256. The size of a bbolt file is a multiple of 512, so 32 further bytes are that checksum.
 *
 * The keys of the bucket `key` are revisions: eight bytes of main revision, `_`, and the sub revision. The last
 * key is the snapshot's revision, unless a compaction has removed it.
 *
 * @module
 */
import type { RecordedMember, SnapshotBytes, SnapshotSight } from "quorate";
import { idOf, objectOf, parseJson, textOf, textsOf } from "../check/json.ts";
import {
  asciiText,
  type BoltPage,
  type BoltTree,
  branchAt,
  bucketIn,
  entriesIn,
  lastKey,
  leafAt,
  MOST_PAGES,
  pageAt,
  SECTOR,
  treeOf,
  viewOf,
} from "./bbolt.ts";

const REVISION_BYTES = 8;
const SUB_REVISION_OFFSET = REVISION_BYTES + "_".length;
const KEY_BYTES = SUB_REVISION_OFFSET + REVISION_BYTES;
const SUB_REVISION_LIMIT = 2 ** 20;
const FNV_PRIME = 0x01000193;
const FNV_OFFSET_BASIS = 0x811c9dc5;
const CHECKSUM_BYTES = 32;

/** A young cluster reaches this revision only through `recover` or `restore`. */
const RECOVERED_REVISION = 1_000_000_000n;

const DATABASE_CAVEAT =
  "this is a copy of a member's database, not a snapshot. Writes that were only in the member's log are lost. " +
  "The file has no checksum, and may be inconsistent if it was copied while etcd was writing";

/**
 * Reads a snapshot, or a copy of `member/snap/db`. Invalid contents are reported as damage, and cause no
 * exception.
 */
export async function readSnapshot(file: SnapshotBytes): Promise<SnapshotSight> {
  const damaged = (hash: string | undefined, damage: string) => ({ revision: undefined, hash, damage });
  const hasSum = file.size % SECTOR === CHECKSUM_BYTES && file.size > CHECKSUM_BYTES;
  const length = file.size - (hasSum ? CHECKSUM_BYTES : 0);
  const tree = length % SECTOR === 0 ? await treeOf(file, length) : undefined;
  if (!hasSum && (tree === undefined || tree.pages * BigInt(tree.pageSize) > length)) {
    return damaged(undefined, "it was cut off, or is not a snapshot or a database of etcd");
  }
  const hash = file.skipChecks ? undefined : await file.sha256(length);
  const stored = hasSum && hash !== undefined ? (await file.read(length, CHECKSUM_BYTES)).toHex() : hash;
  if (stored !== hash) {
    return damaged(
      stored,
      `it is damaged: its data has the SHA-256 ${hash}, which differs from the checksum at the end of the file`,
    );
  }
  const revision = tree === undefined ? undefined : await revisionOf(tree);
  if (tree === undefined || revision === undefined) {
    return damaged(hash, "its database cannot be read, or is not etcd's");
  }
  const version = await versionOf(tree);
  const members = await membersOf(tree);
  const history = revision >= RECOVERED_REVISION
    ? { recovered: true } as const
    : { landmarks: await landmarksOf(tree, revision) };
  const isDatabaseCopy = !hasSum;
  const logIndex = await numberInMeta(tree, "consistent_index");
  return {
    revision,
    hash,
    damage: undefined,
    ...logIndex > 0n && { logIndex },
    ...version !== undefined && { version },
    ...members !== undefined && { members },
    ...history,
    ...isDatabaseCopy && { caveat: DATABASE_CAVEAT },
  };
}

/** The version that the cluster had agreed on. */
async function versionOf(tree: BoltTree): Promise<string | undefined> {
  const entries = await entriesIn(tree, "cluster");
  const found = entries.find(({ key }) => asciiText(key) === "clusterVersion");
  const version = found === undefined ? "" : asciiText(found.value);
  return /^\d+\.\d+\.\d+$/.test(version) ? version : undefined;
}

/** The members at the time of the snapshot, which identify its cluster. */
async function membersOf(tree: BoltTree): Promise<readonly RecordedMember[] | undefined> {
  const entries = await entriesIn(tree, "members");
  const stored = entries.map(({ value }) => objectOf(parseJson(new TextDecoder().decode(value))));
  const members = stored.map((member) => ({
    id: idOf(member.id) ?? "",
    name: textOf(member.name) ?? "",
    role: member.isLearner === true ? "learner" as const : "voter" as const,
    peerUrls: textsOf(member.peerURLs),
    clientUrls: textsOf(member.clientURLs),
  }));
  return members.length === 0 ? undefined : members;
}

/** The revision of the database, or 0 if it has never been written to. */
async function revisionOf(tree: BoltTree): Promise<bigint | undefined> {
  const last = await lastKey(tree, await bucketIn(tree, "key"));
  if (last === "none") return await compactedIn(tree);
  if (last === undefined || last.length < KEY_BYTES || last[REVISION_BYTES] !== "_".charCodeAt(0)) {
    return undefined;
  }
  const written = viewOf(last).getBigUint64(0);
  const compacted = await compactedIn(tree);
  return written > compacted ? written : compacted;
}

const compactedIn = (tree: BoltTree): Promise<bigint> => numberInMeta(tree, "finishedCompactRev");

/** The number with which a value of the bucket `meta` begins, or 0. */
async function numberInMeta(tree: BoltTree, name: string): Promise<bigint> {
  const { value } = (await entriesIn(tree, "meta")).find(({ key }) => asciiText(key) === name) ?? {};
  return value === undefined || value.length < REVISION_BYTES ? 0n : viewOf(value).getBigUint64(0);
}

/** The first change at or after each power of two. A change is never rewritten, and only a compaction removes it. */
async function landmarksOf(tree: BoltTree, revision: bigint): Promise<SnapshotSight["landmarks"]> {
  const root = await bucketIn(tree, "key");
  const found: Record<string, { at: number; digest: string }> = {};
  for (let from = 2n; from <= revision; from *= 2n) {
    const change = await firstChange(tree, root, from, { left: MOST_PAGES });
    if (change !== undefined) {
      found[`${from}`] = { at: positionOf(change.key), digest: digestOf(change.value) };
    }
  }
  return found;
}

/**
 * The position of a change: its revision, with the sub revision as a fraction. The changes of one transaction
 * share a revision, and a compaction may remove only some of them.
 */
function positionOf(key: Uint8Array): number {
  const view = viewOf(key);
  const sub = key.length < KEY_BYTES ? 0 : Number(view.getBigUint64(SUB_REVISION_OFFSET));
  return Number(view.getBigUint64(0)) + Math.min(sub, SUB_REVISION_LIMIT - 1) / SUB_REVISION_LIMIT;
}

async function firstChange(
  tree: BoltTree,
  page: BoltPage | undefined,
  from: bigint,
  pages: { left: number },
): Promise<ReturnType<typeof leafAt>> {
  const revisionIn = (key: Uint8Array | undefined): bigint =>
    key === undefined || key.length < REVISION_BYTES ? -1n : viewOf(key).getBigUint64(0);
  for (let index = 0; page !== undefined && index < page.count && pages.left > 0; index++) {
    if (page.leaf) {
      if (revisionIn(leafAt(page, index)?.key) >= from) return leafAt(page, index);
    } else if (index === page.count - 1 || revisionIn(branchAt(page, index + 1)?.key) >= from) {
      pages.left--;
      const found = await firstChange(
        tree,
        await pageAt(tree, branchAt(page, index)?.child ?? -1n),
        from,
        pages,
      );
      if (found !== undefined) return found;
    }
  }
  return undefined;
}

/**
 * A hash (FNV-1a) of the size of a change and of its first field, the name of the key (`mvccpb.KeyValue`). The value may be a
 * secret, and is left out.
 */
function digestOf(change: Uint8Array): string {
  // In protobuf, the field is a tag byte, its length, and the name. One byte holds a length of up to 127.
  const nameLength = Math.min(change[1] ?? 0, 127);
  const field = change.subarray(0, 2 + nameLength);
  const hash = field.reduce(
    (sum, byte) => Math.imul(sum ^ byte, FNV_PRIME),
    FNV_OFFSET_BASIS ^ change.length,
  );
  return (hash >>> 0).toString(16);
}

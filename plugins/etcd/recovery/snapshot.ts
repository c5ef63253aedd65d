/**
 * What an etcd snapshot holds, read without etcd: a bbolt file, and the SHA-256 of it appended (`etcdctl snapshot save`,
 * 3.4 to 3.7: the size of a bbolt file is a multiple of 512, so 32 bytes more are that sum).
 *
 * bbolt: pages of one size; two meta pages, of which the newer valid one names the root bucket; a bucket is a B+ tree of
 * branch and leaf pages (`page.go`, `bucket.go`). Revisions are the keys of the bucket `key`: main revision as eight
 * bytes, `_`, sub revision; the last one is the snapshot's, unless a compaction has removed it.
 *
 * @module
 */
import type { RecordedMember, SnapshotBytes, SnapshotSight } from "quorate";
import { idOf, objectOf, parseJson, textOf, textsOf } from "../check/json.ts";

const SUM = 32;
const SECTOR = 512;

/** Only `recover` and `restore` take a young cluster this far. */
const RECOVERED = 1_000_000_000n;

const DATABASE =
  "this is a copy of a member's database, not a snapshot. Writes that were only in the member's log are lost. " +
  "The file has no checksum, and may be inconsistent if it was copied while etcd was writing";

/** Reads a snapshot, or a copy of `member/snap/db`; never throws for what the file holds. */
export async function readSnapshot(file: SnapshotBytes): Promise<SnapshotSight> {
  const damaged = (hash: string | undefined, damage: string) => ({ revision: undefined, hash, damage });
  const hasSum = file.size % SECTOR === SUM && file.size > SUM;
  const length = file.size - (hasSum ? SUM : 0);
  const tree = length % SECTOR === 0 ? await treeOf(file, length) : undefined;
  if (!hasSum && (tree === undefined || tree.pages * BigInt(tree.pageSize) > length)) {
    return damaged(undefined, "it was cut off, or is not a snapshot or a database of etcd");
  }
  const hash = file.skipChecks ? undefined : await file.sha256(length);
  const stored = hasSum && hash !== undefined ? (await file.read(length, SUM)).toHex() : hash;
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
  const [version, members] = [await versionOf(tree), await membersOf(tree)];
  return {
    revision,
    hash,
    damage: undefined,
    ...(version === undefined ? {} : { version }),
    ...(members === undefined ? {} : { members }),
    ...(revision >= RECOVERED ? { recovered: true } : { landmarks: await landmarksOf(tree, revision) }),
    ...(hasSum ? {} : { caveat: DATABASE }),
  };
}

const MAGIC = 0xed0cdaed;
const HEADER = 16;
const ELEMENT = 16;
const LEAF = 2;
const BRANCH = 1;
/** A tree of more levels is a circle. */
const MOST_LEVELS = 32;
/** The buckets that are read here, such as the members, take one or two pages. */
const MOST_PAGES = 64;
/** bbolt's page size is the machine's own, at most 64 KiB; a page that overflows takes several. */
const LARGEST_PAGE = 64 * 1024;
const LARGEST_READ = 64 * 1024 * 1024;

interface Page {
  readonly leaf: boolean;
  readonly count: number;
  readonly bytes: Uint8Array;
  readonly view: DataView;
}
interface Tree {
  readonly file: SnapshotBytes;
  readonly pageSize: number;
  readonly end: number;
  readonly root: bigint;
  /** The number of pages in use. */
  readonly pages: bigint;
}

/** The version that the cluster had agreed on. */
async function versionOf(tree: Tree): Promise<string | undefined> {
  const entries = await entriesIn(tree, "cluster");
  const found = entries.find(({ key }) => text(key) === "clusterVersion");
  const version = found === undefined ? "" : text(found.value);
  return /^\d+\.\d+\.\d+$/.test(version) ? version : undefined;
}

/** Whose snapshot it is: the store of members that 3.4 and later keep. */
async function membersOf(tree: Tree): Promise<readonly RecordedMember[] | undefined> {
  const entries = await entriesIn(tree, "members");
  const members = entries.map(({ value }) => objectOf(parseJson(new TextDecoder().decode(value)))).map((
    m,
  ) => ({
    id: idOf(m.id) ?? "",
    name: textOf(m.name) ?? "",
    role: m.isLearner === true ? "learner" as const : "voter" as const,
    peerUrls: textsOf(m.peerURLs),
    clientUrls: textsOf(m.clientURLs),
  }));
  return members.length === 0 ? undefined : members;
}

/** 0 for a database that nobody has written to. */
async function revisionOf(tree: Tree): Promise<bigint | undefined> {
  const last = await lastKey(tree, await bucketIn(tree, "key"));
  if (last === "none") return await compactedIn(tree);
  if (last === undefined || last.length < 17 || last[8] !== "_".charCodeAt(0)) return undefined;
  const [written, compacted] = [viewOf(last).getBigUint64(0), await compactedIn(tree)];
  return written > compacted ? written : compacted;
}

async function compactedIn(tree: Tree): Promise<bigint> {
  const { value } = (await entriesIn(tree, "meta")).find(({ key }) => text(key) === "finishedCompactRev") ??
    {};
  return value === undefined || value.length < 8 ? 0n : viewOf(value).getBigUint64(0);
}

/** The first change at or after each power of two. A change is never rewritten, and only a compaction removes it. */
async function landmarksOf(tree: Tree, revision: bigint): Promise<SnapshotSight["landmarks"]> {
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

/** The changes of one transaction share a revision, and a compaction may remove only some. So the sub revision is the fraction. */
function positionOf(key: Uint8Array): number {
  const view = viewOf(key);
  const sub = key.length < 17 ? 0 : Number(view.getBigUint64(9));
  return Number(view.getBigUint64(0)) + Math.min(sub, 2 ** 20 - 1) / 2 ** 20;
}

async function firstChange(
  tree: Tree,
  page: Page | undefined,
  from: bigint,
  pages: { left: number },
): Promise<ReturnType<typeof leafAt>> {
  const revisionIn = (key: Uint8Array | undefined): bigint =>
    key === undefined || key.length < 8 ? -1n : viewOf(key).getBigUint64(0);
  for (let i = 0; page !== undefined && i < page.count && pages.left > 0; i++) {
    if (page.leaf) {
      if (revisionIn(leafAt(page, i)?.key) >= from) return leafAt(page, i);
    } else if (i === page.count - 1 || revisionIn(branchAt(page, i + 1)?.key) >= from) {
      pages.left--;
      const found = await firstChange(tree, await pageAt(tree, branchAt(page, i)?.child ?? -1n), from, pages);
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
  const name = change.subarray(0, 2 + Math.min(change[1] ?? 0, 127));
  return (name.reduce((sum, byte) => Math.imul(sum ^ byte, 0x01000193), 0x811c9dc5 ^ change.length) >>> 0)
    .toString(16);
}

async function treeOf(file: SnapshotBytes, end: number): Promise<Tree | undefined> {
  // The second meta page begins at the page size, which only the first one tells.
  const first = metaOf(await file.read(0, 80), end);
  const size = first?.pageSize ?? 4096;
  const second = metaOf(await file.read(size, 80), end);
  const newest = first && second && second.txid > first.txid ? second : first ?? second;
  return newest && { file, end, ...newest };
}
function metaOf(bytes: Uint8Array, end: number) {
  if (bytes.length < 80) return undefined;
  const view = viewOf(bytes);
  const at = (offset: number) => view.getUint32(HEADER + offset, true);
  const pageSize = at(8);
  if (at(0) !== MAGIC || at(4) !== 2 || pageSize < SECTOR || pageSize > LARGEST_PAGE || pageSize > end) {
    return undefined;
  }
  const word = (offset: number): bigint => view.getBigUint64(HEADER + offset, true);
  return { pageSize, root: word(16), pages: word(40), txid: word(48) };
}

/** The first page of a bucket of the root. A small bucket is stored in its value. */
async function bucketIn(tree: Tree, name: string): Promise<Page | undefined> {
  let page = await pageAt(tree, tree.root);
  for (let level = 0; page !== undefined && level < MOST_LEVELS; level++) {
    if (page.leaf) {
      for (let i = 0; i < page.count; i++) {
        const { key, value } = leafAt(page, i) ?? {};
        if (key === undefined || value === undefined || value.length < 16 || text(key) !== name) continue;
        const root = viewOf(value).getBigUint64(0, true);
        return root === 0n ? pageOf(value.subarray(16)) : await pageAt(tree, root);
      }
      return undefined;
    }
    // The last child whose first key is not behind the name.
    let child: bigint | undefined;
    for (let i = 0; i < page.count; i++) {
      const branch = branchAt(page, i);
      if (branch !== undefined && (i === 0 || text(branch.key) <= name)) child = branch.child;
    }
    page = child === undefined ? undefined : await pageAt(tree, child);
  }
  return undefined;
}

/** All of a small bucket; nothing if there is none, or it cannot be read. */
async function entriesIn(tree: Tree, name: string) {
  const first = await bucketIn(tree, name);
  const pages = first === undefined ? [] : [first];
  const found: { readonly key: Uint8Array; readonly value: Uint8Array }[] = [];
  for (let at = 0; at < pages.length && at < MOST_PAGES; at++) {
    const page = pages[at];
    for (let i = 0; page !== undefined && i < page.count; i++) {
      const leaf = page.leaf ? leafAt(page, i) : undefined;
      if (leaf !== undefined) found.push(leaf);
      const child = page.leaf ? undefined : branchAt(page, i)?.child;
      const next = child === undefined ? undefined : await pageAt(tree, child);
      if (next !== undefined) pages.push(next);
    }
  }
  return found;
}

async function lastKey(tree: Tree, from: Page | undefined): Promise<Uint8Array | "none" | undefined> {
  let page = from;
  for (let level = 0; page !== undefined && level < MOST_LEVELS; level++) {
    if (page.leaf) return page.count === 0 ? "none" : leafAt(page, page.count - 1)?.key;
    const branch = branchAt(page, page.count - 1);
    page = branch === undefined ? undefined : await pageAt(tree, branch.child);
  }
  return undefined;
}

async function pageAt({ file, pageSize, end }: Tree, id: bigint): Promise<Page | undefined> {
  const at = id * BigInt(pageSize);
  if (at < 0n || at + BigInt(pageSize) > BigInt(end)) return undefined;
  const start = Number(at);
  const head = await file.read(start, HEADER);
  if (head.length < HEADER) return undefined;
  const size = (viewOf(head).getUint32(12, true) + 1) * pageSize;
  if (size > LARGEST_READ || start + size > end) return undefined;
  return pageOf(await file.read(start, size));
}
function pageOf(bytes: Uint8Array): Page | undefined {
  if (bytes.length < HEADER) return undefined;
  const view = viewOf(bytes);
  const flags = view.getUint16(8, true);
  const count = view.getUint16(10, true);
  return (flags !== LEAF && flags !== BRANCH) || HEADER + count * ELEMENT > bytes.length
    ? undefined
    : { leaf: flags === LEAF, count, bytes, view };
}
function leafAt({ bytes, view }: Page, index: number) {
  const at = HEADER + index * ELEMENT;
  const from = at + view.getUint32(at + 4, true);
  const middle = from + view.getUint32(at + 8, true);
  const end = middle + view.getUint32(at + 12, true);
  return end > bytes.length
    ? undefined
    : { key: bytes.subarray(from, middle), value: bytes.subarray(middle, end) };
}
function branchAt({ bytes, view, count }: Page, index: number) {
  if (index < 0 || index >= count) return undefined;
  const at = HEADER + index * ELEMENT;
  const from = at + view.getUint32(at, true);
  const end = from + view.getUint32(at + 4, true);
  return end > bytes.length
    ? undefined
    : { key: bytes.subarray(from, end), child: view.getBigUint64(at + 8, true) };
}
const viewOf = (bytes: Uint8Array): DataView =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
/** Names of buckets are ASCII, so they sort as their bytes do. */
const text = (bytes: Uint8Array): string => String.fromCharCode(...bytes.subarray(0, 64));

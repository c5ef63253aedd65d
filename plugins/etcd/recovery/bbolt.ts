/**
 * Reads bbolt, the format of etcd's database (`page.go`, `bucket.go`). All pages have one size. The newer of two
 * valid meta pages names the root bucket. A bucket is a B+ tree of branch and leaf pages.
 *
 * @module
 */
import type { SnapshotBytes } from "quorate";

export const SECTOR = 512;

const MAGIC = 0xed0cdaed;
const PAGE_HEADER_BYTES = 16;
const ELEMENT_BYTES = 16;
const BUCKET_HEADER_BYTES = 16;
const META_PAGE_BYTES = 80;
const USUAL_PAGE_BYTES = 4096;

// The byte offsets of the fields in bbolt's structures. Numbers are little-endian.
const PAGE = { flags: 8, count: 10, overflowPages: 12 };
const META = { magic: 0, version: 4, pageSize: 8, root: 16, pages: 40, txid: 48 };
const LEAF_ELEMENT = { keyOffset: 4, keySize: 8, valueSize: 12 };
const BRANCH_ELEMENT = { keyOffset: 0, keySize: 4, child: 8 };

// The values of a page's flags.
const LEAF = 2;
const BRANCH = 1;
/** A deeper tree must contain a cycle. */
const MOST_LEVELS = 32;
/** The buckets that are read here, such as the members, take one or two pages. */
export const MOST_PAGES = 64;
/** bbolt's page size is the machine's own, at most 64 KiB; a page that overflows takes several. */
const LARGEST_PAGE = 64 * 1024;
const LARGEST_READ = 64 * 1024 * 1024;

export interface BoltPage {
  readonly leaf: boolean;
  readonly count: number;
  readonly bytes: Uint8Array;
  readonly view: DataView;
}
export interface BoltTree {
  readonly file: SnapshotBytes;
  readonly pageSize: number;
  readonly end: number;
  readonly root: bigint;
  /** The number of pages in use. */
  readonly pages: bigint;
}

export async function treeOf(file: SnapshotBytes, end: number): Promise<BoltTree | undefined> {
  // The second meta page begins at the page size, which is stored in the first one.
  const first = metaOf(await file.read(0, META_PAGE_BYTES), end);
  const size = first?.pageSize ?? USUAL_PAGE_BYTES;
  const second = metaOf(await file.read(size, META_PAGE_BYTES), end);
  const newest = first && second && second.txid > first.txid ? second : first ?? second;
  return newest && { file, end, ...newest };
}
function metaOf(bytes: Uint8Array, end: number) {
  if (bytes.length < META_PAGE_BYTES) return undefined;
  const view = viewOf(bytes);
  const uint32 = (offset: number) => view.getUint32(PAGE_HEADER_BYTES + offset, true);
  const pageSize = uint32(META.pageSize);
  const isVersion2 = uint32(META.magic) === MAGIC && uint32(META.version) === 2;
  const isPageSizeValid = pageSize >= SECTOR && pageSize <= LARGEST_PAGE && pageSize <= end;
  if (!isVersion2 || !isPageSizeValid) return undefined;
  const uint64 = (offset: number): bigint => view.getBigUint64(PAGE_HEADER_BYTES + offset, true);
  return { pageSize, root: uint64(META.root), pages: uint64(META.pages), txid: uint64(META.txid) };
}

/** The first page of a bucket of the root. A small bucket is stored in its value. */
export async function bucketIn(tree: BoltTree, name: string): Promise<BoltPage | undefined> {
  let page = await pageAt(tree, tree.root);
  for (let level = 0; page !== undefined && level < MOST_LEVELS; level++) {
    if (page.leaf) return await bucketInLeaf(tree, page, name);
    const child = childWith(page, name);
    page = child === undefined ? undefined : await pageAt(tree, child);
  }
  return undefined;
}

async function bucketInLeaf(tree: BoltTree, page: BoltPage, name: string): Promise<BoltPage | undefined> {
  for (let index = 0; index < page.count; index++) {
    const entry = leafAt(page, index);
    if (entry === undefined || entry.value.length < BUCKET_HEADER_BYTES || asciiText(entry.key) !== name) {
      continue;
    }
    const root = viewOf(entry.value).getBigUint64(0, true);
    const isInline = root === 0n;
    return isInline ? pageOf(entry.value.subarray(BUCKET_HEADER_BYTES)) : await pageAt(tree, root);
  }
  return undefined;
}

/** The last child of a branch page whose first key does not sort after the name. */
function childWith(page: BoltPage, name: string): bigint | undefined {
  let child: bigint | undefined;
  for (let index = 0; index < page.count; index++) {
    const branch = branchAt(page, index);
    if (branch !== undefined && (index === 0 || asciiText(branch.key) <= name)) child = branch.child;
  }
  return child;
}

/** All entries of a small bucket; none if it is missing or unreadable. */
export async function entriesIn(tree: BoltTree, name: string) {
  const first = await bucketIn(tree, name);
  const pages = first === undefined ? [] : [first];
  const found: { readonly key: Uint8Array; readonly value: Uint8Array }[] = [];
  for (let at = 0; at < pages.length && at < MOST_PAGES; at++) {
    const page = pages[at];
    for (let index = 0; page !== undefined && index < page.count; index++) {
      const leaf = page.leaf ? leafAt(page, index) : undefined;
      if (leaf !== undefined) found.push(leaf);
      const child = page.leaf ? undefined : branchAt(page, index)?.child;
      const next = child === undefined ? undefined : await pageAt(tree, child);
      if (next !== undefined) pages.push(next);
    }
  }
  return found;
}

export async function lastKey(
  tree: BoltTree,
  from: BoltPage | undefined,
): Promise<Uint8Array | "none" | undefined> {
  let page = from;
  for (let level = 0; page !== undefined && level < MOST_LEVELS; level++) {
    if (page.leaf) return page.count === 0 ? "none" : leafAt(page, page.count - 1)?.key;
    const branch = branchAt(page, page.count - 1);
    page = branch === undefined ? undefined : await pageAt(tree, branch.child);
  }
  return undefined;
}

export async function pageAt({ file, pageSize, end }: BoltTree, id: bigint): Promise<BoltPage | undefined> {
  const at = id * BigInt(pageSize);
  if (at < 0n || at + BigInt(pageSize) > BigInt(end)) return undefined;
  const start = Number(at);
  const head = await file.read(start, PAGE_HEADER_BYTES);
  if (head.length < PAGE_HEADER_BYTES) return undefined;
  const size = (viewOf(head).getUint32(PAGE.overflowPages, true) + 1) * pageSize;
  if (size > LARGEST_READ || start + size > end) return undefined;
  return pageOf(await file.read(start, size));
}
function pageOf(bytes: Uint8Array): BoltPage | undefined {
  if (bytes.length < PAGE_HEADER_BYTES) return undefined;
  const view = viewOf(bytes);
  const flags = view.getUint16(PAGE.flags, true);
  const count = view.getUint16(PAGE.count, true);
  return (flags !== LEAF && flags !== BRANCH) || PAGE_HEADER_BYTES + count * ELEMENT_BYTES > bytes.length
    ? undefined
    : { leaf: flags === LEAF, count, bytes, view };
}
export function leafAt({ bytes, view }: BoltPage, index: number) {
  const at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
  const from = at + view.getUint32(at + LEAF_ELEMENT.keyOffset, true);
  const keyEnd = from + view.getUint32(at + LEAF_ELEMENT.keySize, true);
  const end = keyEnd + view.getUint32(at + LEAF_ELEMENT.valueSize, true);
  return end > bytes.length
    ? undefined
    : { key: bytes.subarray(from, keyEnd), value: bytes.subarray(keyEnd, end) };
}
export function branchAt({ bytes, view, count }: BoltPage, index: number) {
  if (index < 0 || index >= count) return undefined;
  const at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
  const from = at + view.getUint32(at + BRANCH_ELEMENT.keyOffset, true);
  const end = from + view.getUint32(at + BRANCH_ELEMENT.keySize, true);
  return end > bytes.length
    ? undefined
    : { key: bytes.subarray(from, end), child: view.getBigUint64(at + BRANCH_ELEMENT.child, true) };
}
export const viewOf = (bytes: Uint8Array): DataView =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
/** Names of buckets are ASCII, so they sort as their bytes do. */
export const asciiText = (bytes: Uint8Array): string => String.fromCharCode(...bytes.subarray(0, 64));

/**
 * Reads a gzip-compressed archive of GNU tar sequentially. The holes of sparse files (`tar -S`) read as zeros, both in the GNU
 * format and in the pax format, which is the default on some distributions.
 *
 * @module
 */
import type { SnapshotBytes } from "../../model/io/store.ts";

const BLOCK_BYTES = 512;
const CHUNK_BYTES = 1024 * 1024;

/** A sequential source of bytes. */
export interface TarBytes {
  /** Returns fewer bytes at the end of the data. */
  take(length: number): Promise<Uint8Array>;
  /** Skips this many bytes. */
  skip(length: number): Promise<void>;
}

/** A file in the archive. Content that is not read is skipped. */
export interface TarEntry {
  /** The path, without a leading `./`. */
  readonly name: string;
  /** Bytes, holes included. */
  readonly size: number;
  readonly content: TarBytes;
}

/** The files of an archive, in order. Throws if the archive is truncated, damaged, or in another format. */
export async function* tarEntries(file: SnapshotBytes): AsyncGenerator<TarEntry> {
  const source = new Source(decompress(file));
  let pax: Pax = new Map();
  for (;;) {
    const header = await source.exactly(BLOCK_BYTES);
    if (header.every((byte) => byte === 0)) return await source.toEnd();
    const { name, type, length: lengthInHeader } = readHeader(header);
    // A pax header describes the entry after it.
    const length = pax.has("size") ? parseDecimal(pax.get("size")) : lengthInHeader;
    if (type === "x") pax = await readPax(source, length);
    else {
      const parts = type === "S" ? await readSparseMap(header, source) : await paxParts(pax, source, length);
      const content = new Content(source, parts.at, parts.size);
      const path = (pax.get("GNU.sparse.name") ?? pax.get("path") ?? name).replace(/^\.\//, "");
      if (type === "0" || type === "\0" || type === "S") yield { name: path, size: parts.size, content };
      await content.finish();
      pax = new Map();
    }
    await source.skip((BLOCK_BYTES - length % BLOCK_BYTES) % BLOCK_BYTES);
  }
}

function decompress(file: SnapshotBytes): AsyncIterable<Uint8Array> {
  let at = 0;
  const packed = new ReadableStream<BufferSource>({
    async pull(controller) {
      const bytes = await file.read(at, CHUNK_BYTES);
      at += bytes.length;
      if (bytes.length === 0) controller.close();
      else controller.enqueue(new Uint8Array(bytes));
    },
  });
  return packed.pipeThrough(new DecompressionStream("gzip"));
}

class Source implements TarBytes {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #chunk: Uint8Array = new Uint8Array(0);

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }
  async #more(): Promise<boolean> {
    while (this.#chunk.length === 0) {
      const { done, value } = await this.#chunks.next();
      if (done === true) return false;
      this.#chunk = value;
    }
    return true;
  }
  async take(length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(length);
    for (let filled = 0; filled < length;) {
      if (!await this.#more()) return bytes.subarray(0, filled);
      const part = this.#chunk.subarray(0, length - filled);
      bytes.set(part, filled);
      filled += part.length;
      this.#chunk = this.#chunk.subarray(part.length);
    }
    return bytes;
  }
  async skip(length: number): Promise<void> {
    for (let remaining = length; remaining > 0;) {
      if (!await this.#more()) throw new SyntaxError("it ends too early");
      const part = Math.min(remaining, this.#chunk.length);
      remaining -= part;
      this.#chunk = this.#chunk.subarray(part);
    }
  }
  async exactly(length: number): Promise<Uint8Array> {
    const bytes = await this.take(length);
    if (bytes.length < length) throw new SyntaxError("it ends too early");
    return bytes;
  }
  /** Reads the rest, because gzip's checksum comes last. */
  async toEnd(): Promise<void> {
    while (await this.#more()) this.#chunk = new Uint8Array(0);
  }
}

interface Part {
  readonly from: number;
  readonly length: number;
}

/** The bytes of one file, with its holes. */
class Content implements TarBytes {
  #at = 0;
  #part = 0;

  constructor(readonly source: Source, readonly parts: readonly Part[], readonly size: number) {}

  async take(length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(Math.min(length, this.size - this.#at));
    await this.#pass(
      bytes.length,
      async (offset, count) => bytes.set(await this.source.exactly(count), offset),
    );
    return bytes;
  }
  async skip(length: number): Promise<void> {
    await this.#pass(Math.min(length, this.size - this.#at), (_, count) => this.source.skip(count));
  }
  finish(): Promise<void> {
    return this.skip(this.size);
  }
  /** Advances by `length` bytes. Calls `onData` with the offset and size of each part of them that is not a hole. */
  async #pass(length: number, onData: (offset: number, count: number) => Promise<void>): Promise<void> {
    const begin = this.#at;
    const end = begin + length;
    while (this.#at < end) {
      const part = this.parts[this.#part];
      if (part === undefined || end <= part.from) break;
      const from = Math.max(this.#at, part.from);
      const to = Math.min(end, part.from + part.length);
      if (to > from) await onData(from - begin, to - from);
      this.#at = Math.max(from, to);
      if (this.#at >= part.from + part.length) this.#part++;
    }
    this.#at = end;
  }
}

const decodeText = (bytes: Uint8Array): string => new TextDecoder().decode(bytes).replace(/\0.*$/s, "");

/** A number as tar writes it: octal digits, or, with the highest bit set, big-endian. */
function parseTarNumber(bytes: Uint8Array): number {
  const [first = 0, ...rest] = bytes;
  if (first >= 128) return rest.reduce((sum, byte) => sum * 256 + byte, 0);
  const digits = decodeText(bytes).trim();
  if (!/^[0-7]*$/.test(digits)) throw new SyntaxError("it is not a tar file");
  return parseInt(digits || "0", 8);
}

function readHeader(header: Uint8Array) {
  // The checksum is computed with blanks in its own field.
  const sum = header.reduce((all, byte, at) => all + (at >= 148 && at < 156 ? 32 : byte), 0);
  if (sum !== parseTarNumber(header.subarray(148, 156))) throw new SyntaxError("it is not a tar file");
  return {
    name: decodeText(header.subarray(0, 100)),
    type: String.fromCharCode(header[156] ?? 0),
    length: parseTarNumber(header.subarray(124, 136)),
  };
}

/** Reads the map of a sparse file: four entries in its header, and 21 in each block that follows. */
async function readSparseMap(header: Uint8Array, source: Source) {
  const at: Part[] = [];
  const read = (block: Uint8Array, from: number, count: number): boolean => {
    for (let i = 0; i < count; i++) {
      const entry = block.subarray(from + 24 * i, from + 24 * (i + 1));
      if (entry[0] !== 0) {
        at.push({ from: parseTarNumber(entry.subarray(0, 12)), length: parseTarNumber(entry.subarray(12)) });
      }
    }
    return block[from + 24 * count] === 1;
  };
  for (let more = read(header, 386, 4); more;) more = read(await source.exactly(BLOCK_BYTES), 0, 21);
  return { size: parseTarNumber(header.subarray(483, 495)), at };
}

/** The records of a pax header, by keyword. */
type Pax = ReadonlyMap<string, string>;

function parseDecimal(digits: string | undefined): number {
  if (!/^\d{1,15}$/.test(digits ?? "")) {
    throw new SyntaxError("a number in a pax header of the archive is damaged");
  }
  return Number(digits);
}

/** Each record is `LENGTH KEYWORD=VALUE` and a line feed. LENGTH counts all bytes of the record. */
async function readPax(source: Source, length: number): Promise<Pax> {
  if (length > CHUNK_BYTES) throw new SyntaxError("a pax header in the archive is too large");
  const bytes = await source.exactly(length);
  const pax = new Map<string, string>();
  for (let at = 0; at < length;) {
    const blank = bytes.indexOf(32, at);
    const end = at + parseDecimal(decodeText(bytes.subarray(at, blank)));
    if (end <= blank || end > length) throw new SyntaxError("a pax header in the archive is damaged");
    const [keyword = "", ...value] = decodeText(bytes.subarray(blank + 1, end - 1)).split("=");
    pax.set(keyword, value.join("="));
    at = end;
  }
  return pax;
}

/**
 * Reads the map of a file's parts. In GNU's sparse format 1.0, the data starts with lines of decimal numbers, padded to whole
 * blocks: the number of parts, and then the offset and length of each.
 */
async function paxParts(
  pax: Pax,
  source: Source,
  length: number,
): Promise<{ size: number; at: readonly Part[] }> {
  if (![...pax.keys()].some((key) => key.startsWith("GNU.sparse."))) {
    return { size: length, at: [{ from: 0, length }] };
  }
  if (pax.get("GNU.sparse.major") !== "1" || pax.get("GNU.sparse.minor") !== "0") {
    throw new SyntaxError(
      "the archive has a sparse file in an old pax format: unpack the archive, and pack it again with tar --format=gnu",
    );
  }
  const numbers: number[] = [];
  let remaining = length;
  let rest = "";
  while (numbers.length < 1 + 2 * (numbers[0] ?? 0)) {
    if (remaining < BLOCK_BYTES) throw new SyntaxError("the map of a sparse file in it is damaged");
    const lines = (rest + decodeText(await source.exactly(BLOCK_BYTES))).split("\n");
    rest = lines.pop() ?? "";
    numbers.push(...lines.map(parseDecimal));
    remaining -= BLOCK_BYTES;
  }
  const at = Array.from({ length: numbers[0] ?? 0 }, (_, index): Part => ({
    from: numbers[2 * index + 1] ?? 0,
    length: numbers[2 * index + 2] ?? 0,
  }));
  if (at.reduce((sum, part) => sum + part.length, 0) !== remaining) {
    throw new SyntaxError("the map of a sparse file in it is damaged");
  }
  return { size: parseDecimal(pax.get("GNU.sparse.realsize")), at };
}

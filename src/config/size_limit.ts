/**
 * Reads the bytes of a config, up to the size limit.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** The largest config. A fleet of 3,000 services on 9,000 nodes takes 0.5 MB. */
export const MAX_MIB = 4;
/** The most YAML tokens in a config. That fleet has 200,000. The parser needs up to 600 bytes of memory for each token. */
export const MAX_TOKENS = 500_000;
export const TOO_LARGE_HINT =
  "check that this is the right file; for a larger fleet, split the config into several files in one folder";
const MAX_BYTES = MAX_MIB * 1024 * 1024;
const PIECE = 64 * 1024;

/** The file is larger than {@linkcode MAX_MIB}. */
export class TooLarge extends Error {
  override readonly name = "TooLarge";
  constructor() {
    super(`it is larger than the limit of ${MAX_MIB} MiB`);
  }
}

/**
 * Throws {@linkcode TooLarge}, or what the file system says. `pipes`: also read a pipe or a device. Opening a pipe blocks until
 * it has a writer, so this is only for a file that the user named.
 */
export async function readLimited(path: string, { pipes = false } = {}): Promise<Uint8Array> {
  const { isFile, isDirectory, size } = await Deno.stat(path);
  if (!isFile && !isDirectory && !pipes) throw new Error("it is not a regular file");
  if (isFile && size > MAX_BYTES) throw new TooLarge();
  using file = await Deno.open(path);
  const pieces: Uint8Array[] = [];
  const buffer = new Uint8Array(PIECE);
  for (let total = 0; total <= MAX_BYTES;) {
    const read = await file.read(buffer);
    if (read === null) return Buffer.concat(pieces);
    pieces.push(buffer.slice(0, read));
    total += read;
  }
  throw new TooLarge();
}

/** A lone carriage return is a line break in YAML, but not to the parser. Every character keeps its offset. */
export const withLineFeeds = (text: string): string => text.replaceAll(/\r(?!\n)/g, "\n");

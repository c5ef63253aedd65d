/**
 * Decompresses the files of services. Each function throws a `RangeError` if its input is damaged or cut short.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { gunzipSync } from "node:zlib";

/** The pieces as one array. A single piece is not copied. */
export function joinedBytes(pieces: readonly Uint8Array[]): Uint8Array {
  const [first, ...others] = pieces.filter(({ length }) => length > 0);
  return first !== undefined && others.length === 0 ? first : Buffer.concat(pieces);
}

/** Decompresses one small gzip file. */
export const gunzip = (bytes: Uint8Array): Uint8Array => asRangeError(() => gunzipSync(bytes));

/** Each input is decompressed at once, and may grow a thousandfold. */
const SLICE_BYTES = 32 * 1024;

/** Decompresses a gzip file of any size. An error of `pieces` is thrown as it is. */
export async function* gunzipped(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let hasSourceFailed = false;
  async function* source(): AsyncGenerator<BufferSource> {
    try {
      for await (const piece of pieces) {
        for (let at = 0; at < piece.length; at += SLICE_BYTES) {
          yield new Uint8Array(piece.subarray(at, at + SLICE_BYTES));
        }
      }
    } catch (error) {
      hasSourceFailed = true;
      throw error;
    }
  }
  try {
    yield* ReadableStream.from(source()).pipeThrough(new DecompressionStream("gzip"));
  } catch (error) {
    throw hasSourceFailed ? error : new RangeError("the gzip data is damaged", { cause: error });
  }
}

const SNAPPY_HEADER_BYTES = 16;
const LENGTH_BYTES = 4;
/** snappy-java writes blocks of 32 KiB. The limit keeps a damaged length from using up the memory. */
const LARGEST_BLOCK = 16 * 1024 ** 2;

/** Decompresses a stream of snappy-java: a header, and then blocks that each follow their length. */
export async function* unsnappied(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  // @ts-types="@types/snappyjs"
  const { default: snappy } = await import("snappyjs");
  let rest: Uint8Array = new Uint8Array(0);
  let at = SNAPPY_HEADER_BYTES;
  for await (const piece of pieces) {
    const bytes = Buffer.concat([rest, piece]);
    while (at + LENGTH_BYTES <= bytes.length) {
      const length = bytes.readUInt32BE(at);
      if (length > LARGEST_BLOCK) throw new RangeError("a block of the Snappy data is too long");
      const block = bytes.subarray(at + LENGTH_BYTES, at + LENGTH_BYTES + length);
      if (block.length < length) break;
      yield asRangeError(() => snappy.uncompress(block, LARGEST_BLOCK));
      at += LENGTH_BYTES + length;
    }
    rest = bytes.subarray(at);
    at = Math.max(0, at - bytes.length);
  }
  if (rest.length > 0) throw new RangeError("the Snappy data is cut short");
}

function asRangeError(decompress: () => Uint8Array): Uint8Array {
  try {
    return decompress();
  } catch (error) {
    throw new RangeError("the compressed data is damaged", { cause: error });
  }
}

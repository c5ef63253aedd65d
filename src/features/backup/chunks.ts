/**
 * Streams of bytes. Their producers reuse buffers, so a chunk is valid only until the next one is requested.
 *
 * @module
 */
import { createHash } from "node:crypto";

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
export type Sink = (chunk: Uint8Array) => void | Promise<void>;

export interface Digest {
  readonly bytes: number;
  readonly sha256: string;
}

/**
 * Passes the chunks through while measuring them. `end` is called with their total size and hash before the stream
 * ends, and may throw.
 */
export async function* measured(chunks: Chunks, end: (digest: Digest) => void): AsyncGenerator<Uint8Array> {
  const hash = createHash("sha256");
  let bytes = 0;
  for await (const chunk of chunks) {
    hash.update(chunk);
    bytes += chunk.length;
    yield chunk;
  }
  end({ bytes, sha256: hash.digest("hex") });
}

interface Block {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly isLast: boolean;
}

/**
 * Yields blocks of `size` bytes. The last block may be shorter, and is empty only for empty input. The memory of a
 * block is reused after `buffers` further blocks.
 */
export async function* blocks(chunks: Chunks, size: number, buffers = 1): AsyncGenerator<Block> {
  const ring: Uint8Array<ArrayBuffer>[] = [];
  let count = 0;
  let filled = 0;
  const current = (): Uint8Array<ArrayBuffer> => ring[count % buffers] ??= new Uint8Array(size);
  for await (const chunk of chunks) {
    for (let offset = 0; offset < chunk.length;) {
      if (filled === size) {
        yield { bytes: current(), isLast: false };
        count++;
        filled = 0;
      }
      const piece = chunk.subarray(offset, offset + size - filled);
      current().set(piece, filled);
      filled += piece.length;
      offset += piece.length;
    }
  }
  yield { bytes: current().subarray(0, filled), isLast: true };
}

/** Yields what `read` passes to its sink. If the iteration ends early, the sink throws, and the iteration waits for `read` to end. */
export async function* pulled(read: (sink: Sink) => Promise<void>): AsyncGenerator<Uint8Array> {
  const queue: { readonly chunk: Uint8Array; readonly used: PromiseWithResolvers<void> }[] = [];
  const unwanted = new Error("the rest of the file is not needed");
  let wake = (): void => {};
  let isOver = false;
  const reading = read((chunk) => {
    if (isOver) return Promise.reject(unwanted);
    const used = Promise.withResolvers<void>();
    queue.push({ chunk, used });
    wake();
    return used.promise;
  });
  const settled = reading.catch(() => {}).then(() => {
    isOver = true;
    wake();
  });
  try {
    for (;;) {
      const [next] = queue;
      if (next !== undefined) {
        yield next.chunk;
        queue.shift()?.used.resolve();
      } else if (isOver) return await reading;
      else await new Promise<void>((resolve) => wake = resolve);
    }
  } finally {
    isOver = true;
    for (const { used } of queue) used.reject(unwanted);
    await settled;
  }
}

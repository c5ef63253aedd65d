/**
 * Compresses a copy with zstd.
 *
 * @module
 */
import type { Transform } from "node:stream";
import { createZstdCompress, createZstdDecompress } from "../../state/zlib.ts";
import type { Chunks } from "./chunks.ts";
import { release } from "./transfer_memory.ts";

/** The parameter `ZSTD_c_compressionLevel`. */
const ZSTD_LEVEL = 100;
const CHUNK = 256 * 1024;

/**
 * Pipes chunks through a transform, and requests the next chunk only when the transform has used the last. The
 * iteration throws any error of the source or the transform.
 */
async function* through(chunks: Chunks, transform: Transform): AsyncGenerator<Uint8Array> {
  const ready: Uint8Array[] = [];
  let wake = (): void => {};
  let isBusy = false;
  // Collect the chunks from `data` events, because `transform.read()` would copy them into one buffer.
  transform.on("data", (chunk: Uint8Array) => {
    ready.push(chunk);
    transform.pause();
  });
  for (const event of ["data", "end", "error"]) transform.on(event, () => wake());
  async function* output(): AsyncGenerator<Uint8Array> {
    for (;;) {
      if (transform.errored) throw transform.errored;
      const chunk = ready.shift();
      if (chunk !== undefined) {
        yield chunk;
        // The transform fills each buffer from start to end, so free a buffer once its last chunk has been used.
        if (chunk.byteOffset + chunk.length === CHUNK) release(new Uint8Array(chunk.buffer));
      } else if (!isBusy || transform.readableEnded) return;
      else {
        await new Promise<void>((resolve) => {
          wake = resolve;
          transform.resume();
        });
      }
    }
  }
  try {
    for await (const chunk of chunks) {
      isBusy = true;
      transform.write(chunk, () => {
        isBusy = false;
        wake();
      });
      yield* output();
    }
    isBusy = true;
    transform.end();
    yield* output();
  } finally {
    transform.destroy();
  }
}

export const compressed = (chunks: Chunks): AsyncGenerator<Uint8Array> =>
  through(chunks, createZstdCompress({ chunkSize: CHUNK, params: { [ZSTD_LEVEL]: 1 } }));

export const decompressed = (chunks: Chunks): AsyncGenerator<Uint8Array> =>
  through(chunks, createZstdDecompress({ chunkSize: CHUNK }));

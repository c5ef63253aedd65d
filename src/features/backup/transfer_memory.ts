/**
 * Limits the memory of a transfer. V8 collects buffers only after about 64 MiB of them are garbage, and the allocator
 * keeps much of that. So a transfer frees its own buffers, and forces garbage collections for those of libraries. A
 * collection takes about 30 ms.
 *
 * @module
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const COLLECT_BYTES = 12 * 1024 ** 2;

let collect: (() => void) | undefined;
let pending = 0;

/** Chunks smaller than this are never freed, because they may belong to a buffer pool. */
const LARGE_CHUNK = 16 * 1024;

/** Frees the buffer of a large chunk, if the chunk fills the whole buffer. The chunk is empty afterwards. */
export function release({ buffer, length }: Uint8Array): void {
  if (length >= LARGE_CHUNK && length === buffer.byteLength && buffer instanceof ArrayBuffer) {
    buffer.transfer(0);
  }
}

/**
 * Returns a view of the bytes that `fetch` sends without copying them. The bytes must not change during the request.
 *
 * Deno 2.9 copies a body with `slice`, so the `slice` of this view returns the same memory. A stream would also avoid
 * the copy, but has no Content-Length.
 */
export function uncopied({ buffer, byteOffset, length }: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  function species(wanted: number): Uint8Array {
    return wanted === length ? new Uint8Array(buffer, byteOffset, length) : new Uint8Array(wanted);
  }
  const view = new Uint8Array(buffer, byteOffset, length);
  return Object.defineProperty(view, "constructor", { value: { [Symbol.species]: species } });
}

/**
 * Counts the bytes of buffers that cannot be freed directly, and forces a garbage collection when enough have
 * accumulated.
 */
export function countGarbage(bytes: number): void {
  pending += bytes;
  if (pending < COLLECT_BYTES) return;
  pending = 0;
  if (collect === undefined) {
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("globalThis.gc");
  }
  collect?.();
}

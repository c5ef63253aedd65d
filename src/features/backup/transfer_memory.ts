/**
 * Bounds the memory of a transfer. V8 collects buffers only after about 64 MiB of them are garbage, and the allocator keeps much
 * of that. So a transfer frees the buffers that it owns, and forces collections for those of a library. One takes about 30 ms.
 *
 * @module
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const COLLECT_BYTES = 12 * 1024 ** 2;

let collect: (() => void) | undefined;
let pending = 0;

/** A smaller chunk may be a part of a pool. */
const LARGE_CHUNK = 16 * 1024;

/** Frees the buffer of a large chunk that fills it. The chunk is empty afterwards. */
export function release({ buffer, length }: Uint8Array): void {
  if (length >= LARGE_CHUNK && length === buffer.byteLength && buffer instanceof ArrayBuffer) {
    buffer.transfer(0);
  }
}

/**
 * The same bytes as a body for `fetch`, which must not change until the request has ended. Deno 2.9 copies a body with `slice`, and
 * a stream has no Content-Length. The `slice` of this view returns the same memory, so that no part becomes garbage.
 */
export function uncopied({ buffer, byteOffset, length }: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  function species(wanted: number): Uint8Array {
    return wanted === length ? new Uint8Array(buffer, byteOffset, length) : new Uint8Array(wanted);
  }
  const view = new Uint8Array(buffer, byteOffset, length);
  return Object.defineProperty(view, "constructor", { value: { [Symbol.species]: species } });
}

/** Call this for each chunk whose buffers cannot be released. */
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

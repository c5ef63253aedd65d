/**
 * Bounds the memory of a transfer. V8 collects buffers only after about 64 MiB of them are garbage, and the allocator keeps much
 * of that. So a collection is forced more often; one takes about 30 ms.
 *
 * @module
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const COLLECT_BYTES = 12 * 1024 ** 2;

let collect: (() => void) | undefined;
let pending = 0;

/** Call this for each chunk of a transfer. */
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

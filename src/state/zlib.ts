/**
 * Functions of `node:zlib` that the runtime has, and that the version of Node's types which ssh2 needs does not declare.
 *
 * @module
 */
import type { Transform } from "node:stream";
import { createZstdCompress, createZstdDecompress } from "node:zlib";

declare module "node:zlib" {
  function createZstdCompress(options: { chunkSize: number; params: Record<number, number> }): Transform;
  function createZstdDecompress(options: { chunkSize: number }): Transform;
}

export { createZstdCompress, createZstdDecompress };

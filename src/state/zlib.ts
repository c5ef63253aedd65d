/**
 * Types for functions of `node:zlib`. The runtime has them, but the older version of Node's types that ssh2 needs does
 * not declare them.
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

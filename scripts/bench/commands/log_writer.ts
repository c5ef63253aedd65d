/**
 * A program that fills ZooKeeper's transaction log: `log_writer.ts ADDRESS COUNT BYTES` overwrites one znode COUNT times with
 * random values of that size. So the log grows, but the server's memory does not.
 *
 * @module
 */
import { randomBytes } from "node:crypto";
import { Buffer } from "node:buffer";
import { createRequest, inSession, int, text } from "../zookeeper_wire.ts";

const SET_DATA = 5;
const ANY_VERSION = -1;
const PATH = "/overwritten";
const SESSION_BYTES = 2_000_000;
const SESSION_MS = 60_000;

const [address = "", ...numbers] = Deno.args;
const [count = 0, bytes = 0] = numbers.map(Number);
const perSession = Math.ceil(SESSION_BYTES / bytes);
const setData = (): Uint8Array[] => [
  int(SET_DATA),
  text(PATH),
  Buffer.concat([int(bytes), randomBytes(bytes), int(ANY_VERSION)]),
];

await inSession(address, SESSION_MS, createRequest(PATH, new Uint8Array()));
for (let sent = 0; sent < count; sent += perSession) {
  await inSession(
    address,
    SESSION_MS,
    ...Array.from({ length: Math.min(perSession, count - sent) }, setData),
  );
}

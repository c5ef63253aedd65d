/** Large files over pipes, with a local shell in place of `ssh`. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { overPipes, type Spawn, uploadFile } from "../../../src/ssh/openssh/large_files.ts";
import type { Connection } from "../../../src/ssh/client.ts";
import { fetchFile } from "../../../src/ssh/session/download.ts";

const shell = (around: (command: string) => string = (command) => command): Spawn => (command) => {
  const process = new Deno.Command("sh", {
    args: ["-c", around(command)],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  return Promise.resolve({ process, kill: () => void Promise.try(() => process.kill()).catch(() => {}) });
};
const unused = () => Promise.reject(new Error("not used"));
const connection: Connection = { name: "n1", gone: undefined, full: false, exec: unused, close: unused };
const data = randomBytes(2_500_000);
const download = (spawn: Spawn, path: string, sink: (piece: Uint8Array) => void) =>
  fetchFile(overPipes(connection, spawn), path, sink, 60_000, { become: false, maxOutput: 1_000 });
const upload = (spawn: Spawn, path: string) =>
  uploadFile(spawn, path, ReadableStream.from([data.subarray(0, 9), data.subarray(9)]), 60_000, false);
const resultOf = (reply: Awaited<ReturnType<typeof download>>) =>
  "kind" in reply && reply.kind !== "exited" ? reply.kind : reply.code;

Deno.test("a file arrives unchanged in both directions, and each failure is reported", async () => {
  const dir = await Deno.makeTempDir();
  const path = `${dir}/it's a file`;
  const pieces: Buffer[] = [];
  try {
    assert.equal(resultOf(await upload(shell(), path)), 0);
    const greeting = shell((command) => `echo welcome; ${command}`);
    assert.equal(
      resultOf(await download(greeting, path, (piece) => void pieces.push(Buffer.from(piece)))),
      0,
    );
    assert.ok(Buffer.concat(pieces).equals(data));

    const broken = shell((command) => `${command}; exit 255`);
    assert.equal(resultOf(await download(broken, path, () => {})), "lost");
    assert.equal(resultOf(await upload(broken, path)), "lost");
    assert.equal(resultOf(await download(shell(), `${dir}/missing`, () => {})), 1);
    assert.equal(resultOf(await upload(shell(), `${dir}/missing/file`)), 2);
    await assert.rejects(download(shell(), path, () => assert.fail("the disk is full")), /the disk is full/);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});

Deno.test("a piece stays unchanged while a slow sink works on it, and the sink's late failure is reported", async () => {
  const path = await Deno.makeTempFile();
  const large = randomBytes(5_500_000);
  const pieces: Buffer[] = [];
  const pause = () => new Promise((done) => setTimeout(done, 30));
  try {
    await Deno.writeFile(path, large);
    const slow = (piece: Uint8Array) => pause().then(() => void pieces.push(Buffer.from(piece)));
    assert.equal(resultOf(await download(shell(), path, slow)), 0);
    assert.ok(Buffer.concat(pieces).equals(large));
    const failing = () => pause().then(() => assert.fail("the disk is full"));
    await assert.rejects(download(shell(), path, failing), /the disk is full/);
  } finally {
    await Deno.remove(path);
  }
});

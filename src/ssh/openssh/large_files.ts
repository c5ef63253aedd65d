/**
 * Moves large files through the pipes of a process of the system's `ssh`. The built-in client decrypts each packet in the
 * runtime, which takes about ten times the CPU time, and delays every other command on its connection.
 *
 * @module
 */
import pTimeout from "p-timeout";
import type { Reply } from "../../model/io/fleet.ts";
import {
  type Channel,
  type CommandEnd,
  type Connection,
  lost,
  type OutputSink,
  type Spawned,
} from "../client.ts";

const BLOCK = 1024 ** 2;
const SSH_FAILED = 255;

export type Spawn = (command: string) => Promise<Spawned>;

/** The same connection, but each command runs in its own process. The chunks of an output reuse two buffers. */
export const overPipes = (connection: Connection, spawn: Spawn): Connection => ({
  name: connection.name,
  gone: undefined,
  full: false,
  exec: async (command, receiver) => channelOver(await spawn(command), receiver),
  close: () => Promise.resolve(),
});

function channelOver({ process, kill }: Spawned, receiver: OutputSink): Channel {
  const input = process.stdin.getWriter();
  const ended = Promise.withResolvers<CommandEnd>();
  const abandon = (detail: string): void => {
    ended.resolve({ kind: "lost", detail });
    kill();
  };
  const errors = async (): Promise<void> => {
    for await (const piece of process.stderr) receiver.stderr(piece);
  };
  Promise.all([process.status, inBlocks(process.stdout, receiver.stdout), errors()]).then(
    ([{ code, signal }]) =>
      ended.resolve(
        code === SSH_FAILED || signal !== null
          ? { kind: "lost", detail: "the connection was closed" }
          : { kind: "exited", code },
      ),
    () => abandon("its output was not wanted any more"),
  );
  return {
    ended: ended.promise,
    // A write error is ignored here. If the process does not read its input, its exit code reports that.
    write: (bytes) => void input.write(bytes).catch(() => {}),
    end: () => void input.close().catch(() => {}),
    abandon,
  };
}

/** One buffer is filled while `take` works on the other. A pipe holds so little that `ssh` would stall otherwise. */
async function inBlocks(stream: ReadableStream<Uint8Array>, take: OutputSink["stdout"]): Promise<void> {
  const reader = stream.getReader({ mode: "byob" });
  let taking = Promise.resolve();
  try {
    for (let buffer = new ArrayBuffer(BLOCK), other = new ArrayBuffer(BLOCK), filled = 0;;) {
      const { value, done } = await reader.read(new Uint8Array(buffer, filled));
      if (value === undefined) break;
      buffer = value.buffer;
      filled += value.length;
      if (filled === BLOCK || (done && filled > 0)) {
        await taking;
        taking = Promise.resolve(take(new Uint8Array(buffer, 0, filled)));
        // A failure ends the wait for more input, and is thrown below.
        taking.catch(() => reader.cancel().catch(() => {}));
        [buffer, other, filled] = [other, buffer, 0];
      }
      if (done) break;
    }
    await taking;
  } finally {
    await reader.cancel();
  }
}

/** Writes a file on the node. The caller must verify the file, which may be incomplete. Rejects if `pieces` throws. */
export async function uploadFile(
  spawn: Spawn,
  path: string,
  pieces: AsyncIterable<Uint8Array>,
  timeoutMs: number,
  become: boolean,
): Promise<Reply> {
  // The startup files of the login shell may have read some of the input. Then nothing is written.
  const program = `read -r w && [ "$w" = quorate ] && IFS= read -r p && umask 077 && exec cat >"$p"`;
  const { process, kill } = await spawn(`${become ? "sudo -n " : ""}sh -c '${program}'`);
  const output = process.output();
  const input = process.stdin.getWriter();
  const write = (bytes: Uint8Array): Promise<boolean> => input.write(bytes).then(() => true, () => false);
  const timedOut = (): Reply => ({ kind: "timedOut", stdout: new Uint8Array(), stderr: new Uint8Array() });
  const send = async (): Promise<Reply> => {
    await write(new TextEncoder().encode(`quorate\n${path}\n`));
    for await (const piece of pieces) if (!await write(piece)) break;
    await input.close().catch(() => {});
    const { code, signal, stdout, stderr } = await output;
    return code === SSH_FAILED || signal !== null
      ? lost("the connection was closed")
      : { kind: "exited", code, stdout, stderr };
  };
  try {
    return await pTimeout(send(), { milliseconds: timeoutMs, fallback: timedOut });
  } finally {
    kill();
  }
}

/**
 * Streams a file from a node.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { type Connection, timedOut } from "../client.ts";
import { fetchInput, newTag } from "./login_shell_and_sudo.ts";
import { type ExecSettings, GRACE_MS, notStarted, withoutAnswer } from "./exec.ts";
import type { Reply, Trouble } from "../../model/io/fleet.ts";

/** Reads a file. Rejects if the sink throws. A `Trouble` means that the read has not started. */
export async function fetchFile(
  connection: Connection,
  path: string,
  sink: (piece: Uint8Array) => void | Promise<void>,
  timeoutMs: number,
  settings: ExecSettings,
): Promise<Reply | Trouble> {
  const tag = newTag();
  const input = fetchInput(tag, path, timeoutMs);
  const stderr: Uint8Array[] = [];
  let before: Buffer | undefined = Buffer.alloc(0); // the output before the tag; undefined after it
  let taken: Promise<void> = Promise.resolve();
  const deliver = (piece: Uint8Array) => {
    taken = (async () => await sink(piece))();
    taken.catch(() => {}); // rethrown below
    return taken;
  };
  const channel = await connection.exec(input.command(settings.become), {
    stdout(piece) {
      if (before === undefined) return deliver(piece);
      before = Buffer.concat([before, piece]);
      const at = before.indexOf(`${tag}\n`);
      if (at < 0) return;
      const rest = before.subarray(at + tag.length + 1);
      before = undefined;
      if (rest.length > 0) return deliver(rest);
    },
    stderr: (piece) => void stderr.push(piece),
  }, timeoutMs + GRACE_MS).catch((thrown) => notStarted(connection, thrown));
  if (!("ended" in channel)) return channel;
  const timer = setTimeout(
    () => channel.abandon("the download timed out"),
    timeoutMs + GRACE_MS,
  );
  const startedAt = performance.now();
  channel.write(input.bytes);
  channel.end();
  const ending = await channel.ended;
  clearTimeout(timer);
  await taken;
  const output = { stdout: new Uint8Array(), stderr: new Uint8Array(Buffer.concat(stderr)) };
  if (ending.kind === "exited" && timedOut(ending.code, startedAt, timeoutMs)) {
    return { kind: "timedOut", ...output };
  }
  return withoutAnswer(
    ending,
    before === undefined ? output : { ...output, stdout: before, begun: false },
    settings,
  );
}

/**
 * A shell on a node that answers each line with one line. It starts no process for an answer, and exits with its channel.
 *
 * @module
 */
import type { Dialog, Trouble } from "../../model/io/fleet.ts";
import type { Channel, Connection } from "../client.ts";
import { type ExecSettings, notStarted } from "./exec.ts";
import { dialogInput, newTag } from "./login_shell_and_sudo.ts";

const OPEN_MS = 30_000;
/** A login shell may print anything, but an answer is short. */
const LONGEST_LINE = 65_536;

/** Starts the shell; see `Fleet.converse`. A `Trouble` means that the script was not sent. */
export async function openDialog(
  connection: Connection,
  script: string,
  { become }: ExecSettings,
): Promise<Dialog | Trouble> {
  const tag = newTag();
  const input = dialogInput(tag, script);
  const decoder = new TextDecoder();
  let next = Promise.withResolvers<string | undefined>();
  let rest = "";
  let isOver = false;
  const stdout = (piece: Uint8Array): void => {
    const lines = (rest + decoder.decode(piece, { stream: true })).split("\n");
    rest = lines.pop()?.slice(-LONGEST_LINE) ?? "";
    for (const line of lines) {
      const at = line.indexOf(tag);
      if (at >= 0) next.resolve(line.slice(at + tag.length));
    }
  };
  let channel: Channel;
  try {
    channel = await connection.exec(input.command(become), { stdout, stderr: () => {} }, OPEN_MS);
  } catch (thrown) {
    return notStarted(connection, thrown);
  }
  void channel.ended.then(() => {
    isOver = true;
    next.resolve(undefined);
  });
  // busybox's `head -c` reads ahead, so no line is sent before the shell has printed its first line.
  const greeted = next.promise;
  channel.write(input.bytes);
  return {
    async ask(line) {
      await greeted;
      if (isOver) return undefined;
      next = Promise.withResolvers();
      channel.write(new TextEncoder().encode(`${line}\n`));
      return await next.promise;
    },
    close: () => channel.abandon("the dialog is over"),
  };
}

/**
 * Uploads a file to a node in chunks, under the node's lock, and verifies it against the hash in its step.
 *
 * @module
 */
import { dirname } from "node:path";
import { LARGE_FILE, type Reply, type Session } from "../../model/fleet.ts";
import { shellFor } from "../../node/shell.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { Acting } from "../../playbook/dsl/step.ts";
import { failedHere, said } from "./download.ts";
import type { ServiceRun } from "../outside.ts";
import type { Progress } from "./progress.ts";

const PIECE = 1024 * 1024;

/** Puts the file aside, verifies it, and gives it its name; a piece may be sent twice. */
export async function putFile(
  { outside }: ServiceRun,
  session: Session,
  { from, to, sha256 }: Extract<Acting, { do: "put" }>,
  timeoutMs: number,
  progress?: Progress,
): Promise<Reply> {
  const part = `${to}.part`;
  const functions = shellFor("quorate_part quorate_sync quorate_sha256", "");
  const until = outside.clock.now() + timeoutMs;
  const run = (script: string) =>
    session.run(script, { timeoutMs: Math.max(1, until - outside.clock.now()) });
  try {
    using file = await outside.store.open(from);
    const begun = await run(`umask 077; mkdir -p -- ${quote(dirname(to))} && : >${quote(part)}`);
    if (begun.kind !== "exited" || begun.code !== 0) return begun;
    const pieceAt = (at: number): Promise<Uint8Array> => {
      progress?.(at, file.size);
      return file.read(at, Math.min(PIECE, file.size - at));
    };
    const pieces = async function* (): AsyncIterable<Uint8Array> {
      // The next piece is read while this one is sent.
      let next = pieceAt(0);
      for (let at = PIECE; at < file.size; at += PIECE) {
        const piece = await next;
        (next = pieceAt(at)).catch(() => {});
        yield piece;
      }
      yield await next;
    };
    const streamed = file.size < LARGE_FILE
      ? undefined
      : await outside.fleet.upload?.(session.node, part, pieces(), { timeoutMs });
    if (streamed !== undefined && (streamed.kind !== "exited" || streamed.code !== 0)) return streamed;
    for (let at = 0; streamed === undefined && at < file.size; at += PIECE) {
      const piece = (await pieceAt(at)).toBase64();
      const reply = await run(`${functions}\nquorate_part ${quote(part)} ${at} <<'END'\n${piece}\nEND\n`);
      if (reply.kind !== "exited" || reply.code !== 0) return reply;
    }
    const summed = await run(`${functions}\nquorate_sync ${quote(part)} && quorate_sha256 ${quote(part)}`);
    if (summed.kind !== "exited" || summed.code !== 0) return summed;
    const there = new TextDecoder().decode(summed.stdout).slice(0, 64);
    if (there !== sha256) {
      return {
        ...said(1, "", `${from} should have the SHA-256 ${sha256}, but the uploaded file has ${there}`),
        here:
          `compare both hashes with the output of \`sha256sum ${from}\` on this machine; the next run uploads the file again`,
      };
    }
    return await run(`mv -f -- ${quote(part)} ${quote(to)}`);
  } catch (error) {
    return failedHere(from, error);
  }
}

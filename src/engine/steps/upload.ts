/**
 * Uploads a file to a node in chunks, under the node's lock, and verifies it against the hash in its step.
 *
 * @module
 */
import { dirname } from "node:path";
import { advise } from "../../model/advice/advise.ts";
import { LARGE_FILE, type Reply, type Session, type SystemLogEntry } from "../../model/io/fleet.ts";
import { shellFor } from "../../node/shell.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { Acting } from "../../playbook/dsl/step.ts";
import { failedHere, localReply } from "./download.ts";
import type { ServiceRun } from "../outside.ts";
import type { Progress } from "./progress.ts";

const CHUNK_BYTES = 1024 * 1024;

/** Writes a temporary file, verifies it, and renames it. Each chunk has its offset, so sending it twice does no harm. */
export async function putFile(
  { outside }: ServiceRun,
  session: Session,
  { from, to, sha256 }: Extract<Acting, { do: "put" }>,
  timeoutMs: number,
  progress?: Progress,
  entry?: SystemLogEntry,
): Promise<Reply> {
  const part = `${to}.part`;
  const functions = shellFor("quorate_part quorate_sync quorate_sha256", "");
  const deadline = outside.clock.now() + timeoutMs;
  // The first script logs the start, and the last one the success. Any of them logs its failure.
  const run = (script: string, place?: "first" | "last") =>
    session.run(script, {
      timeoutMs: Math.max(1, deadline - outside.clock.now()),
      ...entry &&
        { log: { ...entry, isContinued: place !== "first", ...place !== "last" && { unfinishedCode: 0 } } },
    });
  try {
    using file = await outside.store.open(from);
    const created = await run(`umask 077; mkdir -p -- ${quote(dirname(to))} && : >${quote(part)}`, "first");
    if (created.kind !== "exited" || created.code !== 0) return created;
    const chunkAt = (offset: number): Promise<Uint8Array> => {
      progress?.(offset, file.size);
      return file.read(offset, Math.min(CHUNK_BYTES, file.size - offset));
    };
    const chunks = async function* (): AsyncIterable<Uint8Array> {
      // The next chunk is read while this one is sent.
      let next = chunkAt(0);
      for (let offset = CHUNK_BYTES; offset < file.size; offset += CHUNK_BYTES) {
        const chunk = await next;
        next = chunkAt(offset);
        // Avoid an unhandled rejection. An error is thrown when the chunk is awaited.
        next.catch(() => {});
        yield chunk;
      }
      yield await next;
    };
    const streamed = file.size < LARGE_FILE
      ? undefined
      : await outside.fleet.upload?.(session.node, part, chunks(), { timeoutMs });
    if (streamed !== undefined && (streamed.kind !== "exited" || streamed.code !== 0)) return streamed;
    // A small file goes through the session, and so does any file if the fleet cannot stream it.
    for (let offset = 0; streamed === undefined && offset < file.size; offset += CHUNK_BYTES) {
      const chunk = (await chunkAt(offset)).toBase64();
      const reply = await run(`${functions}\nquorate_part ${quote(part)} ${offset} <<'END'\n${chunk}\nEND\n`);
      if (reply.kind !== "exited" || reply.code !== 0) return reply;
    }
    const checksum = await run(`${functions}\nquorate_sync ${quote(part)} && quorate_sha256 ${quote(part)}`);
    if (checksum.kind !== "exited" || checksum.code !== 0) return checksum;
    const uploaded = new TextDecoder().decode(checksum.stdout).slice(0, 64);
    if (uploaded !== sha256) {
      return {
        ...localReply(
          1,
          "",
          `${from} should have the SHA-256 ${sha256}, but the uploaded file has ${uploaded}`,
        ),
        here: advise(
          { compare: `both hashes with the output of \`sha256sum ${from}\``, on: "this machine" },
          { note: "the next run uploads the file again" },
        ),
      };
    }
    return await run(`mv -f -- ${quote(part)} ${quote(to)}`, "last");
  } catch (error) {
    return failedHere(from, error);
  }
}

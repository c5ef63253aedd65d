/**
 * Stores copies in a directory on another host. Quorate connects to it as to a node, but without `sudo`.
 *
 * @module
 */
import type { Reply } from "../../model/io/fleet.ts";
import { shellFor } from "../../node/shell.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { sshFleet } from "../../ssh/mod.ts";
import { blocks, type Chunks, measured } from "./chunks.ts";
import type { Destination } from "./copy_target.ts";
import { isManifest } from "./manifest.ts";
import type { Backups } from "./records.ts";
import { CLEAN_UP_MS, limited, OPERATION_MS } from "./time_limit.ts";
import shell from "./copy_over_ssh.sh" with { type: "text" };

const BLOCK = 3 * 1024 ** 2;
const TRANSFER_MS = 86_400_000;
/** How long a script gets to report its own timeout. */
const REPLY_MS = 60_000;
const NO_ANSWER = "the host did not answer in time";

export function sshDirectory(
  url: string,
  { ssh: { become: _, ...common }, surroundings }: Backups,
  stop?: AbortSignal,
): Destination {
  const { username, hostname, port, pathname } = new URL(url);
  const dir = decodeURIComponent(pathname);
  const host = hostname.replace(/^\[|\]$/g, "");
  const ssh = { ...common, ...username && { user: username }, ...port && { port: Number(port) } };
  const fleet = sshFleet([{ name: host, host, ssh }], surroundings === undefined ? {} : { surroundings });
  const run = async (script: string): Promise<string> => {
    if (stop?.aborted) throw new Error("stopped");
    const running = fleet.run(host, script, { timeoutMs: OPERATION_MS });
    return outputOf(await limited(running, OPERATION_MS + REPLY_MS, stop));
  };
  const path = (file: string): string => quote(`${dir}/${file}`);

  /** Streams a file through the system's `ssh`. Returns false, without consuming any piece, if that is not possible. */
  async function stream(file: string, pieces: Chunks): Promise<boolean> {
    const stalled = Promise.withResolvers<never>();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const startStallTimer = () =>
      timer = setTimeout(() => stalled.reject(new Error(NO_ANSWER)), OPERATION_MS);
    async function* watched(): AsyncGenerator<Uint8Array> {
      for await (const piece of pieces) {
        startStallTimer();
        try {
          yield piece;
        } finally {
          clearTimeout(timer);
        }
      }
      startStallTimer();
    }
    try {
      const sending = fleet.upload?.(host, `${dir}/${file}`, watched(), { timeoutMs: TRANSFER_MS });
      const reply = await limited(Promise.race([sending, stalled.promise]), TRANSFER_MS, stop);
      if (reply !== undefined) outputOf(reply);
      return reply !== undefined;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Uploads a file. Streaming needs another SSH login, so it is only tried for files of more than one block. */
  async function send(file: string, chunks: Chunks): Promise<void> {
    const fileBlocks = blocks(chunks, BLOCK);
    for await (const { bytes, isLast } of fileBlocks) {
      const withRest = async function* (): AsyncGenerator<Uint8Array> {
        yield bytes;
        for await (const block of fileBlocks) yield block.bytes;
      };
      if (!isLast && await stream(file, withRest())) return;
      for await (const block of withRest()) {
        await run(`base64 -d >>${path(file)} <<'END'\n${block.toBase64()}\nEND\n`);
      }
    }
  }

  return {
    list: async () => (await run(`${shell}\nquorate_list_copies ${quote(dir)}`)).split("\n"),
    async write(file, chunks) {
      const part = path(`${file}.part`);
      try {
        await run(`umask 077 && mkdir -p -- ${quote(dir)} && rm -f -- ${part} && set -C && : >${part}`);
        let sentHash = "";
        await send(`${file}.part`, measured(chunks, ({ sha256 }) => sentHash = sha256));
        const stored = await run(
          `${shellFor("quorate_sha256", "")}sync -- ${part} && quorate_sha256 ${part}`,
        );
        if (stored.slice(0, 64) !== sentHash) throw new Error(`${file} arrived with another SHA-256`);
        await run(`mv -f -- ${part} ${path(file)} && sync -- ${quote(dir)}`);
      } catch (error) {
        await limited(fleet.run(host, `rm -f -- ${part}`, { timeoutMs: CLEAN_UP_MS }), CLEAN_UP_MS)
          .catch(() => {});
        throw error;
      }
    },
    async read(file, sink) {
      const options = { timeoutMs: TRANSFER_MS, isLarge: !isManifest(file) };
      outputOf(await limited(fleet.fetch(host, `${dir}/${file}`, sink, options), TRANSFER_MS, stop));
    },
    remove: async (file) => void await run(`rm -f -- ${path(file)}`),
    [Symbol.asyncDispose]: () => fleet.close(),
  };
}

function outputOf(reply: Reply): string {
  if (reply.kind === "unreachable") throw new Error(`${reply.trouble.detail}; ${reply.trouble.unblock}`);
  if (reply.kind === "lost") throw new Error(`the connection was lost: ${reply.detail}`);
  if (reply.kind === "timedOut") throw new Error(NO_ANSWER);
  const text = new TextDecoder().decode(reply.code === 0 ? reply.stdout : reply.stderr);
  if (reply.code !== 0) throw new Error(text.trim().split("\n").at(-1) || `exit code ${reply.code}`);
  return text;
}

/**
 * Copies in a directory of another host, which is reached like a node, but without `sudo`.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { Reply } from "../model/fleet.ts";
import { quote } from "../playbook/dsl/render.ts";
import { sshFleet } from "../ssh/mod.ts";
import { blocks, type Destination } from "./copy_target.ts";
import { isManifest } from "./manifest.ts";
import type { Backups } from "./records.ts";
import shell from "./copy_over_ssh.sh" with { type: "text" };

const BLOCK = 3 * 1024 ** 2;

export function sshDirectory(
  url: string,
  { ssh: { become: _, ...common }, surroundings }: Backups,
): Destination {
  const { username, hostname, port, pathname } = new URL(url), dir = decodeURIComponent(pathname);
  const host = hostname.replace(/^\[|\]$/g, "");
  const ssh = { ...common, ...username && { user: username }, ...port && { port: Number(port) } };
  const fleet = sshFleet([{ name: host, host, ssh }], surroundings === undefined ? {} : { surroundings });
  const run = async (script: string): Promise<string> =>
    outputOf(await fleet.run(host, script, { timeoutMs: 300_000 }));
  const path = (file: string): string => quote(`${dir}/${file}`);
  return {
    list: async () => (await run(`${shell}\nquorate_list_copies ${quote(dir)}`)).split("\n"),
    async write(file, chunks) {
      const part = path(`${file}.part`), hash = createHash("sha256");
      await run(`umask 077 && mkdir -p -- ${quote(dir)} && rm -f -- ${part} && set -C && : >${part}`);
      try {
        for await (const block of blocks(chunks, BLOCK)) {
          hash.update(block);
          await run(`base64 -d >>${part} <<'END'\n${block.toBase64()}\nEND\n`);
        }
        const stored = await run(`sync -- ${part} && sha256sum <${part}`);
        if (!stored.startsWith(hash.digest("hex"))) throw new Error(`${file} arrived with another SHA-256`);
        await run(`mv -f -- ${part} ${path(file)} && sync -- ${quote(dir)}`);
      } catch (error) {
        await run(`rm -f -- ${part}`).catch(() => {});
        throw error;
      }
    },
    read: async (file, sink) =>
      void outputOf(
        await fleet.fetch(host, `${dir}/${file}`, sink, {
          timeoutMs: 86_400_000,
          isLarge: !isManifest(file),
        }),
      ),
    remove: async (file) => void await run(`rm -f -- ${path(file)}`),
    [Symbol.asyncDispose]: () => fleet.close(),
  };
}

function outputOf(reply: Reply): string {
  if (reply.kind === "unreachable") throw new Error(`${reply.trouble.detail}; ${reply.trouble.unblock}`);
  if (reply.kind === "lost") throw new Error(`the connection was lost: ${reply.detail}`);
  if (reply.kind === "timedOut") throw new Error("the host did not answer in time");
  const text = new TextDecoder().decode(reply.code === 0 ? reply.stdout : reply.stderr);
  if (reply.code !== 0) throw new Error(text.trim().split("\n").at(-1) || `exit code ${reply.code}`);
  return text;
}

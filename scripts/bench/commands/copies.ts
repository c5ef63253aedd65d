/**
 * Presents one real cluster as many. Two cores cannot check hundreds of members within the timeouts of a check.
 *
 * The names of a copy, of its nodes and of its hosts all contain one word, such as `svc017`. A script for a copy is sent to the
 * original with the original's word, and the reply is translated back. Equal scripts are sent only once, so hosts and SSH cost as
 * much as for one service, while Quorate does all other work for each copy.
 *
 * @module
 */
import type { Fleet, Reply } from "../../../src/model/io/fleet.ts";

/** All names have the same length, because the document of a check states the size of each answer. */
export const copyName = (index: number): string => `svc${`${index}`.padStart(3, "0")}`;
export const ORIGINAL = copyName(0);

/** The name of a copy's node on this test host, and its address. */
export const nodeOf = (copy: string, host: string) => ({
  name: `${copy}-${host}`,
  host: `${host}.${copy}.test`,
});

/** A fleet with the nodes of all copies. It only runs scripts, so a command that would take a lock fails. */
export function copiesOf(original: Fleet): Fleet {
  const replies = new Map<string, Promise<Reply>>();
  const refuse = () => Promise.reject(new Error("A copy of a cluster can only be checked"));
  return {
    async run(node, script, options) {
      const copy = node.slice(0, ORIGINAL.length);
      const [realNode, realScript] = [node.replace(copy, ORIGINAL), script.replaceAll(copy, ORIGINAL)];
      const reply = await replies.getOrInsertComputed(
        `${realNode} ${realScript}`,
        () => original.run(realNode, realScript, options),
      );
      return reply.kind === "exited" ? { ...reply, stdout: translated(reply.stdout, copy) } : reply;
    },
    lock: refuse,
    fetch: refuse,
    close: () => original.close(),
  };
}

/** The document of a check has its answers in base64. */
function translated(stdout: Uint8Array, copy: string): Uint8Array {
  const renamed = (text: string): string => text.replaceAll(ORIGINAL, copy);
  const text = new TextDecoder().decode(stdout)
    .replace(/(?<="bytes":")[^"]*/g, (answers) => btoa(renamed(atob(answers))));
  return new TextEncoder().encode(renamed(text));
}

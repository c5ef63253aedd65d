/**
 * Stores the notes that a member has come back, as files in a node's /run. Each holds the node's uptime, so no clock
 * change affects its age, and a reboot deletes it.
 *
 * @module
 */
import type { ReturnNotes } from "../engine/outside.ts";
import type { Fleet } from "../model/io/fleet.ts";
import { quote } from "../playbook/dsl/render.ts";
import { fileNameOf } from "../state/paths.ts";

const TIMEOUT_MS = 5_000;

export function returnNotes(fleet: Fleet, service: string): ReturnNotes {
  const file = (node: string): string => quote(`/run/quorate/${fileNameOf(`${service}:${node}`)}.returned`);
  const run = (on: string, script: string) => fleet.run(on, script, { timeoutMs: TIMEOUT_MS });
  return {
    async write(on, node) {
      const reply = await run(on, `umask 077; mkdir -p /run/quorate && cat /proc/uptime >${file(node)}`);
      return reply.kind === "exited" && reply.code === 0;
    },
    async ageMs(on, node) {
      const reply = await run(on, `[ ! -e ${file(node)} ] || cat ${file(node)} /proc/uptime`);
      if (reply.kind !== "exited" || reply.code !== 0) return undefined;
      if (reply.stdout.length === 0) return Infinity;
      const [then = NaN, now = NaN] = new TextDecoder().decode(reply.stdout).split("\n").map(parseFloat);
      return now >= then ? (now - then) * 1000 : undefined;
    },
  };
}

/**
 * Measures the data of a service on a node.
 *
 * @module
 */
import type { Fleet } from "../model/io/fleet.ts";
import { quote } from "../playbook/dsl/render.ts";

/** The disk usage of a directory in bytes. Undefined if the node does not answer. */
export const dataSize = (fleet: Pick<Fleet, "run">, node: string, dir: string): Promise<number | undefined> =>
  measure(fleet, node, `du -sk -- ${quote(`${dir}/`)}`);

/**
 * The disk usage of Quorate's snapshots and temporary copies of the data on a node. `quorate_next` puts a copy next to
 * the data directory, or inside it.
 */
export function copiesSize(
  fleet: Pick<Fleet, "run">,
  node: string,
  { name, dataDir }: { readonly name: string; readonly dataDir: string },
): Promise<number | undefined> {
  const copies = ["next", "test"].map((kind) => `"$dir".quorate-${kind} "$dir"/.quorate-${kind}*`).join(" ");
  const snapshots = quote(`/var/lib/quorate/${name}/`);
  return measure(
    fleet,
    node,
    `dir=$(readlink -f -- ${quote(dataDir)}); du -sck -- ${snapshots} ${copies} | tail -n 1`,
  );
}

/** Runs `du` on a node, and ignores its exit code. It fails if a file disappears meanwhile, but still prints the sum. */
async function measure(fleet: Pick<Fleet, "run">, node: string, script: string): Promise<number | undefined> {
  const reply = await fleet.run(node, script, { timeoutMs: 10_000 });
  const kib = reply.kind === "exited" ? parseInt(new TextDecoder().decode(reply.stdout)) : NaN;
  return Number.isNaN(kib) ? undefined : 1024 * kib;
}

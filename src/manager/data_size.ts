/**
 * Measures the data of a service on a node.
 *
 * @module
 */
import type { Fleet } from "../model/fleet.ts";
import { quote } from "../playbook/dsl/render.ts";

/** The disk usage of a directory in bytes. Undefined if the node does not answer. */
export const dataSize = (fleet: Pick<Fleet, "run">, node: string, dir: string): Promise<number | undefined> =>
  measure(fleet, node, `du -sk -- ${quote(`${dir}/`)}`);

/** The same for Quorate's snapshots and temporary copies of the data. `quorate_next` puts a copy beside the directory, or into it. */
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

/** `du` fails if a file is missing or is renamed meanwhile, but still prints the sum. */
async function measure(fleet: Pick<Fleet, "run">, node: string, script: string): Promise<number | undefined> {
  const reply = await fleet.run(node, script, { timeoutMs: 10_000 });
  const kib = reply.kind === "exited" ? parseInt(new TextDecoder().decode(reply.stdout)) : NaN;
  return Number.isNaN(kib) ? undefined : 1024 * kib;
}

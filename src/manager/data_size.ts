/**
 * Measures the data of a service on a node.
 *
 * @module
 */
import type { Fleet } from "../model/fleet.ts";
import { quote } from "../playbook/dsl/render.ts";

/** The disk usage of a directory in bytes. Undefined if the node does not answer. */
export async function dataSize(fleet: Fleet, node: string, dir: string): Promise<number | undefined> {
  // `du` fails if a file is renamed meanwhile, but still prints the sum.
  const reply = await fleet.run(node, `du -sk -- ${quote(`${dir}/`)}`, { timeoutMs: 10_000 });
  const kib = reply.kind === "exited" ? parseInt(new TextDecoder().decode(reply.stdout)) : NaN;
  return Number.isNaN(kib) ? undefined : 1024 * kib;
}

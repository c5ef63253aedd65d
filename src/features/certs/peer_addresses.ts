/**
 * Finds the IP addresses for the certificate of a node whose address is a name. The other nodes resolve that name, because
 * they verify the certificate, and because a node must not choose its own identity.
 *
 * @module
 */
import type { Fleet } from "../../model/io/fleet.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { quote } from "../../playbook/dsl/render.ts";
import { canonicalIp, isLoopbackAddress } from "../../playbook/formats/ip_address.ts";

const TIMEOUT_MS = 15_000;

/** The addresses on which all answering nodes agree. A single node resolves its own name. */
export async function peerAddressesOf(
  fleet: Pick<Fleet, "run">,
  node: HostNode,
  nodes: readonly HostNode[],
): Promise<readonly string[]> {
  if (canonicalIp(node.address) !== undefined) return [node.address];
  const others = nodes.filter(({ name }) => name !== node.name);
  const script = `getent ahosts ${quote(node.address)}`;
  const replies = await Promise.all(
    (others.length === 0 ? [node] : others).map(({ name }) =>
      fleet.run(name, script, { timeoutMs: TIMEOUT_MS })
    ),
  );
  const answers = replies.flatMap((reply) => {
    if (reply.kind !== "exited" || reply.code !== 0) return [];
    const hosts: readonly string[] = new TextDecoder().decode(reply.stdout).match(/^\S+/gm) ?? [];
    return [hosts.flatMap((host) => canonicalIp(host) ?? [])];
  });
  return [...new Set(answers[0])].filter((address) =>
    !isLoopbackAddress(address) && answers.every((answer) => answer.includes(address))
  );
}

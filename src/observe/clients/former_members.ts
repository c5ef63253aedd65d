/**
 * Remembers the removed voters that nobody has seen stopped. Such a process keeps connecting to its former peers, which
 * looks like a client if the service has one port for both. Its host is usually no longer in the config.
 *
 * @module
 */
import type { ClientRecord, FormerVoter, VoterAddress } from "../../model/network/clients.ts";
import { hostsOfNode, type ObservedTarget } from "../../rules/clients/lists.ts";

/** Most removed hosts never return, and a client may get their address. */
const FORGET_AFTER_MS = 30 * 86_400_000;

/** The former voters after a check that finds these voters `removed`. Undefined if there is none. */
export function formerVotersAfter(
  { formerVoters = [], addresses }: Pick<ClientRecord, "formerVoters" | "addresses">,
  removed: readonly VoterAddress[],
  { target, seen, wallMs }: ObservedTarget & { readonly wallMs: number },
): readonly FormerVoter[] | undefined {
  // From now on, a connection from one of these hosts is that of a real client. A process with other work, such as a
  // Kafka broker, is one.
  const withoutMember = target.nodes.filter(({ name }) => {
    const facts = seen.nodes[name];
    return facts?.reached === true && (facts.process === "no" || facts.sharesProcess === true);
  }).flatMap((node) => hostsOfNode(node, addresses));
  const remaining = [...formerVoters, ...removed.map(({ hosts }) => ({ hosts, removedMs: wallMs }))]
    .filter(({ removedMs }) => wallMs - removedMs < FORGET_AFTER_MS)
    .filter(({ hosts }) => !hosts.some((host) => withoutMember.includes(host)));
  return remaining.length === 0 ? undefined : remaining;
}

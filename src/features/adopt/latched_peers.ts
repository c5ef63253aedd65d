/**
 * Finds the peers of a member that Quorate has managed, from its latch. Without a config, the name of its service is unknown, so
 * the data directory selects the latch.
 *
 * @module
 */
import { endpointIn } from "../../model/network/endpoint.ts";
import type { Latch } from "../../model/facts/node.ts";
import { readLatch } from "../../node/marks.ts";
import type { Asks } from "../../playbook/contract/plugin.ts";

/** The probe's shell line that prints the latches of all services. */
export const ASK_LATCHES = "ask all-latches 3 cat /var/lib/quorate/*/latch";

/** Splits the concatenated latches. Every mark file begins with the line `quorate=1`. */
const BEFORE_EACH_MARK = /^(?=quorate=1$)/m;

/** The addresses of the voters in the latches of this data directory. Like settings, they may be outdated. */
export function latchedPeers(asks: Asks | undefined, dataPath: string | undefined): readonly string[] {
  const answer = asks?.["all-latches"];
  if (answer === undefined) return [];
  return answer.out.split(BEFORE_EACH_MARK).flatMap((text) => {
    const latch = readLatch({ ...answer, out: text });
    return typeof latch === "object" && latch.dataPath === dataPath ? voterAddresses(latch) : [];
  });
}

/**
 * The addresses of a latch's voters. It takes the first roster entry of each node, because a former member with the
 * same node name may follow.
 */
function voterAddresses({ voters, roster = [] }: Latch): readonly string[] {
  const entries = voters.flatMap((voter) => roster.find(({ node }) => node === voter) ?? []);
  return entries.flatMap(({ peerUrl }) => endpointIn(peerUrl)?.host ?? []);
}

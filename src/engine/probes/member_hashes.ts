/**
 * Asks the voters for the hashes of their data (S27). etcd answers no request while it computes one (`hashByRev` holds the lock that
 * every commit needs, 3.5 to 3.7). With a large database that is long enough for clients to notice, so the members take turns.
 *
 * @module
 */
import type { Fingerprints } from "../../model/history/divergence.ts";
import type { Fingerprint, HostNode } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";
import type { ServiceRun } from "../outside.ts";

export interface ServingVoter {
  readonly member: Member;
  readonly node: HostNode;
}

const LARGE_BYTES = 1_000_000_000;

export const hasLargeDatabase = ({ nodes }: Observation): boolean =>
  Object.values(nodes).some(({ view }) => (view?.database?.bytes ?? 0) >= LARGE_BYTES);

/**
 * Requests the hashes of the members' data. A member is not asked if its turn would begin after `until` (monotonic
 * clock).
 */
export async function fetchHashes(
  { service, outside }: ServiceRun,
  seen: Observation,
  asked: readonly ServingVoter[],
  until: number,
): Promise<Fingerprints> {
  const ask = async ({ member, node }: ServingVoter) =>
    [member.id, await outside.checks.fingerprints(service, node, seen)] as const;
  if (!hasLargeDatabase(seen)) return Object.fromEntries(await Promise.all(asked.map(ask)));
  const entries: (readonly [string, readonly Fingerprint[]])[] = [];
  // Ask the leader first, before the time runs out, because a new member copies the leader's data.
  const leaderFirst = asked.toSorted((a, b) => Number(b.member.leader) - Number(a.member.leader));
  for (const voter of leaderFirst) {
    if (outside.clock.now() <= until) entries.push(await ask(voter));
  }
  return Object.fromEntries(entries);
}

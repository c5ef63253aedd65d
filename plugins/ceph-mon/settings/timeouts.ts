/**
 * How long the monitors take to form a quorum without one that has failed. They give it up when its lease or a write has
 * timed out, and the election then waits for its vote (Paxos.cc, Elector.cc).
 *
 * @module
 */
import type { NodeFacts, Settings } from "quorate";

/** The settings that decide that time, with Ceph's defaults. */
const TIMEOUTS = {
  mon_lease: 5,
  mon_lease_ack_timeout_factor: 2,
  mon_accept_timeout_factor: 2,
  mon_election_timeout: 5,
} as const;

/** The usual time limit of a command in commands.sh, in seconds. */
const USUAL_LIMIT_S = 8;
/** The `ceph` program needs up to 2 s to start, to log in, and to get the answer to a removal. */
const LEAST_LIMIT_S = 3;
/** The time between the write that tests the quorum and the start of the next command. */
const GAP_S = 2;

function newQuorumS(settings: Settings, choose: (...factors: number[]) => number): number {
  const valueOf = (name: keyof typeof TIMEOUTS): number => Number(settings[name]) || TIMEOUTS[name];
  const factor = choose(valueOf("mon_lease_ack_timeout_factor"), valueOf("mon_accept_timeout_factor"));
  return valueOf("mon_lease") * factor + valueOf("mon_election_timeout");
}

/** The longest time until the others serve again. Short timeouts do not lower it, because the monitors also probe. */
export const electionMs = (settings: Settings): number =>
  1000 * Math.max(newQuorumS(settings, Math.max), newQuorumS({}, Math.max));

/**
 * The time limit of `mon remove` in seconds, if it has to be shorter than usual. A command that is still waiting when a
 * new quorum has formed would be carried out by monitors that the rules have not judged.
 */
export function removalLimitS(members: readonly NodeFacts[]): number | undefined {
  const soonest = Math.min(...members.map(({ settings = {} }) => newQuorumS(settings, Math.min)));
  const limit = Math.max(LEAST_LIMIT_S, Math.floor(soonest - GAP_S));
  return limit < USUAL_LIMIT_S ? limit : undefined;
}

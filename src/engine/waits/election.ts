/**
 * Distinguishes an election from a lost quorum. A single check cannot do that, because in both cases the members run
 * and report no leader.
 *
 * @module
 */
import type { Input } from "../../classify/input.ts";
import { recentFailedStarts } from "../../classify/no_quorum/lost_quorum.ts";
import { countVoters } from "../../classify/no_quorum/voter_count.ts";
import { causesIn } from "../../model/problems/causes.ts";
import { hasFailed } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { electionLimitMs } from "../../observe/election_limits.ts";
import { isFrozen } from "../../rules/quorum/s24_unknown_quorum.ts";
import { pollPause } from "../view/poll_pause.ts";
import type { View } from "../view/view.ts";

const POLL_MS = 200;

/** If no quorum is seen although a majority runs, checks again until that changes or the time for an election is over. */
export async function afterElection(view: View, input: Input, stop?: AbortSignal): Promise<Observation> {
  let { seen } = input;
  const { clock } = view.run.outside;
  const limitMs = electionLimitMs(view.run, seen);
  const startedAt = clock.now();
  let waitedMs = 0;
  while (waitedMs < limitMs && !stop?.aborted && mayBeElecting({ ...input, seen })) {
    await clock.sleep(pollPause(waitedMs, POLL_MS), stop);
    // Only a check that begins after the limit shows that the election has outlasted it.
    waitedMs = clock.now() - startedAt;
    view.invalidate();
    seen = await view.observe();
  }
  return seen;
}

/** Whether enough members run that an election in progress would explain the missing leader. */
export function mayBeElecting(input: Input): boolean {
  const { seen, startedWithoutQuorum = recentFailedStarts(input) } = input;
  if (seen.state === "held" || seen.state === "never-formed") return false;
  const isKnownToLast = causesIn(seen) !== undefined || startedWithoutQuorum.length > 0;
  if (isKnownToLast) return false;
  const { running, needed } = countVoters({ ...input, mayWait: true });
  return running.filter(({ name }) => canVote(seen.nodes[name])).length >= needed;
}

export function canVote(facts: NodeFacts | undefined): boolean {
  if (facts?.process !== "yes" || isFrozen(facts)) return false;
  return !hasFailed(facts);
}

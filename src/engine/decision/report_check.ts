/**
 * The check behind `status`, `audit` and `init`. It waits for an election only while the members' logs show that one
 * may still be in progress. No change depends on this check, so `apply` and `recover` keep their own waits.
 *
 * @module
 */
import { isStarting } from "../../model/facts/member_process.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { withoutElectionWait } from "../../node/check.ts";
import { leaderlessQuestion } from "../../node/disturbance_log.ts";
import { electionLimitMs } from "../../observe/election_limits.ts";
import { outputOf } from "../../playbook/checks/answers.ts";
import { canVote, mayBeElecting } from "../waits/election.ts";
import { pollPause } from "../view/poll_pause.ts";
import type { ServiceRun } from "../outside.ts";
import { type Checked, checkReadOnly, checkWithoutWaiting, type OnHealthy } from "./read_only_check.ts";

const POLL_MS = 500;

/**
 * Checks a service for a report. `lostMs` is how long earlier checks of this command have found no quorum. With
 * `Infinity`, it never waits for an election.
 */
export async function checkForReport(run: ServiceRun, lostMs = 0, onHealthy?: OnHealthy): Promise<Checked> {
  const quick = { ...run, service: withoutElectionWait(run.service) };
  const mayChange = ({ input }: Checked): boolean => mayBeElecting(input);
  let checked = await checkWithoutWaiting(quick, (seen) => void (lacksLeader(seen) || onHealthy?.(seen)));
  if (checked.seen.state === "lost" && lostMs < electionLimitMs(run, checked.seen) && mayChange(checked)) {
    const { clock, onElectionWait } = run.outside;
    const startedAt = clock.now();
    const limitMs = electionLimitMs(run, checked.seen) - Math.max(lostMs, await outageMs(run, checked.seen));
    const shown = limitMs > 0 ? onElectionWait?.(run, checked.seen, limitMs) : undefined;
    for (let waitedMs = 0; waitedMs < limitMs && mayChange(checked);) {
      await clock.sleep(pollPause(waitedMs, POLL_MS));
      // Only a check that begins after the limit shows that the election has outlasted it.
      waitedMs = clock.now() - startedAt;
      checked = await checkWithoutWaiting(quick);
    }
    await shown;
  }
  return checked.seen.state === "held" && lacksLeader(checked.seen) ? await checkReadOnly(run) : checked;
}

/** The quick check may have caught a member just before it learned of the leader. */
const lacksLeader = ({ nodes }: Observation): boolean =>
  Object.values(nodes).some(({ view }) => view?.leaderless === "yes" && view.identity);

/** For how long all running members are known to have had no leader. A member that has just started may still end the outage. */
async function outageMs(run: ServiceRun, seen: Observation): Promise<number> {
  const voting = run.target.nodes.filter(({ name }) => canVote(seen.nodes[name]));
  return Math.min(...await Promise.all(voting.map((node) => leaderlessMs(run, seen, node))));
}

async function leaderlessMs(
  { service, outside }: ServiceRun,
  seen: Observation,
  node: HostNode,
): Promise<number> {
  const facts = seen.nodes[node.name];
  const ageMs = facts?.activity?.ageMs;
  if (facts === undefined || ageMs === undefined) return 0;
  // A member tells its supervisor that it is ready once it has a leader. So if it is still starting, it has had no
  // leader since its start.
  if (isStarting(facts)) return ageMs;
  const question = leaderlessQuestion(facts, service.elections);
  const asks = question === undefined ? undefined : await outside.checks.logs?.(service, node, question);
  return Math.min(ageMs, Math.max(0, Number(outputOf(asks?.leaderless)) || 0) * 1000);
}

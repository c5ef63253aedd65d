/**
 * How long an election may take. Every wait for an election takes its limit from here. The limits differ, because giving
 * up too early has a different cost in each situation:
 *
 * | Quorate waits                            | limit                    | afterwards, it                  |
 * | ---------------------------------------- | ------------------------ | ------------------------------- |
 * | for an election that it has not caused   | `electionLimitMs`        | reports a lost quorum           |
 * | for the answer to a step's guard         | `GUARD_ELECTION_MS`      | refuses the step (S24)          |
 * | for a step's rules, or for its result    | `STEP_ELECTION_MS`       | refuses or fails the step       |
 * | in a step that expects an election       | `expectedElectionMs`     | refuses or fails the step       |
 * | while a change is in progress            | `PLANNED_ELECTION_MS`    | interrupts or undoes the change |
 * | for a quorum without a stopped member    | `stopConfirmationMs`     | starts that member again        |
 * | for writes, after it has undone a change | `ELECTION_AFTER_UNDO_MS` | reports the outage              |
 * | before a rebuild sets data aside         | `REBUILD_ELECTION_MS`    | refuses the rebuild (S15)       |
 *
 * @module
 */
import type { Observation, Policy } from "../model/facts/observation.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import type { Step } from "../playbook/dsl/step.ts";

/** The limit for a service that does not define `electionMs`. */
const DEFAULT_ELECTION_MS = 5_000;
/** Any longer gap is an outage for clients, whatever the service's settings allow. */
const LONGEST_ELECTION_MS = 30_000;

/** How long an election may take, by the settings of the slowest running member. */
export function electionLimitMs(
  { service, target }: {
    readonly service: Pick<Service, "electionMs">;
    readonly target: { readonly policy: Policy };
  },
  seen: Observation,
): number {
  // Wait at most a quarter of the deadline, so that the run still has time for a repair.
  return Math.min(slowestElectionMs(service, seen), LONGEST_ELECTION_MS, target.policy.deadlineMs / 4);
}

function slowestElectionMs(service: Pick<Service, "electionMs">, seen: Observation): number {
  const running = Object.values(seen.nodes).filter(({ process }) => process === "yes");
  // A setting that is not a number gives NaN, and then the default applies.
  const limits = running.map(({ settings = {} }) => service.electionMs?.(settings) || DEFAULT_ELECTION_MS);
  return Math.max(0, ...limits);
}

/** For this long, the answer to a guard or a required condition may be unknown. */
export const GUARD_ELECTION_MS = 8_000;

/** For this long, any step waits for facts on which the rules can decide, and for the result of its command. */
export const STEP_ELECTION_MS = 10_000;

/**
 * The longer limit of a step that declares `retry.unserved`. Its own command may cause an election, as the removal of
 * Ceph's leader does. 0 for any other step.
 */
export const expectedElectionMs = ({ retry }: Step): number => retry?.unserved ? retry.forMs : 0;

/**
 * For this long, members may fail their checks because of an election that a change has caused. Ceph's monitors are the
 * slowest: they wait 10 s for a member that has stopped, and elect for 5 s.
 */
export const PLANNED_ELECTION_MS = 20_000;

/** An election may need further rounds. Ceph's monitors usually take 15 s, but 20 s were seen on 16.2. */
const FURTHER_ROUNDS_MS = 10_000;
/** If the others cannot do without a stopped member, clients get no service for this long. */
const LONGEST_STOP_CONFIRMATION_MS = 60_000;

/** How long the others may need for a quorum without a stopped member. Long timeouts must not undo a healthy stop. */
export function stopConfirmationMs(service: Pick<Service, "electionMs">, seen: Observation): number {
  const bySettingsMs = slowestElectionMs(service, seen) + FURTHER_ROUNDS_MS;
  return Math.min(Math.max(bySettingsMs, PLANNED_ELECTION_MS), LONGEST_STOP_CONFIRMATION_MS);
}

/**
 * How long to wait for writes to return after an undo. A voter that cannot follow the elected leader can disrupt
 * elections for minutes. Only an operator can fix that, using the diagnosis after the run, so the wait is short.
 */
export const ELECTION_AFTER_UNDO_MS = 2 * PLANNED_ELECTION_MS;

/**
 * How long the other members may not serve after a member has been stopped for a rebuild. A refusal would leave that
 * member stopped, so this limit allows for several rounds of an election.
 */
export const REBUILD_ELECTION_MS = 45_000;

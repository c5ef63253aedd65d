/**
 * How long the monitors take to form a quorum without one that has failed. They give it up when its lease or a write has
 * timed out, and the election then waits for its vote (Paxos.cc, Elector.cc).
 *
 * @module
 */
import {
  advise,
  type ChangeOf,
  memberOn,
  memberText,
  type NodeFacts,
  type Objection,
  type Observation,
  type Settings,
} from "quorate";
import { healthyNodes } from "./effective.ts";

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

const soonestQuorumS = (members: readonly NodeFacts[]): number =>
  Math.min(...members.map(({ settings = {} }) => newQuorumS(settings, Math.min)));

/**
 * The time limit of `mon remove` in seconds, if it has to be shorter than usual. A command that is still waiting when a
 * new quorum has formed would be carried out by monitors that the rules have not judged.
 */
export function removalLimitS(members: readonly NodeFacts[]): number | undefined {
  const limit = Math.max(LEAST_LIMIT_S, Math.floor(soonestQuorumS(members) - GAP_S));
  return limit < USUAL_LIMIT_S ? limit : undefined;
}

/**
 * Refuses a removal that a new quorum could carry out within the shortest time limit, if that would end the quorum. The removal of
 * a monitor that is down takes no vote away.
 */
export function outlastsQuorum(
  change: ChangeOf<"remove" | "replace">,
  seen: Observation,
): Objection | undefined {
  const { member } = change;
  const soonest = soonestQuorumS(healthyNodes(seen));
  if (member.health !== "healthy" || soonest >= LEAST_LIMIT_S + GAP_S) return undefined;
  const joining = change.case === "replace" && memberOn(seen, change.node.name) === undefined ? 1 : 0;
  const others = seen.members.filter(({ id, health }) => id !== member.id && health === "healthy");
  const voters = seen.quorum.voters + joining;
  // The counts are those after one of the others has failed.
  const left = others.length + joining - 1;
  const leadersLeft = others.filter(({ mayNotLead }) => !mayNotLead).length + joining - 1;
  const formsWithMember = 2 * (left + 1) > voters;
  const holdsWithout = 2 * left > voters - 1 && leadersLeft > 0;
  if (!formsWithMember || holdsWithout) return undefined;
  return {
    rule: "S22",
    evidence:
      `with their mon_lease and mon_election_timeout, the monitors form a new quorum in ${soonest} s. ` +
      `If one fails during the removal of ${
        memberText(member)
      }, the others would still carry it out, and lose the quorum`,
    unblock: advise({
      to: "use Ceph's default until the monitors restart",
      shell: "ceph tell 'mon.*' config set mon_election_timeout 5",
    }),
    reason: { kind: "unsupported", what: "shortLease", member: member.id, setting: "mon_election_timeout" },
    preconditions: [{ kind: "hostSetting", setting: "mon_election_timeout", value: "5" }],
  };
}

/**
 * What an operator wants to know first: whether clients get service, who is down, and how many more failures the cluster tolerates.
 *
 * @module
 */
import type { Availability } from "./assessment.ts";
import type { Member } from "../facts/member.ts";
import { conditionOf, isDown } from "../facts/member_process.ts";
import type { HostNode } from "../facts/node.ts";
import { memberOn, type Observation, voters } from "../facts/observation.ts";
import type { Quorum } from "../quorum/quorum.ts";
import type { Refusal } from "./refusal.ts";

/**
 * Why a voter is not healthy. `unhealthy`: its process runs. `unreachable`: its node does not answer, so the process
 * may be running.
 */
export type VoterFault = "down" | "unreachable" | "unhealthy" | "maintenance";

/** The fault of each unhealthy voter, keyed by its node, or by the member's name if it has no node. */
export type VoterFaults = Readonly<Record<string, VoterFault>>;

export interface ServiceState {
  readonly availability: Availability;
  readonly quorum: Quorum;
  readonly faults: VoterFaults;
}

export const voterFaults = (seen: Observation): VoterFaults =>
  Object.fromEntries(
    voters(seen).flatMap((member) => {
      const fault = voterFault(seen, member);
      return fault === undefined ? [] : [[member.node ?? (member.name || `member ${member.id}`), fault]];
    }),
  );

/**
 * By node, or by name without one: whether each member is healthy. One whose health is unknown is left out. A node of
 * the config is unhealthy if it is missing from the member list, or if the quorum is lost.
 */
export function memberHealth(
  seen: Observation,
  desired: readonly HostNode[],
  isOutage: boolean,
): Readonly<Record<string, boolean>> {
  if (seen.state !== "held" && !isOutage) return {};
  const absent = desired.filter(({ name }) => isOutage || memberOn(seen, name) === undefined);
  const known = seen.members.filter(({ health }) => health !== "unknown");
  return Object.fromEntries([
    ...known.map(({ node, name, id, health }) => [node ?? (name || id), health === "healthy"]),
    ...absent.map(({ name }) => [name, false]),
  ]);
}

function voterFault({ nodes, state }: Observation, member: Member): VoterFault | undefined {
  if (member.health === "healthy") return undefined;
  if (member.maintenance) return "maintenance";
  const condition = conditionOf(nodes[member.node ?? ""]);
  if (isDown(condition)) return "down";
  // Without a quorum, no running member is healthy, so naming them would hide those that are down.
  if (condition === "running") return state === "held" ? "unhealthy" : undefined;
  if (state === "held" && member.health === "unhealthy") return "down";
  return condition === "unreachable" ? "unreachable" : "unhealthy";
}

/** The parts of the event `observed` that describe the state. */
interface Checked {
  readonly state: string;
  readonly quorum: Quorum;
  readonly faults?: VoterFaults;
  readonly troubles?: readonly Refusal[];
}

export const stateAtCheck = (checked: Checked): ServiceState => ({
  availability: availabilityAtCheck(checked),
  quorum: checked.quorum,
  faults: checked.faults ?? {},
});

function availabilityAtCheck({ state, troubles = [] }: Checked): Availability {
  if (state === "lost" || state === "never-formed") return "notServing";
  if (state !== "held") return "unknown";
  if (troubles.some(({ reason }) => reason?.kind === "refusesWrites")) return "refusesWrites";
  const hasFailedWrites = troubles.some(({ reason }) =>
    reason?.kind === "unsupported" && reason.what === "writeProbe"
  );
  return hasFailedWrites ? "unknown" : "serving";
}

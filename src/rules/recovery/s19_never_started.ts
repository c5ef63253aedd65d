/**
 * S19: finds the voters of a lost cluster that were added, but seem never to have started.
 *
 * A member publishes its name at its first start. Without a quorum an empty name is no proof, because the members that
 * Quorate can read may have missed that entry. So such a voter is only given up if no acknowledged write can depend on it.
 *
 * @module
 */
import { ownErrorOf } from "../../model/facts/member_process.ts";
import type { NodeFacts, RecordedMember } from "../../model/facts/node.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import { meetsEveryMajority } from "../../model/quorum/quorum.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { mayLackWrites } from "../../playbook/survey/survivors.ts";
import { nodeOfMember } from "./s19_stored_member_list.ts";

interface UnstartedVoter {
  /** The voter's node, or else its member id. */
  readonly name: string;
  /** The nodes whose member lists have it without a name. */
  readonly witnesses: readonly string[];
  /** Its disk was read as empty, or every majority includes a voter with an intact disk. */
  readonly isDispensable: boolean;
}

const listOn = ({ view, storedMembers }: NodeFacts): readonly RecordedMember[] =>
  view?.members ?? storedMembers ?? [];

/** The voters that have no name in any member list, and of whose start no node has a trace. */
export function unstartedVoters(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>> = {},
): readonly UnstartedVoter[] {
  const all = Object.values(seen.nodes);
  const entries = all.flatMap(listOn);
  const nodeOrId = (member: RecordedMember): string => nodeOfMember(target, seen, member) ?? member.id;
  const listed = entries.filter(({ role }) => role === "voter").map(nodeOrId);
  // If the lists differ, count every voter that any of them has. A larger cluster needs more intact disks.
  const voters = [...new Set([...listed, ...votersOf(seen).filter((name) => name !== "")])];
  const intact = voters.filter((name) => {
    const survey = surveyed[name];
    const isReadable = survey === undefined || (typeof survey.log === "object" && survey.gap === undefined);
    return hasIntactData(seen, name) && isReadable;
  });
  const areEnoughIntact = meetsEveryMajority(intact.length, voters.length);

  return [...new Set(listed)].flatMap((name) => {
    const isEntry = (member: RecordedMember): boolean => nodeOrId(member) === name;
    const { data, latch } = seen.nodes[name] ?? {};
    const hasRun = entries.filter(isEntry).some((member) => member.name !== "") ||
      typeof latch === "object" || typeof data?.identity === "object";
    if (hasRun) return [];
    const witnesses = all.filter((facts) => listOn(facts).some(isEntry)).map(({ node }) => node);
    const isEmpty = latch === "none" && data?.state === "empty";
    return [{ name, witnesses, isDispensable: isEmpty || areEnoughIntact }];
  });
}

/** The names of the unstarted voters that nobody needs to bring back. */
export const dispensableVoters = (...facts: Parameters<typeof unstartedVoters>): readonly string[] =>
  unstartedVoters(...facts).filter(({ isDispensable }) => isDispensable).map(({ name }) => name);

/** Whether the node has the data of its own member, and nothing suggests that it lacks any write. */
export function hasIntactData(seen: Observation, node: string): boolean {
  const facts = seen.nodes[node];
  if (facts?.data.state !== "present" || ownErrorOf(facts) !== undefined || mayLackWrites(seen, facts)) {
    return false;
  }
  const { data: { identity }, latch } = facts;
  return typeof identity === "object" && (typeof latch === "string" || latch.memberId === identity.memberId);
}

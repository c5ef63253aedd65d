/**
 * A service may keep some voters from leading, as Ceph's `disallowed_leaders` does. A majority then serves only if it
 * includes another voter.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import { advise } from "../advice/advise.ts";
import type { Member } from "../facts/member.ts";

/** The voters of a cluster in which some may not lead. */
export interface LeaderLimit {
  /** The setting that keeps the voters in `barred` from leading. */
  readonly setting: string;
  readonly barred: readonly Member[];
  readonly eligible: readonly Member[];
}

/** Undefined if every voter may lead. A single voter always leads, because it holds no election. */
export function leaderLimitOf(members: readonly Member[]): LeaderLimit | undefined {
  const voters = members.filter(({ role }) => role === "voter");
  const barred = voters.filter(({ mayNotLead }) => mayNotLead !== undefined);
  const setting = barred[0]?.mayNotLead;
  if (setting === undefined || voters.length === 1) return undefined;
  return { setting, barred, eligible: voters.filter((voter) => !barred.includes(voter)) };
}

/** The healthy voters that may lead. */
export const healthyLeaders = ({ eligible }: LeaderLimit): readonly Member[] =>
  eligible.filter(({ health }) => health === "healthy");

/** The limit, if it keeps the members on all these nodes from leading. */
export function limitOnAll(members: readonly Member[], nodes: readonly string[]): LeaderLimit | undefined {
  const limit = leaderLimitOf(members);
  const isBarred = (name: string): boolean => limit?.barred.some(({ node }) => node === name) === true;
  return nodes.length > 0 && nodes.every(isBarred) ? limit : undefined;
}

const namesOf = (members: readonly Member[]): string => members.map(({ node, id }) => node ?? id).join(", ");

/** For example, "disallowed_leaders keeps n2, n3 from leading". */
export const leaderLimitText = ({ setting, barred }: LeaderLimit): string =>
  `${setting} keeps ${namesOf(barred)} from leading`;

/** How to get another healthy voter that may lead. `leaving` has the ids of the members that do not count. */
export function toGainLeader(limit: LeaderLimit, leaving: readonly string[] = []): AdviceText {
  const stays = ({ id }: Member): boolean => !leaving.includes(id);
  const down = limit.eligible.filter((voter) => voter.health !== "healthy" && stays(voter));
  const candidates = limit.barred.filter((voter) => voter.health === "healthy" && stays(voter));
  const candidate = candidates.map(({ id }) => id).join(" or ") || "another member";
  return advise(
    down.length > 0 && { repair: namesOf(down) },
    "or",
    { unset: [candidate, limit.setting] },
    "or",
    { addMember: "a further node" },
  );
}

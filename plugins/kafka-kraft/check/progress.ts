/**
 * Proves the quorum, and the health of a member, from two answers of the leader (S2, S4, S5).
 *
 * One answer proves nothing: a leader that is cut off keeps answering for 3 s, and lists voters whose addition or removal is not
 * committed. But if a record that it appended after the first answer is committed in the second, a majority followed it in between.
 * A member that has this record has every write that was acknowledged before the check.
 *
 * @module
 */
import type { Asks, RecordedMember, Tri } from "quorate";
import { staticIdOf } from "../static/ids.ts";
import { type Answers, answersIn, type DescribedQuorum, type Replica } from "./answers.ts";

/** Two answers of one leader, with the same voters. */
interface Progress {
  readonly first: DescribedQuorum;
  readonly last: DescribedQuorum;
}

export function progressIn({ first, last }: Answers): Progress | undefined {
  if (typeof first !== "object" || typeof last !== "object") return undefined;
  const keyOf = ({ epoch, voters }: DescribedQuorum): string =>
    `${epoch} ${voters.map(({ id }) => id).sort()}`;
  return keyOf(first) === keyOf(last) && leaderOf(first) !== undefined ? { first, last } : undefined;
}

/** The leader's entry among the voters. Undefined while the leader is removing itself. */
export const leaderOf = ({ voters, leader }: DescribedQuorum): Replica | undefined =>
  voters.find(({ nodeId }) => nodeId === leader);

export const replicaIn = ({ voters, observers }: DescribedQuorum, id: string): Replica | undefined =>
  [...voters, ...observers].find((replica) => replica.id === id) ??
    voters.find((voter) => voter.id === staticIdOf(id));

const isNewer = ({ first }: Progress, offset: bigint | undefined): boolean =>
  offset !== undefined && first.voters.every(({ logEnd }) => offset > logEnd);

export const hasCommitted = (progress: Progress): boolean => isNewer(progress, progress.last.highWatermark);

export const hasReached = (progress: Progress, id: string): boolean =>
  hasCommitted(progress) && isNewer(progress, replicaIn(progress.last, id)?.logEnd);

/** A live replica fetches at least every 500 ms. The leader lists a dead observer for five more minutes. */
const FETCHING_MS = 1_000n;

export function fetchingObservers(quorum: DescribedQuorum): readonly string[] {
  const now = leaderOf(quorum)?.lastFetch ?? 0n;
  return quorum.observers.filter(({ lastFetch }) => now - lastFetch < FETCHING_MS).map(({ id }) => id);
}

/** S4: a member is dead if it did not fetch during the whole wait, in which the others committed a record. */
export function readPeers(asks: Asks, members: readonly RecordedMember[]): Readonly<Record<string, Tri>> {
  const progress = progressIn(answersIn(asks.quorum));
  return Object.fromEntries(members.map(({ id }) => [id, isAlive(progress, id)]));
}

function isAlive(progress: Progress | undefined, id: string): Tri {
  if (progress === undefined || !hasCommitted(progress)) return "unknown";
  if (hasReached(progress, id)) return "yes";
  const before = replicaIn(progress.first, id);
  const after = replicaIn(progress.last, id);
  const wasSilent = before !== undefined && before.lastFetch === after?.lastFetch;
  return wasSilent ? "no" : "unknown";
}

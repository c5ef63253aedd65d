/**
 * Compares the fingerprints of the members' data, and finds the members that disagree with the majority (S27).
 *
 * @module
 */
import type { Fingerprint, RecordedMember } from "../facts/node.ts";
import type { Divergence } from "../facts/observation.ts";
import { quorumOf } from "../quorum/quorum.ts";

/** Fingerprints by member id. */
export type Fingerprints = Readonly<Record<string, readonly Fingerprint[]>>;

/**
 * The difference between the members' data, or undefined if all comparable fingerprints agree. A member is only
 * compared at points of the history that another member reports too. `hashes` are the most recent fingerprints that
 * cover all data.
 */
export function divergenceOf(
  members: readonly Pick<RecordedMember, "id" | "role">[],
  fingerprints: Fingerprints,
  hashes: Fingerprints = {},
): Divergence | undefined {
  if (allAgree(fingerprints)) return undefined;
  const splits = pointsOf(members, fingerprints).filter(({ groups }) => groups.length > 1);
  if (splits.length === 0) return undefined;
  const voters = new Set(members.filter((m) => m.role === "voter").map((m) => m.id));
  const { needed } = quorumOf(voters.size, 0);
  const isMajority = (ids: readonly string[]): boolean => ids.filter((id) => voters.has(id)).length >= needed;

  // Where a majority agrees, all other members have diverged.
  const decided = splits.filter(({ groups }) => groups.some((group) => isMajority(group.members)));
  const minority = new Set(
    decided.flatMap(({ groups }) =>
      groups.filter((group) => !isMajority(group.members)).flatMap((group) => group.members)
    ),
  );
  // Only voters are asked for hashes, so a non-voter may be comparable with just one voter. If that voter has the majority's
  // hash, a non-voter that differs from it has diverged.
  const trusted = new Set(
    pointsOf(members, hashes).flatMap(({ groups }) => groups.map((group) => group.members).filter(isMajority))
      .flat()
      .filter((id) => voters.has(id) && !minority.has(id)),
  );
  for (const { groups } of splits) {
    const others = groups.filter((group) => !group.members.some((id) => trusted.has(id)));
    if (others.length === groups.length) continue;
    for (const id of others.flatMap((group) => group.members)) if (!voters.has(id)) minority.add(id);
  }
  // A difference without a majority is explained if the members that are not in the minority agree.
  const unexplained = splits.find(({ groups }) =>
    groups.filter((group) => group.members.some((id) => !minority.has(id))).length > 1
  );
  const shown = decided[0] ?? splits[0];
  if (unexplained !== undefined) return { ...unexplained, minority: [] };
  const agreeing = [...voters].filter((id) => !minority.has(id));
  return shown && { ...shown, minority: isMajority(agreeing) ? [...minority] : [] };
}

/** Each point of the history, with the members grouped by the value that they report. */
function pointsOf(
  members: readonly Pick<RecordedMember, "id">[],
  fingerprints: Fingerprints,
): readonly Omit<Divergence, "minority">[] {
  const all = members.flatMap(({ id }) => (fingerprints[id] ?? []).map((print) => ({ id, ...print })));
  return [...Map.groupBy(all, ({ at }) => at)].map(([at, reports]) => {
    const groups = [...Map.groupBy(reports, ({ is }) => is)]
      .map(([is, same]) => ({ is, members: [...new Set(same.map(({ id }) => id))] }))
      .sort((a, b) => b.members.length - a.members.length);
    return { at, groups };
  });
}

/**
 * The voters whose data is proven equal to that of a majority of the voters, directly or through a chain of equal
 * hashes.
 */
export function provenEqual(voters: readonly string[], hashes: Fingerprints): readonly string[] {
  const complete = (id: string) => (hashes[id] ?? []).filter(({ partial }) => partial === undefined);
  const agree = (one: string, other: string): boolean =>
    complete(one).some(({ at, is }) => complete(other).some((hash) => hash.at === at && hash.is === is));
  return voters.filter((id) => {
    const linked = new Set([id]);
    // The loop also visits the members that it adds.
    for (const member of linked) {
      for (const other of voters) if (agree(member, other)) linked.add(other);
    }
    return linked.size >= quorumOf(voters.length, 0).needed;
  });
}

/** A fast path, because every observation compares the fingerprints. */
function allAgree(fingerprints: Fingerprints): boolean {
  const values = new Map<string, string>();
  for (const { at, is } of Object.values(fingerprints).flat()) {
    if ((values.get(at) ?? is) !== is) return false;
    values.set(at, is);
  }
  return true;
}

/** Restricts a divergence to the given members. Undefined once the members that differed have left the cluster. */
export function amongMembers(
  divergence: Divergence | undefined,
  members: readonly Pick<RecordedMember, "id">[],
): Divergence | undefined {
  if (divergence === undefined) return undefined;
  const stays = (id: string): boolean => members.some((m) => m.id === id);
  const groups = divergence.groups.map((group) => ({ ...group, members: group.members.filter(stays) }))
    .filter((group) => group.members.length > 0);
  const minority = divergence.minority.filter(stays);
  const remains = divergence.minority.length > 0 ? minority.length > 0 : groups.length > 1;
  return remains ? { at: divergence.at, groups, minority } : undefined;
}

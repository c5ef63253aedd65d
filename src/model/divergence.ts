/**
 * Compares the fingerprints of the members' data, and finds the members that disagree with the majority (S27).
 *
 * @module
 */
import type { Fingerprint, RecordedMember } from "./node.ts";
import type { Divergence } from "./observation.ts";
import { quorumOf } from "./quorum.ts";

/** Fingerprints by member id. */
export type Fingerprints = Readonly<Record<string, readonly Fingerprint[]>>;

/**
 * The difference between the members' data, or undefined if all comparable fingerprints agree. A member is only compared at
 * points of the history that another member reports too. `hashes`: those of the fingerprints that cover all data, and were taken last.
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
  const decided = splits.filter(({ groups }) => groups.some((g) => isMajority(g.members)));
  const minority = new Set(
    decided.flatMap(({ groups }) => groups.filter((g) => !isMajority(g.members)).flatMap((g) => g.members)),
  );
  // Only voters are asked for hashes, so another member may be comparable with a single voter. One with the majority's hash decides.
  const trusted = new Set(
    pointsOf(members, hashes).flatMap(({ groups }) => groups.map((g) => g.members).filter(isMajority)).flat()
      .filter((id) => voters.has(id) && !minority.has(id)),
  );
  for (const { groups } of splits) {
    const others = groups.filter((g) => !g.members.some((id) => trusted.has(id)));
    if (others.length === groups.length) continue;
    for (const id of others.flatMap((g) => g.members)) if (!voters.has(id)) minority.add(id);
  }
  // A difference without a majority is explained if the members that are not in the minority agree.
  const open = splits.find(({ groups }) =>
    groups.filter((g) => g.members.some((id) => !minority.has(id))).length > 1
  );
  const shown = decided[0] ?? splits[0];
  if (open !== undefined) return { ...open, minority: [] };
  const rest = [...voters].filter((id) => !minority.has(id));
  return shown && { ...shown, minority: isMajority(rest) ? [...minority] : [] };
}

/** Each point of the history, with the members grouped by the value that they report. */
function pointsOf(
  members: readonly Pick<RecordedMember, "id">[],
  fingerprints: Fingerprints,
): readonly Omit<Divergence, "minority">[] {
  const all = members.flatMap(({ id }) => (fingerprints[id] ?? []).map((print) => ({ id, ...print })));
  return [...Map.groupBy(all, ({ at }) => at)].map(([at, here]) => {
    const groups = [...Map.groupBy(here, ({ is }) => is)]
      .map(([is, same]) => ({ is, members: [...new Set(same.map(({ id }) => id))] }))
      .sort((a, b) => b.members.length - a.members.length);
    return { at, groups };
  });
}

/** The voters whose complete fingerprints link them to a majority of the voters. */
export function provenEqual(voters: readonly string[], hashes: Fingerprints): readonly string[] {
  const complete = (id: string) => (hashes[id] ?? []).filter(({ partial }) => partial === undefined);
  const agree = (a: string, b: string): boolean =>
    complete(a).some((x) => complete(b).some((y) => x.at === y.at && x.is === y.is));
  return voters.filter((id) => {
    const linked = new Set([id]);
    for (const one of linked) for (const other of voters) if (agree(one, other)) linked.add(other);
    return linked.size >= quorumOf(voters.length, 0).needed;
  });
}

/** The usual case, which every observation asks about. */
function allAgree(fingerprints: Fingerprints): boolean {
  const values = new Map<string, string>();
  for (const { at, is } of Object.values(fingerprints).flat()) {
    if ((values.get(at) ?? is) !== is) return false;
    values.set(at, is);
  }
  return true;
}

/** What is left of a difference among these members; undefined once the members that differed have left. */
export function amongMembers(
  divergence: Divergence | undefined,
  members: readonly Pick<RecordedMember, "id">[],
): Divergence | undefined {
  if (divergence === undefined) return undefined;
  const stays = (id: string): boolean => members.some((m) => m.id === id);
  const groups = divergence.groups.map((g) => ({ ...g, members: g.members.filter(stays) }))
    .filter((g) => g.members.length > 0);
  const minority = divergence.minority.filter(stays);
  const remains = divergence.minority.length > 0 ? minority.length > 0 : groups.length > 1;
  return remains ? { at: divergence.at, groups, minority } : undefined;
}

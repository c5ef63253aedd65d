/**
 * The roster: what each latch records about the machines of all voters. It outlives the loss of any one host
 * (docs/design/machines.md).
 *
 * @module
 */
import { generationOf } from "./member_name.ts";
import type { Latch, Machine, NodeFacts, RosterEntry } from "./node.ts";
import { type Member, type Observation, voters } from "./observation.ts";

/** The roster keeps this many members that have left. */
const DEPARTED_LIMIT = 8;

/** The entries in the latches of the voters. A member occurs once for each latch that has it. */
export const recordedEntries = (seen: Observation): readonly RosterEntry[] =>
  voters(seen).flatMap(({ node = "" }) => {
    const latch = seen.nodes[node]?.latch;
    return typeof latch === "object" && latch.clusterId === seen.clusterId ? latch.roster ?? [] : [];
  });

/** The entries of the present voters. A voter whose data is not seen keeps its recorded entry. */
export function currentEntries(seen: Observation): readonly RosterEntry[] {
  const recorded = recordedEntries(seen);
  return voters(seen).flatMap((voter) =>
    measuredEntry(seen, voter) ?? recorded.find(({ member }) => member === voter.id) ?? []
  );
}

/** The entries of the ids that were removed, the latest first. */
function removedEntries(seen: Observation): readonly RosterEntry[] {
  const removed = recordedEntries(seen).filter(({ member }) => seen.members.every(({ id }) => id !== member));
  return [...new Map(removed.map((entry) => [entry.member, entry])).values()];
}

const hasJoinedAgain = (seen: Observation, { peerUrl }: RosterEntry): boolean =>
  seen.members.some(({ peerUrls }) => peerUrls.includes(peerUrl));

/** The members that have left, the latest first. One whose host has joined again under a new id has not left. */
export const departedEntries = (seen: Observation): readonly RosterEntry[] =>
  removedEntries(seen).filter((entry) => !hasJoinedAgain(seen, entry));

/** What a latch that is written now records. It keeps the names that Quorate has given, so that none is given twice. */
export function rosterOf(seen: Observation): readonly RosterEntry[] {
  const kept = removedEntries(seen).filter((entry) =>
    !hasJoinedAgain(seen, entry) || generationOf(entry.member) > 1
  );
  return [...currentEntries(seen), ...kept.slice(0, DEPARTED_LIMIT)];
}

/** Whether the latch agrees with every voter that was seen. Managers that reach different voters must not undo each other's work. */
export function hasCurrentRoster({ roster = [] }: Latch, seen: Observation): boolean {
  const recorded = roster.map(locationOf);
  return voters(seen).flatMap((voter) => measuredEntry(seen, voter) ?? [])
    .every((entry) => recorded.includes(locationOf(entry)));
}

/** Clones of one image may share their machine id. An id that another voter has too proves nothing. */
export function isSameMachine(seen: Observation, entry: RosterEntry, facts: NodeFacts | undefined): boolean {
  if (entry.machine === undefined || entry.machine !== facts?.machine?.id) return false;
  return currentEntries(seen).every(({ member, machine }) =>
    member === entry.member || machine !== entry.machine
  );
}

/**
 * Whether release 0.6.0 may have recorded this machine as `recordedId`, because its firmware has only a placeholder for a UUID.
 * Other machines have the same placeholder, so this shows neither that it is the recorded machine, nor that it is another.
 */
export const hasPlaceholder = (machine: Machine | undefined, recordedId: string | undefined): boolean =>
  machine?.placeholderId !== undefined && (recordedId === undefined || recordedId === machine.placeholderId);

/** Undefined unless the member's own data is seen on its node now. */
export function measuredEntry(
  seen: Observation,
  { id, node = "", peerUrls }: Member,
): RosterEntry | undefined {
  const { machine, data, possibleCopy } = seen.nodes[node] ?? {};
  const hasOwnData = data?.state === "present" && typeof data.identity === "object" &&
    data.identity.memberId === id;
  if (machine === undefined || !hasOwnData || possibleCopy !== undefined) return undefined;
  const { disks, otherDisks } = machine;
  // Its disk may be unmounted, and the roster must not record the file system below.
  if (otherDisks?.some(({ isUnused }) => isUnused)) return undefined;
  return {
    member: id,
    node,
    peerUrl: peerUrls[0] ?? "",
    machine: machine.id,
    disks,
    ...otherDisks && { otherDisks },
  };
}

/** `fsId` is left out, because it may be a device number that changes with a boot. */
const locationOf = ({ member, machine, disks, otherDisks = [] }: RosterEntry): string =>
  JSON.stringify([
    member,
    machine,
    [...disks, ...otherDisks].map(({ dataPath, mount, fsUuid }) => [dataPath, mount, fsUuid]),
  ]);

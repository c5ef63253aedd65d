/**
 * The roster: what each latch records about the machines of all voters. It outlives the loss of any one host
 * (docs/design/membership.md).
 *
 * @module
 */
import { generationOf } from "./member_name.ts";
import type { Latch, Machine, NodeFacts, RosterEntry } from "../facts/node.ts";
import { type Member, type Observation, voters } from "../facts/observation.ts";

/** The maximum number of former members that the roster keeps. */
const DEPARTED_LIMIT = 8;

/** The roster entries in the latches of all voters. A member occurs once for each latch that lists it. */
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

/**
 * The roster entries of the members that have left, the latest first. It omits members whose host has joined again
 * under a new id.
 */
export const departedEntries = (seen: Observation): readonly RosterEntry[] =>
  removedEntries(seen).filter((entry) => !hasJoinedAgain(seen, entry));

/** False only for a host that shows no trace of a member, and that no voter's roster has as a former member. */
export function mayHaveLeft(seen: Observation, name: string): boolean {
  const facts = seen.nodes[name];
  if (seen.state !== "held" || !facts?.reached || facts.latch !== "none" || facts.aside.length > 0) {
    return true;
  }
  const entries = recordedEntries(seen);
  // A provisioned spare is fenced too, so the fence counts only without a roster.
  return entries.length === 0 ? facts.fenced !== "no" : entries.some(({ node }) => node === name);
}

/**
 * The roster to record in a latch that is written now. It keeps the member names that Quorate has assigned, so that no
 * name is used twice.
 */
export function rosterOf(seen: Observation): readonly RosterEntry[] {
  const kept = removedEntries(seen).filter((entry) =>
    !hasJoinedAgain(seen, entry) || generationOf(entry.member) > 1
  );
  return [...currentEntries(seen), ...kept.slice(0, DEPARTED_LIMIT)];
}

/**
 * Whether the latch's roster is correct for every voter that was checked. Other entries are ignored, so that managers
 * which reach different voters do not undo each other's updates.
 */
export function hasCurrentRoster({ roster = [] }: Latch, seen: Observation): boolean {
  const recorded = roster.map(locationOf);
  return voters(seen).flatMap((voter) => measuredEntry(seen, voter) ?? [])
    .every((entry) => recorded.includes(locationOf(entry)));
}

/**
 * Whether the node is proven to be the machine in this roster entry. Clones of one image may share a machine id, so an
 * id that another voter also has proves nothing.
 */
export function isSameMachine(seen: Observation, entry: RosterEntry, facts: NodeFacts | undefined): boolean {
  if (entry.machine === undefined || entry.machine !== facts?.machine?.id) return false;
  return currentEntries(seen).every(({ member, machine }) =>
    member === entry.member || machine !== entry.machine
  );
}

/**
 * Whether a stored record may have this machine as `recordedId`, because its firmware has only a placeholder for a
 * UUID. Other machines have the same placeholder, so this shows neither that it is the recorded machine, nor that it is
 * another.
 */
export const hasPlaceholder = (machine: Machine | undefined, recordedId: string | undefined): boolean =>
  machine?.placeholderId !== undefined && (recordedId === undefined || recordedId === machine.placeholderId);

/**
 * The member's roster entry, built from the current facts. Undefined unless the check has found the member's own data
 * on its node.
 */
export function measuredEntry(
  seen: Observation,
  { id, node = "", peerUrls }: Member,
): RosterEntry | undefined {
  const { machine, data, possibleCopy } = seen.nodes[node] ?? {};
  const hasOwnData = data?.state === "present" && typeof data.identity === "object" &&
    data.identity.memberId === id;
  if (machine === undefined || !hasOwnData || possibleCopy !== undefined) return undefined;
  const { disks, otherDisks } = machine;
  // An unused directory may be the mount point of an unmounted disk. The roster must not record the file system
  // underneath it.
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

/**
 * A key for comparing the machine and disks of roster entries. It omits `fsId`, which may be a device number that
 * changes with a reboot.
 */
const locationOf = ({ member, machine, disks, otherDisks = [] }: RosterEntry): string =>
  JSON.stringify([
    member,
    machine,
    [...disks, ...otherDisks].map(({ dataPath, mount, fsUuid }) => [dataPath, mount, fsUuid]),
  ]);

/**
 * Predicts when etcd rejects `member add` with "unhealthy cluster", which it does while another member is
 * down. That way, no member is removed for a replacement that cannot be added.
 *
 * @module
 */
import {
  advise,
  below,
  type Change,
  type Member,
  memberOn,
  memberText,
  minorOf,
  type Observation,
  parseVersion,
  quorumOf,
  type Refusal,
  type Version,
  voters,
} from "quorate";

/** Since these versions, it is enough that the connected members are a quorum of the enlarged cluster. */
const MAJORITY_SUFFICES_SINCE: Readonly<Record<number, Version>> = { 305: [3, 5, 30], 306: [3, 6, 11] };

/** Refuses a join that etcd would reject because a voter does not answer. */
export function silentVoterForbids(change: Change, seen: Observation): Refusal | undefined {
  const remaining = votersAtRegistration(change, seen);
  const silent = remaining?.find((m) => isSilent(m, seen, change));
  if (remaining === undefined || silent === undefined) return undefined;
  const active = remaining.filter((m) => m.health !== "unhealthy");
  const needed = active.some(acceptsMajority) ? quorumOf(remaining.length + 1, 0).needed : remaining.length;
  if (active.length >= needed) return undefined;
  const name = memberText(silent);
  return {
    rule: "S22",
    evidence: `etcd adds no member while ${name} does not answer`,
    unblock: advise(
      { repair: name },
      ";",
      { if: "it is gone for good", do: advise("first", { removeMember: "it" }) },
    ),
    reason: { kind: "unsupported", what: "silentVoter", member: silent.id },
    ...(silent.node === undefined ? {} : { remedies: [{ do: "removeMember", node: silent.node }] }),
    preconditions: [{ kind: "serviceWorks", node: silent.node, member: silent.id }],
  };
}

/** The voters at the time when the change registers a new member; undefined if it registers none. */
function votersAtRegistration(change: Change, seen: Observation): readonly Member[] | undefined {
  switch (change.case) {
    case "add":
      return memberOn(seen, change.node.name) === undefined ? voters(seen) : undefined;
    case "replace":
      return voters(seen).filter((m) => !change.dead || m.id !== change.member.id);
    case "repairWiped":
      return voters(seen).filter((m) => m.id !== change.member.id);
    default:
      return undefined;
  }
}

/**
 * Whether the member is down, and will not be repaired first: its host is unreachable, or it stays stopped
 * with its data, as with a disabled unit. Quorate would already have started a member that can start, and a
 * wiped member rejoins. An `add` comes after all repairs, so it is only chosen if that rejoin is held back.
 */
function isSilent(member: Member, seen: Observation, change: Change): boolean {
  const facts = seen.nodes[member.node ?? ""];
  // A member in a restart loop counts as stopped, even while its process runs.
  const isStopped = (facts?.process === "no" || facts?.unit.active === "activating") &&
    (facts.data.state === "present" || change.case === "add");
  return member.health === "unhealthy" && (facts?.reached !== true || isStopped);
}

function acceptsMajority({ version }: Member): boolean {
  const parsed = parseVersion(version);
  return parsed === undefined || !below(parsed, MAJORITY_SUFFICES_SINCE[minorOf(parsed)] ?? [3, 7, 0]);
}

/**
 * Predicts when etcd rejects `member add` with "unhealthy cluster", which it does while another member is missing. So no
 * member is removed for one that cannot be added.
 *
 * @module
 */
import {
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

/** The first versions to which a quorum of one voter more is enough. */
const ENOUGH: Readonly<Record<number, Version>> = { 305: [3, 5, 30], 306: [3, 6, 11] };

/** Why no member can be added beside those that are silent, or undefined. */
export function besideSilent(change: Change, seen: Observation): Refusal | undefined {
  const left = membersThen(change, seen);
  const silent = left?.find((m) => isSilent(m, seen));
  if (left === undefined || silent === undefined) return undefined;
  const active = left.filter((m) => m.health !== "unhealthy");
  const needed = active.some(takesMajority) ? quorumOf(left.length + 1, 0).needed : left.length;
  if (active.length >= needed) return undefined;
  const name = memberText(silent);
  return {
    rule: "S22",
    evidence: `etcd adds no member while ${name} does not answer`,
    unblock: `bring ${name} back; if it is gone for good, remove it from \`members:\` first`,
    reason: { kind: "unsupported", what: "silentVoter", member: silent.id },
    ...(silent.node === undefined ? {} : { remedies: [{ do: "removeMember", node: silent.node }] }),
    preconditions: [{ kind: "serviceWorks", node: silent.node, member: silent.id }],
  };
}

/** The voters beside whom a new member is registered, or undefined if none is. */
function membersThen(change: Change, seen: Observation): readonly Member[] | undefined {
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
 * The other members miss it, and no repair comes first: its host cannot be asked, or it has its data and stays stopped, as where
 * a person disabled its unit. One that could be started would have been by this time, and a wiped one joins again itself.
 */
function isSilent(member: Member, seen: Observation): boolean {
  const f = seen.nodes[member.node ?? ""];
  // systemd may start again and again one that ends each time: it is down also in a moment in which it runs.
  const isStopped = (f?.process === "no" || f?.unit.active === "activating") && f.data.state === "present";
  return member.health === "unhealthy" && (f?.reached !== true || isStopped);
}

function takesMajority({ version }: Member): boolean {
  const v = parseVersion(version);
  return v === undefined || !below(v, ENOUGH[minorOf(v)] ?? [3, 7, 0]);
}

/**
 * S19 a lost quorum is forced by a person alone, and never beside what may serve. Members that are out of sight may have
 * acknowledged what nobody else holds; if a majority of them comes back after another one was forced, there are two
 * clusters, and clients of both are told that their writes are safe. So
 *
 * - nobody serves, for a while, and enough members to elect a leader cannot be started;
 * - every other host that holds something of the cluster is fenced, or a person has said of it that it is gone for good;
 *   whoever is said to be gone and yet answers somebody is not;
 * - it begins again with the most advanced log of all disks that can be read: among the logs of the lost cluster the one
 *   with the highest term of its last entry, then the highest index, holds whatever any of them holds that was committed
 *   (Raft, section 5.4.1). A disk that cannot be read may hold more, so it stops this, too.
 *
 * Source: etcd's disaster recovery guide; TiKV's unsafe recovery; seen on etcd 3.5.30, where two members that came back
 * served beside a forced one.
 *
 * @module
 */
import type { HostNode, NodeFacts, RecordedMember } from "../model/node.ts";
import { formerClusters, type Member, type Observation, type Target } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { quorate } from "../model/remedy.ts";
import type { Surveyed } from "../playbook/plugin.ts";
import type { SnapshotSight } from "../playbook/snapshot.ts";
import { full, heldByPerson, unfit } from "./node_fit.ts";
import { namesake } from "./s03_namesake.ts";
import { enoughLeft, recoverFrom } from "./s19_enough.ts";
import { holdsSomething, s19, servesNow, unaccounted, votersOf } from "./s19_split_brain.ts";
import { type Known, type Later, mayBeReplaced, type Survivor, survivorsOf } from "./s19_survivors.ts";

/** What a person asks for. */
export interface Wishes {
  /** The node to begin with; left out: the most advanced. */
  readonly from?: string;
  /** Hosts and voters that never come back with what they hold. */
  readonly gone: readonly string[];
  readonly known?: Known;
}

interface Begun {
  readonly node: HostNode;
  /** Hosts that can be reached and hold something: they are fenced first. */
  readonly others: readonly HostNode[];
  readonly gone: readonly string[];
  readonly former: readonly string[];
}

/** Begins with what a disk holds. */
export interface FromDisk extends Begun {
  readonly kind: "disk";
  readonly memberId: string;
  /** All disks with data of the cluster, the most advanced first. */
  readonly survivors: readonly Survivor[];
  /** Voters of the lost cluster, as latches or a member's own list tell. */
  readonly voters: readonly string[];
  /** Nodes whose data is damaged. It may have writes that no usable disk has. */
  readonly damaged?: readonly string[];
  /** What was written to that one is lost. */
  readonly later?: Later;
}
/** Goes on with what was decided before: what is ready on the node only has to be put in place. */
interface Decided extends Begun {
  readonly kind: "decided";
  readonly memberId: string;
}
export interface Restore extends Begun {
  readonly kind: "snapshot";
  readonly memberId?: string;
  readonly survivors: readonly Survivor[];
  /** Where the data of a recovery that was broken off lies ready. */
  readonly ready?: HostNode;
}
export type Recovery = FromDisk | Decided;

/** Every cluster that lies or is written down on these hosts, but this one. Those that were replaced before come last. */
function clustersSeen(seen: Observation, but?: string): readonly string[] {
  const replaced = formerClusters(seen.nodes);
  const found = Object.values(seen.nodes).flatMap((f) =>
    f.data.state === "pristine"
      ? []
      : [f.view?.identity, f.data.identity, f.latch].flatMap((i) =>
        i === undefined || typeof i === "string" ? [] : [i.clusterId]
      )
  );
  return [...new Set([...replaced, ...found])].filter((id) => id !== but).sort()
    .sort((a, b) => Number(replaced.has(a)) - Number(replaced.has(b)));
}

/**
 * Without a quorum the latches name the voters, but an operator may have changed the members since they were written. The list
 * in the newest data is at least as new.
 */
function withStoredMembers(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  known: Known | undefined,
): Observation {
  const [best] = survivorsOf(target, seen, surveyed, known).current;
  const stored = best === undefined ? undefined : surveyed[best.node.name]?.members;
  if (seen.members.length > 0 || stored === undefined) return seen;
  const nodeOf = ({ id, name, peerUrls }: RecordedMember): string | undefined =>
    Object.values(seen.nodes).find((f) =>
      [f.data.identity, f.latch].some((i) => typeof i !== "string" && i.memberId === id)
    )?.node ?? target.nodes.find((n) => n.name === name)?.name ??
      target.nodes.find((n) => peerUrls.some((url) => isAt(url, n.address)))?.name;
  const members = stored.map((m): Member => ({
    ...m,
    name: m.name === "" ? m.id : m.name,
    node: nodeOf(m),
    leader: false,
    health: "unknown",
    caughtUp: "no",
    version: undefined,
  }));
  // A silent node does not say which member it holds. The latches name such nodes, so they count unless the list is longer.
  const isUnclear = members.some((m) => m.node === undefined) && members.length <= votersOf(seen).length &&
    Object.values(seen.nodes).some((f) => !f.reached);
  return isUnclear ? seen : { ...seen, members };
}

/** Whether a peer URL, in the form of any service, has this host. */
const isAt = (url: string, address: string): boolean =>
  url.includes(`[${address}]`) || url.split(/[/:]/).includes(address);

/** Judges one look: what to do, or why not. Pure. */
export function judgeRecovery(
  target: Target,
  observed: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  wishes: Wishes,
): Recovery | readonly Refusal[] {
  const seen = withStoredMembers(target, observed, surveyed, wishes.known);
  const serving = servesNow(seen, wishes.known?.former);
  if (serving !== undefined) return [serving];
  if (seen.conflicts.length > 0) return seen.conflicts;
  const open = unaccounted(target, seen, surveyed, wishes.gone);
  if (open.length > 0) {
    const wrong = misplaced(target, seen);
    return wrong === undefined ? open : [...wrong, ...open.filter((r) => r.reason?.kind !== "unreadable")];
  }
  const unsure = readyUnknown(target, seen, surveyed, wishes.gone);
  if (unsure !== undefined) return [unsure];
  const begun = decided(target, seen, surveyed);
  if (begun !== undefined) return { ...begun, others: othersOf(target, seen, begun.node), gone: wishes.gone };
  const { current, replaced } = survivorsOf(target, seen, surveyed, wishes.known);
  const enough = enoughLeft(seen, current, wishes, seen !== observed);
  if (enough !== undefined) return [enough];
  const [best] = current;
  if (best === undefined && (replaced.length === 0 || wishes.from === undefined)) {
    return [noData(target, replaced)];
  }
  const survivors = best === undefined ? replaced : current;
  const from = wishes.from === undefined ? best : survivors.find((s) => s.node.name === wishes.from);
  if (from === undefined) {
    const names = survivors.map((s) => s.node.name).join(", ");
    return [{
      ...s19(
        { kind: "noData", node: wishes.from },
        `${wishes.from} holds no usable data of the service`,
        `use one of ${names}`,
      ),
      remedies: survivors.map((s) => quorate(...recoverFrom(target.service, s.node.name, wishes.gone))),
    }];
  }
  const damaged = Object.values(seen.nodes).filter((f) => f.data.state === "damaged").map((f) => f.node);
  const isOlder = best === undefined;
  const later = isOlder ? { is: "certain" } as const : mayBeReplaced(seen, from);
  // The successor's host may come back some day.
  const known = wishes.known?.clusterId;
  const successor = isOlder && known !== undefined && !formerClusters(seen.nodes).has(known) ? known : [];
  return {
    kind: "disk",
    node: from.node,
    memberId: from.memberId,
    survivors: isOlder ? survivors.filter((s) => s.clusterId === from.clusterId) : survivors,
    others: othersOf(target, seen, from.node),
    gone: wishes.gone,
    voters: [...votersOf(seen)].sort(),
    former: [...new Set([successor, clustersSeen(seen)].flat())],
    ...(damaged.length === 0 ? {} : { damaged }),
    ...(later === undefined ? {} : { later }),
  };
}

/** Where the config names a wrong directory, no data is found: nothing is wrong with the disks, and no host is gone. */
function misplaced(target: Target, seen: Observation): readonly Refusal[] | undefined {
  const found = namesake(target, seen);
  return found.length > 0 ? found : undefined;
}

/** Older data is nobody's choice but a person's. */
function noData({ service }: Target, replaced: readonly Survivor[]): Refusal {
  const [best] = replaced;
  const snapshot = "start from a snapshot: `quorate restore`";
  const refusal = best === undefined
    ? s19(
      { kind: "noData" },
      "no disk holds usable data of the service",
      `bring a host back with its data, or ${snapshot}`,
    )
    : s19(
      { kind: "noData" },
      `no readable disk holds the newest data of the service; ${best.node.name} holds data of cluster ` +
        `${best.clusterId}, which was replaced in an earlier recovery`,
      `bring a host back with the newest data; or ${snapshot}; or go back to the data from before that ` +
        `recovery: add --from ${best.node.name}`,
    );
  const older = best === undefined ? [] : [{ do: "again", args: ["--from", best.node.name] } as const];
  return { ...refusal, remedies: [quorate("restore", service, "--dry-run"), ...older] };
}

/**
 * A recovery that was broken off after it was decided on: a latch says that other clusters are given up for the node's own,
 * and the data of that one still lies ready beside the place that it is to take. It leaves there only when it is in place; so
 * where none lies ready, the recovery was finished, and its data was lost since.
 */
function decided(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
): Omit<Decided, "others" | "gone"> | undefined {
  for (const { node, latch, identity } of successors(target, seen)) {
    const ready = surveyed[node.name]?.ready;
    // Where a plugin does not tell: if somebody had joined that cluster, a latch of a later time would name more voters.
    if (ready === undefined ? latch.voters.some((v) => v !== node.name) : ready !== latch.clusterId) continue;
    const memberId = typeof identity === "string" ? "none" : identity.memberId;
    return { kind: "decided", node, memberId, former: latch.former };
  }
  return undefined;
}

/** Nodes that were to begin a cluster of which no disk holds data in its place: what lies ready must never replace that. */
function successors(target: Target, seen: Observation) {
  const former = formerClusters(seen.nodes);
  const present = new Set(
    Object.values(seen.nodes).flatMap(({ data: { identity } }) =>
      typeof identity === "string" ? [] : [identity.clusterId]
    ),
  );
  return target.nodes.flatMap((node) => {
    const f = seen.nodes[node.name];
    if (f === undefined || typeof f.latch === "string" || f.latch.former === undefined) return [];
    const { clusterId } = f.latch;
    return former.has(clusterId) || present.has(clusterId) || f.data.state === "unknown"
      ? []
      : [{ node, latch: { ...f.latch, former: f.latch.former }, identity: f.data.identity }];
  });
}

/** A restore would delete what lies ready: that there is nothing has to be proven. */
function readyUnknown(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  gone: readonly string[],
): Refusal | undefined {
  const found = successors(target, seen).find(({ node: { name } }) =>
    surveyed[name]?.ready === "unknown" && !gone.includes(name)
  );
  if (found === undefined) return undefined;
  const { node: { name }, latch } = found;
  return {
    ...s19(
      { kind: "unreadable", node: name, what: "data" },
      `${name} was to start cluster ${latch.clusterId}, and does not say whether the data for it is ready`,
      `run the command again; or, if that data is lost for good, add --gone ${name}`,
      "S24",
    ),
    remedies: [{ do: "again", args: [] }, { do: "again", args: ["--gone", name] }],
  };
}

/** Where a snapshot can begin, or why nowhere. Pure. */
export function judgeRestore(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  wishes: Wishes,
): Restore | readonly Refusal[] {
  const serving = servesNow(seen);
  if (serving !== undefined) return [serving];
  if (seen.conflicts.length > 0) return seen.conflicts;
  const open = unaccounted(target, seen, surveyed, wishes.gone, false);
  if (open.length > 0) return open;
  const wrong = wishes.from === undefined ? misplaced(target, seen) : undefined;
  if (wrong !== undefined) return wrong;
  const can = target.desired.map((node) => ({ node, not: cannotBegin(node, seen.nodes[node.name]) }));
  const found = can.find(({ node, not }) =>
    wishes.from === undefined ? not === undefined : node.name === wishes.from
  );
  if (found === undefined) {
    return wishes.from === undefined ? can.flatMap(({ not }) => not ?? []) : [s19(
      { kind: "notDesired", node: wishes.from },
      `${wishes.from} is not under \`members:\``,
      "use one of the members in the config",
    )];
  }
  if (found.not !== undefined) return misplaced(target, seen) ?? [found.not];
  const data = seen.nodes[found.node.name]?.data;
  const memberId = data?.state === "pristine"
    ? "pristine"
    : typeof data?.identity === "object"
    ? data.identity.memberId
    : data?.state === "damaged"
    ? "unknown"
    : undefined;
  const begun = decided(target, seen, surveyed);
  return {
    kind: "snapshot",
    node: found.node,
    ...(memberId === undefined ? {} : { memberId }),
    ...(begun === undefined ? {} : { ready: begun.node }),
    survivors: survivorsOf(target, seen, surveyed).current,
    others: othersOf(target, seen, found.node),
    gone: wishes.gone,
    former: clustersSeen(seen),
  };
}

/** What keeps a node from being the first of a new cluster; what is known of it is known to be set aside. */
function cannotBegin(n: HostNode, f: NodeFacts | undefined): Refusal | undefined {
  if (f === undefined) return unfit(n, f);
  // A maintenance ends with its cluster. Without a majority of the hosts, nothing else can end it.
  const { hold: _, ...facts } = f;
  const not = unfit(n, f) ?? heldByPerson(n, facts, "masked") ?? full(n, f);
  if (not !== undefined) return not;
  return f.data.state !== "unknown" && (f.data.state !== "present" || typeof f.data.identity !== "string")
    ? undefined
    : s19(
      { kind: "unreadable", node: n.name, what: "data" },
      `the data on ${n.name} cannot be read: ${f.data.why ?? "its owner is unknown"}`,
      "look at it by hand",
      "S3",
    );
}

const othersOf = (target: Target, seen: Observation, node: HostNode): readonly HostNode[] =>
  target.nodes.filter((n) => {
    const f = seen.nodes[n.name];
    return n.name !== node.name && f !== undefined && f.reached && holdsSomething(f);
  });

/** Why a snapshot is not of this service, as far as it tells whose members it was taken of. */
export function fitsHere(
  { members }: SnapshotSight,
  { service, nodes }: Target,
  claims: (member: RecordedMember, node: HostNode) => boolean,
): string | undefined {
  if (members === undefined || members.some((m) => nodes.some((n) => claims(m, n)))) return undefined;
  const where = members.flatMap((m) => m.peerUrls).join(", ");
  return `it is from a cluster of ${where || "no members"}, and none of these is a node of ${service}`;
}

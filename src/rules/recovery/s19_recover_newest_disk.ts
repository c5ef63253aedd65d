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
import { formerClusters, type Observation, type Target } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import { quorate } from "../../model/remedy.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { enoughLeft, recoverFrom } from "./s19_recover_not_needed.ts";
import { s19, servesNow, unaccounted, votersOf } from "./s19_split_brain.ts";
import { type Later, mayBeReplaced, type Survivor, survivorsOf } from "./s19_survivors.ts";
import { withStoredMembers } from "./s19_stored_member_list.ts";
import { type Begun, clustersSeen, misplaced, othersOf, type Wishes } from "./s19_new_cluster.ts";
import { type Decided, decided, readyUnknown } from "./s19_interrupted_recovery.ts";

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
export type Recovery = FromDisk | Decided;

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
    return [noData(target, replaced, databaseAdvice(target, seen, surveyed))];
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

/** A member may be unable to start although its database is intact. Names the newest such database; empty if there is none. */
function databaseAdvice(
  { service }: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
): string {
  const former = formerClusters(seen.nodes);
  const [best] = Object.values(seen.nodes).flatMap(({ node, data: { state, identity, place } }) => {
    const { database, revision = 0n } = surveyed[node] ?? {};
    const isOwn = state === "damaged" && (typeof identity === "string" || !former.has(identity.clusterId));
    return isOwn && database !== undefined
      ? [{ node, revision, path: `${place?.dataPath ?? "."}/${database}` }]
      : [];
  }).toSorted((a, b) => Number(b.revision - a.revision));
  return best === undefined
    ? ""
    : `. The database on ${best.node} may still be usable: it ends at revision ` +
      `${best.revision}, and lacks the writes that are only in the log. Copy ${best.path} from ${best.node} to this ` +
      `machine, and run \`quorate restore ${service} --snapshot FILE\``;
}

/** Older data is nobody's choice but a person's. */
function noData({ service }: Target, replaced: readonly Survivor[], database: string): Refusal {
  const [best] = replaced;
  const snapshot = "start from a snapshot: `quorate restore`";
  const refusal = best === undefined
    ? s19(
      { kind: "noData" },
      "no disk holds usable data of the service",
      `bring a host back with its data, or ${snapshot}${database}`,
    )
    : s19(
      { kind: "noData" },
      `no readable disk holds the newest data of the service; ${best.node.name} holds data of cluster ` +
        `${best.clusterId}, which was replaced in an earlier recovery`,
      `bring back a host that has the newest data, or ${snapshot}. To go back to the data from before that ` +
        `recovery instead, add --from ${best.node.name}`,
    );
  const older = best === undefined ? [] : [{ do: "again", args: ["--from", best.node.name] } as const];
  return { ...refusal, remedies: [quorate("restore", service, "--dry-run"), ...older] };
}

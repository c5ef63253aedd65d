/**
 * S19: chooses the node on which a snapshot is restored, or refuses the restore.
 *
 * @module
 */
import { hasExpired } from "../../model/certificate_expiry.ts";
import type { HostNode } from "../../model/node.ts";
import type { Observation, Target } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import { votersOf } from "../../model/voters.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import type { DefaultSnapshot } from "../../playbook/survey/newer_snapshot.ts";
import type { Begun } from "../../playbook/survey/source.ts";
import { type Survivor, survivorsOf } from "../../playbook/survey/survivors.ts";
import { decided } from "./s19_interrupted_recovery.ts";
import { memberDatabases, olderThan } from "./s19_member_database.ts";
import { cannotBeginOn, clustersSeen, misplaced, othersOf, type Wishes } from "./s19_new_cluster.ts";
import { s19, servesNow, unaccounted } from "./s19_split_brain.ts";
import { withStoredMembers } from "./s19_stored_member_list.ts";

export interface Restore extends Begun {
  readonly kind: "snapshot";
  readonly memberId?: string;
  readonly survivors: readonly Survivor[];
  /** The revisions on the disks that could be read. */
  readonly revisions?: readonly bigint[];
  /** The node that has the prepared data of an interrupted recovery. */
  readonly ready?: HostNode;
  /** Only the config says which members the old cluster had. */
  readonly votersUnknown?: true;
}
/** Chooses the node for the restore, or returns why there is none. `byDefault`: the operator has named no snapshot. */
export function judgeRestore(
  target: Target,
  observed: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  wishes: Wishes,
  byDefault?: DefaultSnapshot,
): Restore | readonly Refusal[] {
  const seen = withStoredMembers(target, observed, surveyed, wishes.known);
  const serving = servesNow(seen, wishes.known?.former);
  if (serving !== undefined) return [serving];
  if (seen.conflicts.length > 0) return seen.conflicts;
  const open = unaccounted(target, seen, surveyed, wishes.gone, false);
  if (open.length > 0) return open;
  const wrong = wishes.from === undefined ? misplaced(target, seen) : undefined;
  if (wrong !== undefined) return wrong;
  const can = target.desired.map((node) => ({ node, not: cannotBegin(node, seen) }));
  const isExpired = ({ name }: HostNode): number => Number(hasExpired(seen.nodes[name]));
  const found = can.toSorted((a, b) => isExpired(a.node) - isExpired(b.node)).find(({ node, not }) =>
    wishes.from === undefined ? not.length === 0 : node.name === wishes.from
  );
  if (found === undefined) {
    return wishes.from === undefined ? can.flatMap(({ not }) => not) : [s19(
      { kind: "notDesired", node: wishes.from },
      `${wishes.from} is not under \`members:\``,
      "use one of the members in the config",
    )];
  }
  if (found.not.length > 0) return misplaced(target, seen) ?? found.not;
  const survivors = survivorsOf(target, seen, surveyed).current;
  // With usable data, a restore is a rollback, and its prompt names `recover`.
  const isRollback = survivors.some(({ node }) => seen.nodes[node.name]?.data.state !== "damaged");
  const database = isRollback ? undefined : memberDatabases(seen, surveyed, wishes.gone)[0];
  const older = byDefault && database && olderThan(byDefault, database);
  if (older !== undefined) return [older];
  const data = seen.nodes[found.node.name]?.data;
  const memberId = data?.state === "pristine"
    ? "pristine"
    : typeof data?.identity === "object"
    ? data.identity.memberId
    : data?.state === "damaged"
    ? "unknown"
    : undefined;
  const revisions = Object.values(surveyed).flatMap(({ revision }) => revision ?? []);
  const remembered = [wishes.known?.clusterId ?? [], wishes.known?.former ?? []].flat();
  const begun = decided(target, seen, surveyed);
  return {
    kind: "snapshot",
    node: found.node,
    ...(memberId === undefined ? {} : { memberId }),
    ...(begun === undefined ? {} : { ready: begun.node }),
    ...(revisions.length === 0 ? {} : { revisions }),
    survivors,
    others: othersOf(target, seen, found.node),
    gone: wishes.gone,
    // The hosts that are gone may return with a cluster that only this manager remembers.
    former: [...new Set([...clustersSeen(seen), ...remembered])],
    ...(votersOf(seen).length === 0 && remembered.length === 0 ? { votersUnknown: true } : {}),
  };
}

/** Why a node cannot start the new cluster. Its data is set aside first, so the owner of that data must be known. */
function cannotBegin(n: HostNode, seen: Observation): readonly Refusal[] {
  const f = seen.nodes[n.name], not = cannotBeginOn(n, seen);
  return !f?.reached ||
      f.data.state !== "unknown" && (f.data.state !== "present" || typeof f.data.identity !== "string")
    ? not
    : [
      ...not,
      s19(
        { kind: "unreadable", node: n.name, what: "data" },
        `the data on ${n.name} cannot be read: ${f.data.why ?? "its owner is unknown"}`,
        "inspect that data by hand",
        "S3",
      ),
    ];
}

export { fitsHere } from "../../playbook/survey/snapshot_origin.ts";

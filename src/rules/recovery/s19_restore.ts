/**
 * S19: chooses the node on which a snapshot is restored, or refuses the restore.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { hasExpired } from "../../model/facts/certificate_expiry.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import type { NewClusterSource } from "../../playbook/survey/source.ts";
import { type Survivor, survivorsOf } from "../../playbook/survey/survivors.ts";
import { interruptedRecovery } from "./s19_interrupted_recovery.ts";
import { type DefaultSnapshot, memberDatabases, olderThan } from "./s19_member_database.ts";
import {
  cannotBeginOn,
  clustersSeen,
  othersOf,
  type RecoveryOptions,
  wrongDataDirectory,
} from "./s19_new_cluster.ts";
import { servesNow, unaccounted } from "./s19_split_brain.ts";
import { withStoredMembers } from "./s19_stored_member_list.ts";

export interface Restore extends NewClusterSource {
  readonly kind: "snapshot";
  readonly memberId?: string;
  readonly survivors: readonly Survivor[];
  /** The nodes whose data is proven to be older than the snapshot. */
  readonly olderDisks?: readonly string[];
  /** The revisions on the disks that could be read. */
  readonly revisions?: readonly bigint[];
  /** The node that has the prepared data of an interrupted recovery. */
  readonly ready?: HostNode;
  /** Set if the old cluster's voters are unknown, so the config is the only source for them. */
  readonly votersUnknown?: true;
}

/** Chooses the node for the restore, or returns why there is none. `byDefault`: the operator has named no snapshot. */
export function judgeRestore(
  target: Target,
  observed: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  wishes: RecoveryOptions,
  byDefault?: DefaultSnapshot,
): Restore | readonly Refusal[] {
  const seen = withStoredMembers(target, observed, surveyed, wishes.known);
  const serving = servesNow(seen, wishes.known?.former, target.desired);
  if (serving !== undefined) return [serving];
  if (seen.conflicts.length > 0) return seen.conflicts;
  const unknownHosts = unaccounted(target, seen, surveyed, wishes.gone, false);
  if (unknownHosts.length > 0) return unknownHosts;
  const node = wishes.from === undefined
    ? firstUsableNode(target, seen)
    : namedNode(target, seen, wishes.from);
  if (!("name" in node)) return node;
  const survivors = survivorsOf(target, seen, surveyed, wishes.known).current;
  // If a disk is still usable, the restore is a rollback, and its confirmation prompt points to `recover`.
  const isRollback = survivors.some(({ node }) => seen.nodes[node.name]?.data.state !== "damaged");
  const database = isRollback
    ? undefined
    : memberDatabases(seen, surveyed, wishes.gone, wishes.known?.former)[0];
  const newerDatabase = byDefault && database && olderThan(byDefault, database);
  if (newerDatabase !== undefined) return [newerDatabase];

  const memberId = ownerOfData(seen.nodes[node.name]);
  const revisions = Object.values(surveyed).flatMap(({ revision }) => revision ?? []);
  const remembered = [wishes.known?.clusterId ?? [], wishes.known?.former ?? []].flat();
  const interrupted = interruptedRecovery(target, seen, surveyed);
  return {
    kind: "snapshot",
    node,
    ...(memberId === undefined ? {} : { memberId }),
    ...(interrupted === undefined ? {} : { ready: interrupted.node }),
    ...(revisions.length === 0 ? {} : { revisions }),
    survivors,
    others: othersOf(target, seen, node),
    gone: wishes.gone,
    // Include the clusters that only this manager remembers, because the hosts that are gone may return with one of
    // them.
    former: [...new Set([...clustersSeen(seen), ...remembered])],
    ...(votersOf(seen).length === 0 && remembered.length === 0 ? { votersUnknown: true } : {}),
  };
}

/** The first desired node that can start the new cluster. It prefers a node whose certificates have not expired. */
function firstUsableNode(target: Target, seen: Observation): HostNode | readonly Refusal[] {
  const wrongDirectory = wrongDataDirectory(target, seen);
  if (wrongDirectory !== undefined) return wrongDirectory;
  const usable = target.desired.filter((node) => obstaclesOn(node, seen).length === 0);
  const chosen = usable.find(({ name }) => !hasExpired(seen.nodes[name])) ?? usable[0];
  return chosen ?? target.desired.flatMap((node) => obstaclesOn(node, seen));
}

/** The node that the operator has named with `--from`. */
function namedNode(target: Target, seen: Observation, from: string): HostNode | readonly Refusal[] {
  const node = target.desired.find(({ name }) => name === from);
  if (node === undefined) {
    return [{
      rule: "S19",
      evidence: `${from} is not under \`members:\``,
      unblock: advise({ use: "one of the members in the config" }),
      reason: { kind: "notDesired", node: from },
    }];
  }
  const obstacles = obstaclesOn(node, seen);
  if (obstacles.length === 0) return node;
  return wrongDataDirectory(target, seen) ?? obstacles;
}

/** Why a node cannot start the new cluster. Its data is set aside first, so the owner of that data must be known. */
function obstaclesOn(node: HostNode, seen: Observation): readonly Refusal[] {
  const obstacles = cannotBeginOn(node, seen);
  const facts = seen.nodes[node.name];
  if (!facts?.reached) return obstacles;
  const { state, identity, why = "its owner is unknown" } = facts.data;
  const isOwnerUnknown = state === "unknown" || (state === "present" && typeof identity === "string");
  if (!isOwnerUnknown) return obstacles;
  return [...obstacles, {
    rule: "S3",
    evidence: `the data on ${node.name} cannot be read: ${why}`,
    unblock: advise({ check: "that data by hand" }),
    reason: { kind: "unreadable", node: node.name, what: "data" },
  }];
}

/** The name under which the node's data is set aside. Undefined if the node has no data. */
function ownerOfData(facts: NodeFacts | undefined): string | undefined {
  const { state, identity } = facts?.data ?? {};
  if (state === "pristine") return "pristine";
  if (typeof identity === "object") return identity.memberId;
  return state === "damaged" ? "unknown" : undefined;
}

/**
 * S19: only an operator may force a new cluster, and never while the old one could serve. Unreachable members may have
 * acknowledged writes that no other member has. If a majority of them returns after a forced start, two clusters acknowledge
 * writes. So:
 * - No member may have served for a while, and too few members can be started to elect a leader.
 * - Every other host with data of the cluster is fenced, or an operator has declared it permanently gone. A host that answers any
 *   node is not gone.
 * - The new cluster starts from the most advanced readable log: the highest term of the last entry, then the highest index. That
 *   log has every committed entry that any of the logs has (Raft, section 5.4.1). An unreadable disk may have more, so it blocks
 *   the recovery too. So does the newer database of a member that cannot start.
 *
 * Sources: etcd's disaster recovery guide, and TiKV's unsafe recovery. On etcd 3.5.30, two members that returned were observed to
 * serve beside a forced one.
 *
 * @module
 */
import type { NodeFacts } from "../../model/node.ts";
import { formerClusters, type Observation, type Target } from "../../model/observation.ts";
import { adviceOf, distinct, type Refusal } from "../../model/refusal.ts";
import { quorate } from "../../model/remedy.ts";
import { votersOf } from "../../model/voters.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import type { FromDisk } from "../../playbook/survey/source.ts";
import { isAhead, mayBeReplaced, type Survivor, survivorsOf } from "../../playbook/survey/survivors.ts";
import { divergedOnDisk } from "../s27_stored_histories.ts";
import { type Decided, decided, readyUnknown } from "./s19_interrupted_recovery.ts";
import { behindDatabase, type MemberDatabase, memberDatabases, restoreArgs } from "./s19_member_database.ts";
import { clustersSeen, misplaced, othersOf, type Wishes } from "./s19_new_cluster.ts";
import { enoughLeft, recoverFrom } from "./s19_recover_not_needed.ts";
import { s19, servesNow, toDeclareGone, unaccounted } from "./s19_split_brain.ts";
import { withStoredMembers } from "./s19_stored_member_list.ts";
import { startsOf, testByStartText, toTestByStart } from "./s19_suspected_damage.ts";

export type Recovery = FromDisk | Decided;

/** Decides from one observation how to recover, or why not to. `withoutData`: the plugin's advice. */
export function judgeRecovery(
  target: Target,
  observed: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  wishes: Wishes,
  withoutData?: string,
): Recovery | readonly Refusal[] {
  const seen = withStoredMembers(target, observed, surveyed, wishes.known);
  const serving = servesNow(seen, wishes.known?.former);
  if (serving !== undefined) return [serving];
  if (seen.conflicts.length > 0) return seen.conflicts;
  const open = unaccounted(target, seen, surveyed, wishes.gone);
  if (open.length > 0) {
    const wrong = misplaced(target, seen);
    if (wrong !== undefined) return [...wrong, ...open.filter((r) => r.reason?.kind !== "unreadable")];
    // These hosts may be serving, so nothing may be concluded or advised as if their data were lost.
    if (seen.state === "unknown") return open;
    // Nobody should declare a host gone only to be refused for another reason.
    const gone = [...wishes.gone, ...toDeclareGone(open)];
    const then = gone.length > wishes.gone.length
      ? judgeRecovery(target, observed, surveyed, { ...wishes, gone }, withoutData)
      : [];
    const further = "kind" in then ? [] : then;
    const isNeedless = ({ reason }: Refusal): boolean => reason?.kind === "enoughData";
    return distinct([...further.filter(isNeedless), ...open, ...further]);
  }
  const unsure = readyUnknown(target, seen, surveyed, wishes.gone);
  if (unsure !== undefined) return [unsure];
  const begun = decided(target, seen, surveyed);
  if (begun !== undefined) return { ...begun, others: othersOf(target, seen, begun.node), gone: wishes.gone };
  const usable = Object.entries(surveyed).filter(([node, disk]) =>
    !disk.replayable || !wishes.gone.includes(node)
  );
  const { current, replaced } = survivorsOf(target, seen, Object.fromEntries(usable), wishes.known);
  const enough = enoughLeft(seen, current, wishes, seen !== observed);
  if (enough !== undefined) return [enough];
  const [best] = current;
  if (best === undefined && (replaced.length === 0 || wishes.from === undefined)) {
    const [database] = memberDatabases(seen, surveyed, wishes.gone);
    const refusal = noData(target, replaced, wishes.gone, database, withoutData);
    return [afterTest(refusal, toTestByStart(seen, wishes.known?.former))];
  }
  const behind = best && behindDatabase(seen, surveyed, wishes.gone, best);
  if (behind !== undefined) return [behind];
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
      ...adviceOf(survivors.map((s) => quorate(...recoverFrom(target.service, s.node.name, wishes.gone)))) ??
        { preconditions: [{ kind: "snapshot" }] },
    }];
  }
  const damaged = Object.values(seen.nodes).filter((f) => f.data.state === "damaged").map((f) => f.node)
    .filter((node) => !survivors.some((s) => s.node.name === node));
  const damagedAhead = damaged.filter((node) => {
    const log = surveyed[node]?.log, identity = seen.nodes[node]?.data.identity;
    return typeof log === "object" && typeof identity === "object" && identity.clusterId === from.clusterId &&
      isAhead(log, from.log);
  });
  const isOlder = best === undefined;
  const later = isOlder ? { is: "certain" } as const : mayBeReplaced(seen, from);
  // The host of the successor may still return.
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
    ...(damagedAhead.length === 0 ? {} : { damagedAhead }),
    ...(divergedOnDisk(seen, survivors.map((s) => s.node.name)) === undefined ? {} : { diverged: true }),
    ...(later === undefined ? {} : { later }),
  };
}

/** Older data is the last resort while these nodes may have a usable disk. */
function afterTest(refusal: Refusal, suspects: readonly NodeFacts[]): Refusal {
  if (suspects.length === 0) return refusal;
  return {
    ...refusal,
    evidence: `${refusal.evidence}, unless the data on ${
      suspects.map(({ node }) => node).join(" or ")
    } is intact`,
    unblock: `first ${
      testByStartText(suspects)
    }. If its process keeps running, run this command again. Otherwise ${refusal.unblock}`,
    ...adviceOf([...startsOf(suspects), ...refusal.remedies ?? []]),
  };
}

/** Only an operator may choose older data. */
function noData(
  { service }: Target,
  replaced: readonly Survivor[],
  gone: readonly string[],
  database: MemberDatabase | undefined,
  withoutData: string | undefined,
): Refusal {
  const fromDatabase = database && restoreArgs(service, gone, database.file);
  const orDatabase = database === undefined
    ? ""
    : `. The database on ${database.node} may still be usable: it ends at revision ` +
      `${database.revision}, and lacks the writes that are only in the log. See \`quorate ${
        fromDatabase?.join(" ")
      }\``;
  const [best] = replaced;
  const snapshot = "start from a snapshot: `quorate restore`";
  const refusal = best === undefined
    ? s19(
      { kind: "noData" },
      "no disk holds usable data of the service",
      `bring a host back with its data${
        withoutData === undefined ? ", or" : `. ${withoutData}. Otherwise`
      } ${snapshot}${orDatabase}`,
    )
    : s19(
      { kind: "noData" },
      `no readable disk holds the newest data of the service; ${best.node.name} holds data of cluster ` +
        `${best.clusterId}, which was replaced in an earlier recovery`,
      `bring back a host that has the newest data, or ${snapshot}. To go back to the data from before that ` +
        `recovery instead, add --from ${best.node.name}${orDatabase}`,
    );
  const older = best === undefined ? [] : [{ do: "again", args: ["--from", best.node.name] } as const];
  // Only `restore` knows the snapshots. It refuses its default if the database is newer.
  const further = [...fromDatabase ? [quorate(...fromDatabase)] : [], ...older];
  return { ...refusal, remedies: [quorate(...restoreArgs(service, gone)), ...further] };
}

export { type FromDisk } from "../../playbook/survey/source.ts";

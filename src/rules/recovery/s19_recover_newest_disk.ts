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
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise, adviseAll } from "../../model/advice/advise.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { formerClusters, type Observation, type Target } from "../../model/facts/observation.ts";
import { adviceOf, distinct, type Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import type { FromDisk } from "../../playbook/survey/source.ts";
import { isAhead, mayBeReplaced, type Survivor, survivorsOf } from "../../playbook/survey/survivors.ts";
import { divergedOnDisk } from "../data/s27_stored_histories.ts";
import { type Decided, interruptedRecovery, preparedDataUnknown } from "./s19_interrupted_recovery.ts";
import { behindDatabase, type MemberDatabase, memberDatabases, restoreArgs } from "./s19_member_database.ts";
import { clustersSeen, othersOf, type RecoveryOptions, wrongDataDirectory } from "./s19_new_cluster.ts";
import { recoverFrom, recoveryNotNeeded } from "./s19_recover_not_needed.ts";
import { servesNow, toDeclareGone, unaccounted } from "./s19_split_brain.ts";
import { withStoredMembers } from "./s19_stored_member_list.ts";
import { startsOf, testByStartText, toTestByStart } from "./s19_suspected_damage.ts";

export type Recovery = FromDisk | Decided;

/** What the plugin offers if no disk is usable. */
interface LastResorts {
  /** The plugin's own advice. */
  readonly withoutData?: AdviceText | undefined;
  readonly lacksRestore?: boolean;
}

/** The facts on which the decision about a recovery is based. */
interface RecoveryFacts {
  readonly target: Target;
  readonly seen: Observation;
  readonly surveyed: Readonly<Record<string, Surveyed>>;
  readonly wishes: RecoveryOptions;
  readonly lastResorts: LastResorts;
}

/** Decides from one observation how to recover, or why not to. */
export function judgeRecovery(
  target: Target,
  observed: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  wishes: RecoveryOptions,
  lastResorts: LastResorts = {},
): Recovery | readonly Refusal[] {
  const seen = withStoredMembers(target, observed, surveyed, wishes.known);
  const facts = { target, seen, surveyed, wishes, lastResorts };
  const serving = servesNow(seen, wishes.known?.former, target.desired);
  if (serving !== undefined) return [serving];
  if (seen.conflicts.length > 0) return seen.conflicts;

  const unknownHosts = unaccounted(target, seen, surveyed, wishes.gone);
  if (unknownHosts.length > 0) return withLaterObjections(facts, observed, unknownHosts);

  const mayBeInterrupted = preparedDataUnknown(target, seen, surveyed, wishes.gone);
  if (mayBeInterrupted !== undefined) return [mayBeInterrupted];
  const interrupted = interruptedRecovery(target, seen, surveyed);
  if (interrupted !== undefined) {
    return { ...interrupted, others: othersOf(target, seen, interrupted.node), gone: wishes.gone };
  }
  return chooseDisk(facts, seen !== observed);
}

/** Adds what would be refused after `--gone`, so that no operator gives up a host only to be refused for another reason. */
function withLaterObjections(
  { target, seen, surveyed, wishes, lastResorts }: RecoveryFacts,
  observed: Observation,
  unknownHosts: readonly Refusal[],
): readonly Refusal[] {
  const wrongDirectory = wrongDataDirectory(target, seen);
  if (wrongDirectory !== undefined) {
    return [
      ...wrongDirectory,
      ...unknownHosts.filter(({ reason }) => reason?.kind !== "unreadable"),
    ];
  }
  // These hosts may be serving, so do not continue as if their data were lost.
  if (seen.state === "unknown") return unknownHosts;
  const gone = [...wishes.gone, ...toDeclareGone(unknownHosts)];
  if (gone.length === wishes.gone.length) return distinct(unknownHosts);
  const afterwards = judgeRecovery(target, observed, surveyed, { ...wishes, gone }, lastResorts);
  if ("kind" in afterwards) return distinct(unknownHosts);
  const needless = afterwards.filter(({ reason }) => reason?.kind === "enoughData");
  return distinct([...needless, ...unknownHosts, ...afterwards]);
}

/**
 * Chooses the disk from which the new cluster starts, or refuses. `hasStoredMembers`: the member list comes from the
 * newest disk.
 */
function chooseDisk(facts: RecoveryFacts, hasStoredMembers: boolean): FromDisk | readonly Refusal[] {
  const { target, seen, surveyed, wishes, lastResorts } = facts;
  // With `--gone`, the operator gives up a damaged disk although its log could be replayed.
  const usable = Object.entries(surveyed).filter(([node, disk]) =>
    !disk.replayable || !wishes.gone.includes(node)
  );
  const { current, replaced } = survivorsOf(target, seen, Object.fromEntries(usable), wishes.known);
  const needless = recoveryNotNeeded(seen, current, wishes, hasStoredMembers);
  if (needless !== undefined) return [needless];

  const [best] = current;
  if (best === undefined && (replaced.length === 0 || wishes.from === undefined)) {
    const [database] = lastResorts.lacksRestore
      ? []
      : memberDatabases(seen, surveyed, wishes.gone, wishes.known?.former);
    const refusal = noData(target, replaced, wishes.gone, database, lastResorts);
    return [withTestFirst(refusal, toTestByStart(seen, wishes.known?.former))];
  }
  const newerDatabase = best && behindDatabase(seen, surveyed, wishes.gone, best, wishes.known?.former);
  if (newerDatabase !== undefined) return [newerDatabase];

  const survivors = best === undefined ? replaced : current;
  const chosen = wishes.from === undefined ? best : survivors.find(({ node }) => node.name === wishes.from);
  if (chosen === undefined) return [notASurvivor(facts, survivors)];
  return recoveryFrom(facts, chosen, survivors, best === undefined);
}

function notASurvivor({ target, wishes }: RecoveryFacts, survivors: readonly Survivor[]): Refusal {
  const names = survivors.map(({ node }) => node.name);
  const remedies = names.map((name) => quorate(...recoverFrom(target.service, name, wishes.gone)));
  return {
    rule: "S19",
    evidence: `${wishes.from} holds no usable data of the service`,
    unblock: advise({ use: `one of ${names.join(", ")}` }),
    reason: { kind: "noData", node: wishes.from },
    ...adviceOf(remedies) ?? { preconditions: [{ kind: "snapshot" }] },
  };
}

/** Describes the recovery and what it may lose. `wasReplaced`: an earlier recovery has replaced the cluster on the chosen disk. */
function recoveryFrom(
  { target, seen, surveyed, wishes }: RecoveryFacts,
  chosen: Survivor,
  survivors: readonly Survivor[],
  wasReplaced: boolean,
): FromDisk {
  const survivorNames = survivors.map(({ node }) => node.name);
  const damaged = Object.values(seen.nodes).filter(({ node, data }) =>
    data.state === "damaged" && !survivorNames.includes(node)
  );
  const damagedAhead = damaged.filter(({ node, data: { identity } }) => {
    const log = surveyed[node]?.log;
    const isSameCluster = typeof identity === "object" && identity.clusterId === chosen.clusterId;
    return isSameCluster && typeof log === "object" && isAhead(log, chosen.log);
  });
  const later = wasReplaced ? { is: "certain" } as const : mayBeReplaced(seen, chosen);
  // If this manager remembers a later cluster, the new cluster must replace that one too, because its hosts may still
  // return.
  const remembered = wishes.known?.clusterId;
  const hasSuccessor = wasReplaced && remembered !== undefined && !formerClusters(seen.nodes).has(remembered);
  return {
    kind: "disk",
    node: chosen.node,
    memberId: chosen.memberId,
    survivors: wasReplaced ? survivors.filter(({ clusterId }) => clusterId === chosen.clusterId) : survivors,
    others: othersOf(target, seen, chosen.node),
    gone: wishes.gone,
    voters: votersOf(seen).toSorted(),
    former: hasSuccessor ? [...new Set([remembered, ...clustersSeen(seen)])] : clustersSeen(seen),
    ...damaged.length > 0 && { damaged: damaged.map(({ node }) => node) },
    ...damagedAhead.length > 0 && { damagedAhead: damagedAhead.map(({ node }) => node) },
    ...divergedOnDisk(seen, survivorNames) && { diverged: true },
    ...later && { later },
  };
}

/** Adds the advice to test the disks of these nodes first. They may be usable, and older data is the last resort. */
function withTestFirst(refusal: Refusal, suspects: readonly NodeFacts[]): Refusal {
  if (suspects.length === 0) return refusal;
  return {
    ...refusal,
    evidence: `${refusal.evidence}, unless the data on ` +
      `${suspects.map(({ node }) => node).join(" or ")} is intact`,
    unblock: advise(
      "first",
      testByStartText(suspects),
      { if: "its process keeps running", again: "this command" },
      "otherwise",
      refusal.unblock,
    ),
    ...adviceOf([...startsOf(suspects), ...refusal.remedies ?? []]),
  };
}

/** The refusal if no disk has the current data. It lists the older sources, and leaves the choice to the operator. */
function noData(
  { service }: Target,
  replaced: readonly Survivor[],
  gone: readonly string[],
  database: MemberDatabase | undefined,
  { withoutData, lacksRestore }: LastResorts,
): Refusal {
  const fromDatabase = database && restoreArgs(service, gone, database.file);
  const orDatabase = database &&
    advise(
      {
        note:
          `the database on ${database.node} may still be usable: it ends at revision ${database.revision}, and lacks the writes that are only in the log`,
      },
      { see: fromDatabase ?? [] },
    );
  const snapshot = advise({ start: "from a snapshot", with: "`quorate restore`" });
  // Offer the default snapshot first, because only `restore` knows the snapshots. It refuses that default if the
  // database is newer.
  const restores = [
    quorate(...restoreArgs(service, gone)),
    ...fromDatabase ? [quorate(...fromDatabase)] : [],
  ] as const;
  const [older] = replaced;
  if (older === undefined) {
    const bringBack = adviseAll([
      advise({ bringBack: "a host", with: "its data" }),
      ...withoutData ? [withoutData] : [],
    ], ". ");
    return {
      rule: "S19",
      evidence: "no disk holds usable data of the service",
      unblock: lacksRestore
        ? bringBack
        : advise(bringBack, withoutData === undefined ? "or" : "otherwise", snapshot, orDatabase),
      reason: { kind: "noData" },
      ...lacksRestore ? { preconditions: [{ kind: "changedByHand", what: "data" }] } : { remedies: restores },
    };
  }
  const goBack = { do: "again", args: ["--from", older.node.name] } as const;

  return {
    rule: "S19",
    evidence:
      `no readable disk holds the newest data of the service; ${older.node.name} holds data of cluster ` +
      `${older.clusterId}, which was replaced in an earlier recovery`,
    unblock: advise(
      { bringBack: "a host", with: "the newest data" },
      "or",
      !lacksRestore && snapshot,
      { to: "go back to the data from before that recovery instead", addFlags: `--from ${older.node.name}` },
      orDatabase,
    ),
    reason: { kind: "noData" },
    remedies: lacksRestore ? [goBack] : [...restores, goBack],
  };
}

/**
 * Builds the proposal for a new cluster (S19): its data, its node, and the objections of the rules. `recover`,
 * `restore` and the advice to run them all use these functions.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change, KeptSnapshot } from "../../model/runs/change.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import { distinct, plain, type Refusal } from "../../model/problems/refusal.ts";
import type { Surveyed } from "../../playbook/contract/capabilities/recovery.ts";
import type { Consequences, Service } from "../../playbook/contract/plugin.ts";
import type { SnapshotSight } from "../../playbook/contract/snapshot.ts";
import {
  type DefaultSnapshot,
  logIsUsable,
  type MemberDatabase,
} from "../../rules/recovery/s19_member_database.ts";
import { cannotBeginOn, type RecoveryOptions } from "../../rules/recovery/s19_new_cluster.ts";
import { judgeRecovery, type Recovery } from "../../rules/recovery/s19_recover_newest_disk.ts";
import { judgeRestore, type Restore } from "../../rules/recovery/s19_restore.ts";
import { readOnly } from "../../rules/policy/s23_paused.ts";
import { dataSources, isBehind, orderOfDisk, orderOn, writesOnlyInBackups } from "./data_sources.ts";
import type { StoredBackup } from "../../model/history/stored_backups.ts";
import { type Input, lacks } from "../input.ts";
import { objectionsToRunning } from "../objections.ts";

interface Recovered {
  readonly target: Target;
  readonly service: Partial<Pick<Service, "withoutData" | "cannotRestore">>;
}
type Disks = Readonly<Record<string, Surveyed>>;

/** Why the config alone rules out a recovery. It is known before a snapshot is downloaded, or a host is checked. */
export const recoveryRuledOut = ({ target }: Recovered): Refusal | undefined =>
  readOnly(target, { case: "recover" });

/** Chooses the disk to recover from, or refuses. The result names the writes that only a backup may have. */
export function chooseRecovery(
  { target, service }: Recovered,
  seen: Observation,
  disks: Disks,
  wishes: RecoveryOptions,
): Recovery | readonly Refusal[] {
  const lastResorts = { withoutData: service.withoutData, lacksRestore: lacks(service, "cannotRestore") };
  const recovery = judgeRecovery(target, seen, disks, wishes, lastResorts);
  if (!("kind" in recovery) || recovery.kind !== "disk") return recovery;
  const sources = dataSources({ seen, memory: wishes.known ?? {} }, disks);
  const order = orderOn(sources, recovery.node.name);
  const onlyInBackups = writesOnlyInBackups(sources, order);
  if (onlyInBackups.length === 0) return recovery;
  const backup = isBehind(order) ? sources.backups[0] : undefined;
  return {
    ...recovery,
    onlyInBackups,
    ...backup && { laterBackup: { ...backup, isProven: order === "older" } },
  };
}

/**
 * Chooses the node to restore on, or refuses. `byDefault` is set if the operator has named no snapshot. `stored` describes the
 * snapshot if it is one of Quorate's own.
 */
export function chooseRestore(
  { target, service }: Recovered,
  seen: Observation,
  disks: Disks,
  wishes: RecoveryOptions,
  snapshot: SnapshotSight,
  byDefault?: DefaultSnapshot,
  stored?: StoredBackup,
): Restore | readonly Refusal[] {
  const restore = judgeRestore(target, seen, disks, wishes, byDefault);
  if (!("kind" in restore)) return restore;
  const facts = seen.nodes[restore.node.name];
  const objection = facts && service.cannotRestore?.(snapshot, facts);
  if (objection !== undefined) return [plain(objection)];
  const evidence = { seen, memory: wishes.known ?? {} };
  const olderDisks = Object.values(seen.nodes)
    .filter((one) => stored && orderOfDisk(evidence, one, disks[one.node], stored) === "older").map((
      { node },
    ) => node);
  return { ...restore, ...olderDisks.length > 0 && { olderDisks } };
}

/** The change of a recovery. */
export const recoveryChange = (recovery: Recovery, token: string): Change & { readonly case: "recover" } => ({
  case: "recover",
  node: recovery.node,
  others: recovery.others,
  former: recovery.former,
  memberId: recovery.memberId,
  token,
  decided: recovery.kind === "decided",
});

/** The change of a restore. */
export const restoreChange = (
  { node, others, former, memberId }: Restore,
  token: string,
  snapshot: KeptSnapshot,
): Change => ({
  case: "restore",
  node,
  others,
  former,
  ...(memberId === undefined ? {} : { memberId }),
  token,
  decided: false,
  behind: {
    ageMs: Math.max(0, snapshot.ageMs ?? 0),
    isExact: (snapshot.ageMs ?? -1) >= 0 && !snapshot.isFileTime,
  },
  snapshot,
});

interface NewClusterFacts {
  readonly surveyed: Disks;
  readonly snapshot?: SnapshotSight | undefined;
  /** Whether missing certificates are issued first. Defaults to true if the service has a signer. */
  readonly issuesCertificates?: boolean;
  /** Skips the test of the free space, because the prepared data may itself have filled the disk. */
  readonly mayHavePreparedData?: boolean;
}

/** Asks the rules and the plugin about the change of a recovery or a restore. */
export function judgeNewCluster(
  input: Input,
  change: Change,
  facts: NewClusterFacts,
): { readonly objections: readonly Refusal[]; readonly consequences: Consequences } {
  if (change.case !== "recover" && change.case !== "restore") {
    throw new TypeError(`${change.case} starts no new cluster`);
  }
  const { seen, judge } = input;
  const { surveyed, snapshot, issuesCertificates = judge.certificates?.issue !== undefined } = facts;
  const raised = objectionsToRunning(input, change).filter((one) =>
    !(issuesCertificates && lacksCertificate(one))
  );
  // An interrupted recovery has already given up the old cluster, so nothing else may hold it back.
  if (change.decided) return { objections: raised.map(plain), consequences: {} };

  const { node, behind } = change;
  const consequences = judge.consequences?.({ case: change.case, node, behind, seen, surveyed, snapshot }) ??
    {};
  const ofHosts = facts.mayHavePreparedData ? [] : cannotBeginOn(node, seen);
  return { objections: distinct([...raised, consequences.objection, ...ofHosts]).map(plain), consequences };
}

export const lacksCertificate = ({ reason }: Refusal): boolean =>
  reason?.kind === "unsupported" && reason.what === "certificate";

/**
 * The observation as it would be after an operator has stopped and disabled these members, which are the only ones that
 * may be serving.
 */
export function afterStopOf(seen: Observation, running: readonly NodeFacts[]): Observation {
  const nodes = { ...seen.nodes };
  for (const facts of running) {
    const unit = { ...facts.unit, active: "inactive", enabled: "disabled" } as const;
    nodes[facts.node] = { ...facts, process: "no", view: undefined, unit };
  }
  return { ...seen, nodes, ...seen.state === "held" && { state: "lost" } };
}

/**
 * The refusal if there is no snapshot, as for a cluster that was adopted during its outage. The operator must choose a
 * member's database explicitly, because it lags behind the log.
 */
export const onlyDatabase = ({ node, revision, file, recovery }: MemberDatabase): Refusal =>
  recovery ? logIsUsable(node, recovery, file) : ({
    rule: "S19",
    evidence:
      `no snapshot is stored, but the database on ${node} is readable and ends at revision ${revision}`,
    unblock: advise({ to: "start from that database", addFlags: `--snapshot ${file}` }),
    reason: { kind: "newerDatabase", node },
    remedies: [{ do: "again", args: ["--snapshot", file] }],
  });

/**
 * Chooses the data and the node that `recover` or `restore` starts a new cluster from (S19). The resulting change then passes
 * through the list of rules, like any other.
 *
 * @module
 */
import type { Observation, Target } from "../model/observation.ts";
import { plain, type Refusal } from "../model/refusal.ts";
import type { Surveyed } from "../playbook/contract/capabilities/recovery.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import type { SnapshotSight } from "../playbook/contract/snapshot.ts";
import {
  type DefaultSnapshot,
  type NewestSnapshot,
  withSnapshotCaveats,
} from "../playbook/survey/newer_snapshot.ts";
import { logIsUsable, type MemberDatabase } from "../rules/recovery/s19_member_database.ts";
import type { RecoveryOptions } from "../rules/recovery/s19_new_cluster.ts";
import { judgeRecovery, type Recovery } from "../rules/recovery/s19_recover_newest_disk.ts";
import { judgeRestore, type Restore } from "../rules/recovery/s19_restore.ts";
import { readOnly } from "../rules/s23_paused.ts";

interface Recovered {
  readonly target: Target;
  readonly service: Pick<Service, "withoutData" | "cannotRestore">;
}
type Disks = Readonly<Record<string, Surveyed>>;

/** Why the config alone rules out a recovery. It is known before a snapshot is downloaded, or a host is checked. */
export const recoveryRuledOut = ({ target }: Recovered): Refusal | undefined => readOnly(target);

/** `snapshot`: the newest backup. The operator is warned about disks that may be behind it. */
export function chooseRecovery(
  { target, service }: Recovered,
  seen: Observation,
  disks: Disks,
  wishes: RecoveryOptions,
  snapshot?: NewestSnapshot,
): Recovery | readonly Refusal[] {
  return judgeRecovery(target, seen, withSnapshotCaveats(seen, disks, snapshot), wishes, service.withoutData);
}

/** `byDefault`: set if the operator has named no snapshot. */
export function chooseRestore(
  { target, service }: Recovered,
  seen: Observation,
  disks: Disks,
  wishes: RecoveryOptions,
  snapshot: SnapshotSight,
  byDefault?: DefaultSnapshot,
): Restore | readonly Refusal[] {
  const restore = judgeRestore(target, seen, disks, wishes, byDefault);
  if (!("kind" in restore)) return restore;
  const facts = seen.nodes[restore.node.name];
  const objection = facts && service.cannotRestore?.(snapshot, facts);
  return objection === undefined ? restore : [plain(objection)];
}

/** A cluster that is first met during its outage has no snapshot. The operator chooses the database, because it lags behind its log. */
export const onlyDatabase = ({ node, revision, file, recovery }: MemberDatabase): Refusal =>
  recovery ? logIsUsable(node, recovery, file) : ({
    rule: "S19",
    evidence:
      `no snapshot is stored, but the database on ${node} is readable and ends at revision ${revision}`,
    unblock: `to start from that database, add --snapshot ${file}`,
    reason: { kind: "newerDatabase", node },
    remedies: [{ do: "again", args: ["--snapshot", file] }],
  });

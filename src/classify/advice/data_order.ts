/**
 * Decides whether data on a node is advised before the newest backup (docs/design/rollbacks.md).
 *
 * @module
 */
import { Descent } from "../../model/descent.ts";
import { logsDamage } from "../../model/member_process.ts";
import { survivorsOf } from "../../playbook/survey/survivors.ts";
import type { Input } from "../input.ts";
import { type Copies, surveyOf } from "./copies.ts";

type Evidence = Pick<Input, "seen" | "memory">;

/** Whether this cluster's data is advised first. If the backups are unknown, only the present cluster's data is. */
export function isBeforeBackups({ seen, memory }: Evidence, clusterId: string, changedMs: number): boolean {
  const descent = new Descent(memory, seen.nodes);
  if (seen.newestBackupMs === undefined) return seen.hasNoBackup ?? !descent.isReplaced(clusterId);
  const backup = { clusterId: seen.newestBackupOf, takenMs: seen.newestBackupMs };
  return descent.isNewer({ clusterId, takenMs: changedMs }, backup);
}

/** The clusters in the nodes' data directories, if a recovery has replaced all of them. Otherwise empty. */
export function onlyReplacedData({ seen, memory }: Evidence): readonly string[] {
  const descent = new Descent(memory, seen.nodes);
  const ids = Object.values(seen.nodes).flatMap(({ data: { state, identity } }) =>
    state === "present" && typeof identity === "object" ? identity.clusterId : []
  );
  return ids.every((id) => descent.isReplaced(id)) ? ids : [];
}

/** Whether the disks have only a replaced cluster's data, while a backup may have its successor's. */
export const areDisksSuperseded = (evidence: Evidence): boolean =>
  onlyReplacedData(evidence).some((clusterId) => !isBeforeBackups(evidence, clusterId, Infinity));

/**
 * Whether an intact disk of the present cluster has at least the writes of the newest snapshot. Without a survey, a
 * member that still runs stands for such a disk, because `recover` reads the disks before it asks for confirmation.
 */
export function hasDiskAsNewAsSnapshot(input: Input, copies: Copies): boolean {
  const { target, seen, memory } = input;
  const { snapshot, surveyed, hasSnapshot } = copies;
  return survivorsOf(target, seen, surveyOf(input, copies), memory).current.some(({ node: { name } }) => {
    const facts = seen.nodes[name];
    const identity = facts?.data.identity;
    if (typeof identity !== "object" || logsDamage(facts)) return false;
    if (surveyed === undefined) return hasSnapshot === false || facts?.process === "yes";
    // A backup that exists only at a copy target was not read.
    if (snapshot === undefined) return !seen.backups?.copies.length;
    const revision = surveyed[name]?.revision;
    // The revisions of different clusters cannot be compared.
    return snapshot.clusterId === identity.clusterId && revision !== undefined &&
      revision >= snapshot.revision;
  });
}

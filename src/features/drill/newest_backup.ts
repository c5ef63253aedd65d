/**
 * Chooses the backup that a drill restores, by the same rules for copies and for local backups.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { formerClusters, type Observation, type Target } from "../../model/facts/observation.ts";
import { nameOfCopy } from "../../model/policy/unconfirmed_copy.ts";
import { type Manifest, takenMs } from "../backup/manifest.ts";
import type { Backups } from "../backup/records.ts";
import { isFuture, newestFirst } from "../backup/retention.ts";
import { type DrillRun, failed, type TestResult } from "./test_run.ts";

export const newBackupAdvice = ({ service, policy }: Backups): AdviceText =>
  advise({
    note: `\`quorate backup ${service}\` stores a new backup${policy.copyTo?.length ? " copy" : ""}`,
  });

export const backupLabel = ({ name }: Manifest): string =>
  `${name}, taken ${new Date(takenMs(name)).toISOString()}`;

/** Whether a backup is of this cluster, or of one that it comes from. A target may also have those of other clusters. */
export function isOfCluster(
  { clusterId, copyName }: Pick<Manifest, "clusterId" | "copyName">,
  target: Target,
  seen: Observation,
): boolean {
  if (copyName !== undefined && copyName !== nameOfCopy(target, seen)) return false;
  return clusterId === (seen.clusterId ?? clusterId) || formerClusters(seen.nodes).has(clusterId);
}

/**
 * The cluster's newest backup, or undefined if it has none. `damaged` names the manifests that cannot be read. If one
 * of them is newer, the test fails rather than use an older backup.
 */
export async function newestOfCluster(
  { run, view }: DrillRun,
  backups: Backups,
  manifests: readonly Manifest[],
  damaged: readonly string[],
): Promise<Manifest | TestResult | undefined> {
  const nowMs = run.outside.clock.wall();
  const seen = await view.observe();
  const [newest] = newestFirst(manifests.filter((one) => isOfCluster(one, run.target, seen)), nowMs);
  const newestMs = newest === undefined ? -Infinity : takenMs(newest.name);
  const newer = damaged.find((file) => takenMs(file) > newestMs && !isFuture(takenMs(file), nowMs));
  return newer === undefined ? newest : failed(`the manifest ${newer} is damaged`, newBackupAdvice(backups));
}

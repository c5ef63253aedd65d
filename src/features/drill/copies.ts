/**
 * Downloads the newest copy from each destination, decrypts and checks it, and has it restored.
 *
 * @module
 */
import { statfsSync } from "node:fs";
import { dirname, join } from "node:path";
import type { AdviceText } from "../../model/advice_text.ts";
import { advise } from "../../model/advise.ts";
import { type Copy, downloadCopy, isEncrypted, listCopies, readCopy } from "../backup/copies.ts";
import { WrongIdentity } from "../backup/encryption.ts";
import { formerClusters, type Observation, type Target } from "../../model/observation.ts";
import { nameOfCopy } from "../../model/unconfirmed_copy.ts";
import { type Manifest, takenMs } from "../backup/manifest.ts";
import type { Backups } from "../backup/records.ts";
import { isFuture, newestFirst } from "../backup/retention.ts";
import type { CopyTarget } from "../../model/backup_policy.ts";
import type { DrillCheck } from "../../model/drill.ts";
import { whySnapshotIsForeign } from "../../playbook/survey/snapshot_origin.ts";
import { lockFile } from "../../state/lock_file.ts";
import { openSnapshot } from "../../state/snapshot_file.ts";
import { reasonOf } from "../../state/state_error.ts";
import { restoreInIsolation } from "./isolated_restore.ts";
import { type DrillRun, failed, type TestResult, timed, unproven, whenFree } from "./test_run.ts";

const MIB = 1024 ** 2;
/** The space to leave free, because the journal and the next backup may be on the same disk. */
const RESERVE_BYTES = 256 * MIB;

/** Tests the newest copy at each target. `identity` is the path of the file with the private keys. */
export async function testCopies(
  drill: DrillRun,
  identity: string | undefined,
): Promise<readonly DrillCheck[]> {
  const { backups, service } = drill.run;
  const about = { part: "restore", subject: "" } as const;
  if (backups === undefined) {
    return [{ ...about, result: "unsupported", evidence: `the plugin ${service.plugin} has no backups` }];
  }
  const { copyTo = [] } = backups.policy;
  if (copyTo.length === 0) {
    return [{ ...about, result: "unused", evidence: "policy.backup.copyTo is not set" }];
  }
  // Hold the backup lock. A concurrent backup could delete the copy during its download, and would compete for disk
  // space and memory.
  const lock = lockFile(backups.lockFile);
  let held: AsyncDisposable | undefined;
  try {
    for (const dir of [dirname(backups.lockFile), backups.folder]) {
      await Deno.mkdir(dir, { recursive: true, mode: 0o700 });
    }
    held = await whenFree(drill, () => lock.take());
  } catch (error) {
    const evidence = `cannot write to ${backups.folder} or ${backups.lockFile}: ${reasonOf(error)}`;
    return [{ ...about, ...failed(evidence, advise({ make: ["that path", "writable"] })) }];
  }
  if (held === undefined) {
    return [{ ...about, ...unproven("a backup is still running", advise({ again: "the drill" })) }];
  }
  await using _held = held;
  const checks: DrillCheck[] = [];
  const restored = new Map<string, TestResult>();
  for (const target of copyTo) {
    if (drill.stop.aborted) break;
    checks.push(
      await timed(drill, "restore", target.url, () => testTarget(drill, backups, target, identity, restored)),
    );
  }
  return checks;
}

/**
 * Tests the newest copy at one target. `restored` caches the results by the snapshot's hash, so that the same data is
 * restored only once.
 */
async function testTarget(
  drill: DrillRun,
  backups: Backups,
  target: CopyTarget,
  identity: string | undefined,
  restored: Map<string, TestResult>,
): Promise<TestResult> {
  const copy = await newestCopy(drill, backups, target);
  if ("result" in copy) return copy;
  const { manifest } = copy;
  const path = join(backups.folder, "drill");
  const copyLabel = `${manifest.name}, taken ${new Date(takenMs(manifest.name)).toISOString()}`;
  try {
    const obstacle = await download(drill, backups, copy, identity, path);
    if (obstacle !== undefined) return { ...obstacle, evidence: `${copyLabel}: ${obstacle.evidence}` };
    const finding = restored.get(manifest.sha256) ?? await testSnapshot(drill, backups, copy, path);
    restored.set(manifest.sha256, finding);
    const encryption = isEncrypted(copy) ? "was decrypted" : "is not encrypted";
    return {
      ...finding,
      evidence: `${copyLabel}, ${encryption} and has the SHA-256 ${manifest.sha256}; ${finding.evidence}`,
    };
  } finally {
    await Deno.remove(path).catch(() => {});
  }
}

const newBackupAdvice = ({ service }: Backups): AdviceText =>
  advise({ note: `\`quorate backup ${service}\` stores a new backup copy` });

/** Whether a backup is of this cluster, or of one that it comes from. A target may also have those of other clusters. */
export function isOfCluster(
  { clusterId, copyName }: Pick<Manifest, "clusterId" | "copyName">,
  target: Target,
  seen: Observation,
): boolean {
  if (copyName !== undefined && copyName !== nameOfCopy(target, seen)) return false;
  return clusterId === (seen.clusterId ?? clusterId) || formerClusters(seen.nodes).has(clusterId);
}

/** Finds the cluster's newest copy at a target. If that copy is damaged, the test fails rather than use an older one. */
async function newestCopy(drill: DrillRun, backups: Backups, target: CopyTarget): Promise<Copy | TestResult> {
  const nowMs = drill.run.outside.clock.wall();
  const { copies, damaged, unlisted, errors } = await listCopies({
    ...backups,
    policy: { ...backups.policy, copyTo: [target] },
  });
  if (unlisted.length > 0) {
    return failed(errors.join("; "), advise({ check: "the destination and its credentials" }));
  }
  const seen = await drill.view.observe();
  const own = copies.map(({ manifest }) => manifest).filter((manifest) =>
    isOfCluster(manifest, drill.run.target, seen)
  );
  const [newest] = newestFirst(own, nowMs);
  const newestMs = newest === undefined ? -Infinity : takenMs(newest.name);
  const damagedManifest = damaged.find((file) => takenMs(file) > newestMs && !isFuture(takenMs(file), nowMs));
  if (damagedManifest !== undefined) {
    return failed(`the manifest ${damagedManifest} is damaged`, newBackupAdvice(backups));
  }
  const copy = copies.find(({ manifest }) => manifest === newest);
  if (copy === undefined) return failed("there is no backup copy of this cluster", newBackupAdvice(backups));
  return copy.damage === undefined
    ? copy
    : failed(`${copy.manifest.name}: ${copy.damage}`, newBackupAdvice(backups));
}

/**
 * Downloads the copy to `path`, and returns undefined on success. No message names the identity file, because the
 * operator may have pasted a key in place of its path.
 */
async function download(
  { stop }: DrillRun,
  backups: Backups,
  copy: Copy,
  identity: string | undefined,
  path: string,
): Promise<TestResult | undefined> {
  const keyAdvice = advise(
    { give: ["the drill", "the private key of a recipient in encryptTo"], with: "--identity" },
    "or",
    { set: "policy.drill.identity" },
  );
  const identities = identity === undefined || !isEncrypted(copy)
    ? undefined
    : await Deno.readTextFile(identity).catch((error: Error) => error);
  if (identities instanceof Error) {
    return failed(`the identity file cannot be read (${identities.name})`, keyAdvice);
  }
  try {
    if (isEncrypted(copy) && identities === undefined) {
      await readCopy(backups, copy, () => Promise.resolve(), stop);
      return unproven(
        "the file matches its manifest, but without a private key it was neither decrypted nor restored",
        keyAdvice,
      );
    }
    const { bavail, bsize } = statfsSync(backups.folder);
    const free = bavail * bsize;
    const needed = copy.manifest.bytes + RESERVE_BYTES;
    if (free < needed) {
      return failed(
        `the download needs ${Math.ceil(needed / MIB)} MiB in ${backups.folder}, and ${
          Math.floor(free / MIB)
        } MiB are free`,
        advise({ free: "some space", on: "that disk" }, "or", { set: "policy.backup.dir" }),
      );
    }
    await downloadCopy(backups, copy, identities, path, stop);
    return undefined;
  } catch (error) {
    return failed(
      reasonOf(error),
      error instanceof WrongIdentity
        ? keyAdvice
        : advise({ check: "the destination" }, ";", newBackupAdvice(backups)),
    );
  }
}

/** Checks the snapshot as `restore` would, and then restores it in isolation. */
async function testSnapshot(
  drill: DrillRun,
  backups: Backups,
  { manifest }: Copy,
  path: string,
): Promise<TestResult> {
  const { service, target } = drill.run;
  using file = await openSnapshot(path);
  const sight = await backups.readSnapshot(file);
  const flaw = sight.damage ?? whySnapshotIsForeign(sight, target, service.claims);
  return flaw === undefined
    ? await restoreInIsolation(drill, backups, {
      path,
      sight,
      bytes: manifest.bytes,
      sha256: manifest.sha256,
    })
    : failed(`\`quorate restore\` would refuse it: ${flaw}`, newBackupAdvice(backups));
}

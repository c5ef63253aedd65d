/**
 * Downloads the newest copy from each destination, decrypts and checks it, and has it restored.
 *
 * @module
 */
import { statfsSync } from "node:fs";
import { join } from "node:path";
import { advise } from "../../model/advice/advise.ts";
import { type Copy, downloadCopy, isEncrypted, listCopies, readCopy } from "../backup/copies.ts";
import { WrongIdentity } from "../backup/encryption.ts";
import type { Backups } from "../backup/records.ts";
import type { CopyTarget } from "../../model/policy/backup_policy.ts";
import type { DrillCheck } from "../../model/policy/drill.ts";
import { reasonOf } from "../../state/state_error.ts";
import { testSnapshot } from "./isolated_restore.ts";
import { backupLabel, newBackupAdvice, newestOfCluster } from "./newest_backup.ts";
import { type DrillRun, failed, type TestResult, timed, unproven } from "./test_run.ts";

const MIB = 1024 ** 2;
/** The space to leave free, because the journal and the next backup may be on the same disk. */
const RESERVE_BYTES = 256 * MIB;

/** Tests the newest copy at each target. `identity` is the path of the file with the private keys. */
export async function testCopies(
  drill: DrillRun,
  backups: Backups,
  identity: string | undefined,
): Promise<readonly DrillCheck[]> {
  const checks: DrillCheck[] = [];
  const restored = new Map<string, TestResult>();
  for (const target of backups.policy.copyTo ?? []) {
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
  const copyLabel = backupLabel(manifest);
  try {
    const obstacle = await download(drill, backups, copy, identity, path);
    if (obstacle !== undefined) return { ...obstacle, evidence: `${copyLabel}: ${obstacle.evidence}` };
    const finding = restored.get(manifest.sha256) ?? await testSnapshot(drill, backups, manifest, path);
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

/** Finds the cluster's newest copy at a target. If that copy is damaged, the test fails rather than use an older one. */
async function newestCopy(drill: DrillRun, backups: Backups, target: CopyTarget): Promise<Copy | TestResult> {
  const { copies, damaged, unlisted, errors } = await listCopies({
    ...backups,
    policy: { ...backups.policy, copyTo: [target] },
  });
  if (unlisted.length > 0) {
    return failed(errors.join("; "), advise({ check: "the destination and its credentials" }));
  }
  const newest = await newestOfCluster(drill, backups, copies.map(({ manifest }) => manifest), damaged);
  if (newest !== undefined && "result" in newest) return newest;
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

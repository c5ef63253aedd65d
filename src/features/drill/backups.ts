/**
 * Tests the restore of the newest copy at each target, or of the newest local backup if the service has no target.
 *
 * @module
 */
import { dirname } from "node:path";
import { advise } from "../../model/advice/advise.ts";
import type { DrillCheck } from "../../model/policy/drill.ts";
import { lockFile } from "../../state/lock_file.ts";
import { reasonOf } from "../../state/state_error.ts";
import { testCopies } from "./copies.ts";
import { testLocalBackup } from "./local_backup.ts";
import { type DrillRun, failed, postponed, timed, whenFree } from "./test_run.ts";

/** `identity` is the path of the file with the private keys. */
export async function testBackups(
  drill: DrillRun,
  identity: string | undefined,
): Promise<readonly DrillCheck[]> {
  const { backups, service } = drill.run;
  const about = { part: "restore", subject: "" } as const;
  if (backups === undefined) {
    return [{ ...about, result: "unsupported", evidence: `the plugin ${service.plugin} has no backups` }];
  }
  const hasTargets = (backups.policy.copyTo ?? []).length > 0;
  // Hold the backup lock. A concurrent backup could delete the file during its test, and would compete for disk space
  // and memory.
  const lock = lockFile(backups.lockFile);
  let held: AsyncDisposable | undefined;
  try {
    for (const dir of [dirname(backups.lockFile), ...hasTargets ? [backups.folder] : []]) {
      await Deno.mkdir(dir, { recursive: true, mode: 0o700 });
    }
    held = await whenFree(drill, () => lock.take());
  } catch (error) {
    const evidence = `cannot write to ${backups.folder} or ${backups.lockFile}: ${reasonOf(error)}`;
    return [{ ...about, ...failed(evidence, advise({ make: ["that path", "writable"] })) }];
  }
  if (held === undefined) {
    return [{ ...about, ...postponed("a backup is still running", advise({ again: "the drill" })) }];
  }
  await using _held = held;
  return hasTargets
    ? await testCopies(drill, backups, identity)
    : [await timed(drill, "restore", backups.folder, () => testLocalBackup(drill, backups))];
}

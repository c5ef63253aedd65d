/**
 * Restores a backup on a follower's host, and reads it back. Like the verification of a backup, it uses the backup's
 * scratch directory, lock and private network, so it touches neither the member's data nor its ports.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { backupChange } from "../backup/choose_follower.ts";
import type { Manifest } from "../backup/manifest.ts";
import type { Backups } from "../backup/records.ts";
import { backupLocks } from "../backup/take.ts";
import { voters } from "../../model/facts/observation.ts";
import type { SnapshotSight } from "../../playbook/contract/snapshot.ts";
import { sh } from "../../playbook/dsl/command.ts";
import { nothing } from "../../playbook/dsl/effect.ts";
import { leader, member, not } from "../../playbook/dsl/probe.ts";
import { type Acting, must, put, run, type Step, step } from "../../playbook/dsl/step.ts";
import { node } from "../../playbook/dsl/where.ts";
import { backupFacts } from "../../playbook/standard/backup.ts";
import { whySnapshotIsForeign } from "../../playbook/survey/snapshot_origin.ts";
import { openSnapshot } from "../../state/snapshot_file.ts";
import { newBackupAdvice } from "./newest_backup.ts";
import {
  type DrillRun,
  failed,
  findingOf,
  passed,
  runHarmless,
  type TestResult,
  unproven,
} from "./test_run.ts";

/** A snapshot on this machine. */
interface Snapshot {
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
  readonly sight: SnapshotSight;
}

/** Checks the snapshot at `path` as `restore` would, and then restores it in isolation. */
export async function testSnapshot(
  drill: DrillRun,
  backups: Backups,
  { bytes, sha256 }: Manifest,
  path: string,
): Promise<TestResult> {
  const { service, target } = drill.run;
  using file = await openSnapshot(path);
  const sight = await backups.readSnapshot(file);
  const flaw = sight.damage ?? whySnapshotIsForeign(sight, target, service.claims);
  return flaw === undefined
    ? await restoreInIsolation(drill, backups, { path, sight, bytes, sha256 })
    : failed(`\`quorate restore\` would refuse it: ${flaw}`, newBackupAdvice(backups));
}

async function restoreInIsolation(
  drill: DrillRun,
  backups: Backups,
  snapshot: Snapshot,
): Promise<TestResult> {
  const { service, target } = drill.run;
  const { path, bytes, sha256, sight } = snapshot;
  const notRestored = (why: string, unblock: AdviceText): TestResult =>
    unproven(`it was not restored, because ${why}`, unblock);
  if (service.backupReadBack === undefined) {
    return {
      result: "unsupported",
      evidence: `the plugin ${service.plugin} cannot restore a backup in isolation`,
    };
  }
  if (backups.policy.verify === false) {
    return notRestored(
      "policy.backup.verify is false",
      advise({ if: "a follower can run a test instance", removeKey: "that setting" }),
    );
  }
  const seen = await drill.view.observe();
  const source = backupChange(backups, target, seen);
  if (seen.state !== "held" || source === undefined || voters(seen).length === 1) {
    return notRestored("there is no healthy follower", advise({ see: `quorate status ${service.name}` }));
  }
  const { name } = source.node;
  const host = seen.nodes[name];
  const refusal = host && service.cannotRestore?.(sight, host);
  if (refusal !== undefined && !refusal.isLimit) return failed(refusal.evidence, refusal.unblock);
  const facts = { service: service.name, seen, member: source.member, node: source.node };
  const data = service.backupData?.(facts);
  const readBack = service.backupReadBack(facts, String(sight.revision ?? 0n));
  if (data === undefined || readBack === undefined) {
    return failed("the plugin returned no command that restores it", advise({ run: "quorate check" }));
  }

  const { dir, file } = backupFacts({ ...facts, options: undefined });
  const timeoutMs = target.policy.deadlineMs;
  const onFollower = (id: string, action: Acting, title: string): Step =>
    step(id, action, { title, on: node(source.node), effect: nothing, idempotent: true, timeoutMs });
  const expirySeconds = Math.ceil(4 * timeoutMs / 1000);
  const end = await runHarmless(
    drill,
    backupLocks(drill.run),
    name,
    `drill: restore a backup on ${name}`,
    [
      onFollower(
        "room",
        run(sh`quorate_scratch_create ${dir} ${expirySeconds} ${data} 2 ${Math.ceil(bytes / 1024)}`),
        `check the free space on ${name}`,
      ),
      onFollower("upload", put(path, file, sha256), "upload the snapshot and verify its hash"),
      step(
        "follower",
        must(
          not(leader(member(source.member.id))),
          `${name} has become the leader`,
          advise({ again: "the drill" }),
        ),
        {
          title: `check that ${name} is still a follower`,
        },
      ),
      onFollower("read-back", run(readBack), "restore the snapshot in a private network, and read it back"),
      onFollower("clean-up", run(sh`quorate_scratch_remove ${dir}`), `remove the temporary files on ${name}`),
    ],
  );
  if (end.kind !== "done") return findingOf(end);
  const [output = ""] = end.events.flatMap((happening) =>
    happening.event === "stepDone" && happening.step.id === "read-back" ? happening.output ?? [] : []
  );
  return passed(`restored in isolation on ${name}, and ${output.split("\n").at(-1) || "read back"}`);
}

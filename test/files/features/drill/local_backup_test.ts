/** A drill of a service without `copyTo`, with real backup files and a scripted fleet. */
import assert from "node:assert/strict";
import { type Service, sh } from "../../../../mod.ts";
import { viewOf } from "../../../../src/engine/view/view.ts";
import { backupName } from "../../../../src/features/backup/manifest.ts";
import { type Backups, manifestPath, snapshotPath } from "../../../../src/features/backup/records.ts";
import { testBackups } from "../../../../src/features/drill/backups.ts";
import type { BackupPolicy } from "../../../../src/model/policy/backup_policy.ts";
import type { DrillCheck } from "../../../../src/model/policy/drill.ts";
import { lockFile } from "../../../../src/state/lock_file.ts";
import { clusterId } from "../../../unit/core_samples.ts";
import { world } from "../../../unit/engine/world.ts";
import { HOUR, manager } from "../backup/manager.ts";

function site(policy: Partial<BackupPolicy> = {}, more: Partial<Backups> = {}) {
  const readSnapshot = () => Promise.resolve({ revision: 7n, hash: undefined, damage: undefined });
  const stored = manager({ copyTo: [], ...policy }, { readSnapshot, ...more });
  const { backups } = stored;
  const fleet = world("n1 n2 n3");
  stored.world.nowMs = fleet.run.outside.clock.wall() - 10 * HOUR;
  stored.world.clusterId = clusterId;
  const service: Service = {
    ...fleet.service,
    backupData: () => "/data",
    backupReadBack: () => sh`read-back`,
  };
  return {
    ...stored,
    fleet,
    /** Takes a backup an hour after the previous one, and returns its name. */
    async backUp(): Promise<string> {
      stored.world.nowMs += HOUR;
      assert.equal(await stored.run("none", true), 0);
      return backupName(true, stored.world.nowMs);
    },
    async drill(): Promise<DrillCheck> {
      const given = { ...fleet.run, service, backups, configPath: "quorate.yaml" };
      const checks = await testBackups({
        run: given,
        view: viewOf(given),
        stop: fleet.stop.signal,
        emit() {},
      }, undefined);
      assert.equal(checks.length, 1);
      return checks[0] ?? assert.fail();
    },
  };
}

Deno.test("a drill chooses the newest local backup of the cluster, obeys verify: false, and keeps the file", async () => {
  using one = site({ verify: false });
  await one.backUp();
  const newest = await one.backUp();
  one.world.clusterId = "another";
  await one.backUp();
  const { result, subject, evidence } = await one.drill();
  assert.deepEqual([result, subject], ["unproven", one.backups.folder]);
  assert.match(evidence, new RegExp(`^${newest}, .* not restored, because policy.backup.verify is false$`));
  assert.equal(Deno.readTextFileSync(snapshotPath(one.backups, newest)), newest);
});

Deno.test("a drill fails if the follower has no room for the local backup", async () => {
  using one = site();
  await one.backUp();
  one.fleet.luck = (command) => command.includes("quorate_scratch_create") ? { says: "no room" } : undefined;
  const { result, evidence } = await one.drill();
  assert.equal(result, "failed");
  assert.match(evidence, /no room \(on n[23]\)$/);
});

Deno.test("without any backup, a drill says that it has restored nothing", async () => {
  using scheduled = site();
  const early = await scheduled.drill();
  assert.equal(early.result, "unproven");
  assert.match(`${early.evidence}; ${early.unblock}`, /^nothing was restored: .*`quorate backup metadata`/);

  using off = site({}, { policy: { keep: 1 } });
  const { result, evidence } = await off.drill();
  assert.deepEqual([result, evidence], [
    "unused",
    "nothing was restored: there is no backup, and none is scheduled",
  ]);
});

Deno.test("a damaged newest backup fails the drill, although an older one is intact", async () => {
  const damages: readonly (readonly [RegExp, (backups: Backups, name: string) => void])[] = [
    [/the file has 3 bytes/, (backups, name) => Deno.truncateSync(snapshotPath(backups, name), 3)],
    [
      /SHA-256 differs/,
      (backups, name) => Deno.writeTextFileSync(snapshotPath(backups, name), name.toUpperCase()),
    ],
    [/no such file/, (backups, name) => Deno.removeSync(snapshotPath(backups, name))],
    [
      /the manifest \S+ is damaged/,
      (backups, name) => Deno.writeTextFileSync(manifestPath(backups, name), "{"),
    ],
  ];
  for (const [expected, damage] of damages) {
    using one = site();
    await one.backUp();
    damage(one.backups, await one.backUp());
    const { result, evidence } = await one.drill();
    assert.deepEqual([result, one.fleet.log], ["failed", []]);
    assert.match(evidence, expected);
  }
});

Deno.test("a drill does not read a local backup while another backup holds the lock", async () => {
  using one = site();
  await one.backUp();
  await using _held = lockFile(one.backups.lockFile).take() ?? assert.fail();
  const { result, evidence } = await one.drill();
  assert.deepEqual([result, evidence], ["unproven", "a backup is still running"]);
});

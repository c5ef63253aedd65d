/** The daily backups of a config without a schedule, and the copies that wait for a decision about encryption. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { parseConfig } from "../../../../src/config/read.ts";
import { listCopies } from "../../../../src/features/backup/copies.ts";
import { mayBeTemporary } from "../../../../src/features/backup/default_backups.ts";
import { backupsOf } from "../../../../src/features/backup/paths_of_service.ts";
import { localBackups, snapshotPath, writableTargets } from "../../../../src/features/backup/records.ts";
import { backupsState } from "../../../../src/features/backup/protection.ts";
import { fiveMembers } from "../../../unit/report/fleet_samples.ts";
import { checkCode, type CheckedService } from "../../../../src/features/status/json_and_exit_code.ts";
import { undecidedCopies } from "../../../../src/features/backup/schedule.ts";
import { configFormat } from "../../../../src/manager/registry.ts";
import { withApproved } from "../../../../src/cli/allow_flag.ts";
import { DAY, HOUR, limitRoom, manager } from "./manager.ts";

function chosenWith(policy: string) {
  const text = `{ version: 1, nodes: { n1: { host: 10.0.0.1 } },
    services: { db: { plugin: etcd, members: [n1], policy: { ${policy} } } } }`;
  const { config, problems } = parseConfig(text, "/etc/quorate/quorate.yaml", configFormat);
  const service = config?.services[0];
  assert.ok(config && service, JSON.stringify(problems));
  return { config, service };
}
const backupsWith = (policy: string) => backupsOf(chosenWith(policy), "/nonexistent") ?? assert.fail();

Deno.test("backups are daily unless the config has a schedule, turns them off, or allows no work", () => {
  for (const policy of ["", "backup: { keep: 3 }", "paused: true", "allow: [rejoin]"]) {
    const { isDefault, policy: { everyMs } } = backupsWith(policy);
    assert.deepEqual([isDefault, everyMs], [true, DAY], policy);
  }
  for (const policy of ["backup: false", "backup: { every: false }", "allow: []"]) {
    assert.equal(backupsWith(policy).policy.everyMs, undefined, policy);
  }
  assert.equal(backupsWith("backup: { every: 6h }").isDefault, undefined);
  assert.equal(backupsWith("backup: { every: false }").policy.keep, 10);
  const [approved = assert.fail()] = withApproved([chosenWith("allow: []")], { allow: ["add"] });
  assert.equal(backupsOf(approved, "/nonexistent")?.isDefault, undefined);
});

Deno.test("only a state directory that an earlier run has used counts as lasting", () => {
  assert.ok(mayBeTemporary({ ...backupsWith(""), isFirstRun: true }));
  assert.ok(!mayBeTemporary({ ...backupsWith(""), isFirstRun: false }));
});

Deno.test("a default backup is not copied, and a requested one is", async () => {
  using m = manager({}, { isDefault: true });
  assert.equal(await m.run(), 0);
  assert.deepEqual((await listCopies(m.backups)).copies, []);
  assert.deepEqual([m.schedule().dueCopies, m.schedule().problems], [[], []]);
  m.world.nowMs += HOUR;
  assert.equal(await m.run("none", true), 0);
  assert.equal((await listCopies(m.backups)).copies.length, 1);
});

Deno.test("default backups are bounded, and expire no backup of an earlier schedule", async () => {
  using m = manager({ retain: { last: 2, daily: 0, weekly: 0 }, copyTo: [] });
  for (let day = 0; day < 8; day++, m.world.nowMs += DAY) {
    if (day === 2) Object.assign(m.backups, { isDefault: true });
    await m.run();
  }
  const kinds = localBackups(m.backups).map(({ isDefault = false }) => isDefault);
  assert.deepEqual(kinds.sort(), [false, false, true, true]);
});

Deno.test("a default backup that fails is a warning, and a problem only after a day of tries", async () => {
  using m = manager({}, { isDefault: true });
  assert.equal(await m.run("fails"), 0);
  assert.deepEqual(m.warnings, ["the daily backup was skipped: the disk is full"]);
  m.world.nowMs += 3 * DAY;
  assert.deepEqual([m.schedule().skipped, m.schedule().problems], ["the disk is full", []]);
  assert.equal(await m.run("fails"), 0);
  assert.match(m.schedule().problems[0]?.evidence ?? "", /the disk is full/);
  const state = backupsState(
    { backups: m.backups, backupStatus: m.schedule } as unknown as Parameters<typeof backupsState>[0],
  );
  const checked = { assessment: fiveMembers.assessment, protections: [{ name: "backups", ...state }] };
  assert.deepEqual([state.state, checkCode(checked as unknown as CheckedService)], ["broken", 0]);
  m.world.nowMs += HOUR;
  await m.run();
  assert.deepEqual([m.schedule().skipped, m.schedule().problems], [undefined, []]);
});

Deno.test("a default backup that no run finishes is not tried at once again, and becomes a problem", async () => {
  using m = manager({}, { isDefault: true });
  assert.equal(await m.run("stops"), 0);
  assert.ok(!m.schedule().isDue);
  m.world.nowMs += DAY;
  await m.run("stops");
  assert.match(m.schedule().problems[0]?.evidence ?? "", /the time is up/);
});

const BLOCK = 65_536;

/** A scheduled backup, five default ones and a manual one, each of one block. The disk then has room for `blocks`. */
async function onShortDisk(blocks: number) {
  const m = manager({ copyTo: [] });
  m.world.data = randomBytes(BLOCK);
  for (let day = 0; day < 7; day++, m.world.nowMs += DAY) {
    if (day === 1) Object.assign(m.backups, { isDefault: true });
    await m.run(undefined, day === 6);
  }
  limitRoom(m.backups, blocks * BLOCK);
  return m;
}

Deno.test("a short disk costs no backup if their space would not let the next one fit", async () => {
  using m = await onShortDisk(-1);
  assert.equal(await m.run(), 0);
  assert.match(m.warnings.join(), /skipped: it would leave too little disk space/);
  assert.deepEqual([localBackups(m.backups).length, m.deletions], [7, []]);
});

Deno.test("a short disk costs no backup if the next one fails on its node, or has outgrown their space", async () => {
  using m = await onShortDisk(0);
  await m.run("fails");
  m.world.nowMs += DAY;
  m.world.data = randomBytes(2 * BLOCK);
  await m.run();
  assert.deepEqual([localBackups(m.backups).length, m.deletions], [7, []]);
});

Deno.test("a short disk costs no backup from before a restore", async () => {
  using m = await onShortDisk(0);
  m.world.clusterId = "restored";
  await m.run();
  assert.deepEqual([localBackups(m.backups).length, m.deletions], [7, []]);
});

Deno.test("on a short disk, only as many of the oldest default backups are deleted as the next one needs", async () => {
  using m = await onShortDisk(0);
  const paths = localBackups(m.backups).filter(({ isDefault }) => isDefault)
    .map(({ name }) => snapshotPath(m.backups, name)).sort();
  await m.run();
  assert.deepEqual(m.warnings, []);
  assert.deepEqual(
    m.deletions,
    paths.slice(0, 2).map((path) => ({ event: "deleting", path, reason: "diskSpace" })),
  );
  assert.equal(localBackups(m.backups).length, 6);
});

Deno.test("a target on another host needs encryptTo, and a directory does not", () => {
  const copyTo = "every: 6h, copyTo: [/mnt/a, 'ssh://vault/srv', 's3://bucket']";
  const urls = (more: string) =>
    writableTargets(backupsWith(`backup: { ${copyTo}${more} }`)).map(({ url }) => url);
  assert.deepEqual(urls(""), ["/mnt/a"]);
  assert.equal(urls(", encryptTo: none").length, 3);
  assert.equal(urls(`, encryptTo: [age1${"q".repeat(58)}]`).length, 3);
  const problems = undecidedCopies(backupsWith(`backup: { ${copyTo} }`));
  assert.equal(problems.filter(({ unblock }) => unblock.includes("encryptTo: none")).length, 2);
});

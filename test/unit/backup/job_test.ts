/** The schedule, retention and copies of backups, with real files and a simulated clock and cluster. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { generateIdentity, identityToRecipient } from "age-encryption";
import type { BackupPolicy } from "../../../src/model/maintenance.ts";
import { listCopies } from "../../../src/tasks/backup/copies.ts";
import { runBackups } from "../../../src/tasks/backup/job.ts";
import { backupName, type Manifest, manifestText } from "../../../src/tasks/backup/manifest.ts";
import { type Backups, localBackups, manifestPath, snapshotPath } from "../../../src/tasks/backup/records.ts";
import { retrieve } from "../../../src/tasks/backup/retrieval.ts";
import { scheduleOf } from "../../../src/tasks/backup/schedule.ts";

const HOUR = 3_600_000, DAY = 24 * HOUR;
type Fault = "none" | "fails" | "rots";

function manager(policy: Partial<BackupPolicy> = {}) {
  const dir = Deno.makeTempDirSync(), share = `${dir}/share`;
  Deno.mkdirSync(share);
  const unused = (): never => assert.fail("the cluster is simulated");
  const backups: Backups = {
    service: "metadata",
    policy: { keep: 1, everyMs: DAY, copyTo: [{ url: share }], ...policy },
    folder: `${dir}/snapshots`,
    recordFile: `${dir}/record.json`,
    lockFile: `${dir}/lock`,
    ssh: {},
    commands: unused,
    readSnapshot: unused,
  };
  const world = { nowMs: Date.UTC(2027, 0, 1), clusterId: "first" };
  const run = (fault: Fault = "none", isManual = false): Promise<number> =>
    runBackups({
      backups,
      clock: { now: () => 0, wall: () => world.nowMs, sleep: unused },
      isManual,
      stop: new AbortController().signal,
      emit: () => {},
      take() {
        if (fault === "fails") return Promise.resolve({ outcome: "failed", why: "the disk is full" });
        const name = backupName(isManual, world.nowMs),
          sha256 = createHash("sha256").update(name).digest("hex");
        const about = { service: "metadata", plugin: "etcd", clusterId: world.clusterId, node: "n2" };
        const manifest: Manifest = { format: 1, name, ...about, verified: true, bytes: name.length, sha256 };
        Deno.writeTextFileSync(snapshotPath(backups, name), fault === "rots" ? name.toUpperCase() : name);
        Deno.writeTextFileSync(manifestPath(backups, name), manifestText(manifest));
        return Promise.resolve(manifest);
      },
    });
  const restore = async (identities?: string): Promise<string> => {
    const found = await retrieve(
      backups,
      { snapshot: undefined, localMs: undefined, identities, warn() {} },
      world.nowMs,
    );
    return found === undefined ? "" : "why" in found ? found.why : Deno.readTextFileSync(found.path);
  };
  const schedule = () => scheduleOf(backups, world.nowMs);
  return {
    backups,
    share,
    world,
    run,
    restore,
    schedule,
    [Symbol.dispose]: () => Deno.removeSync(dir, { recursive: true }),
  };
}

Deno.test("in a year with faults, the newest backup is never older than the interval plus the outage", async () => {
  using m = manager();
  await m.run("none", true);
  const [manual] = localBackups(m.backups), TICK = 6 * HOUR;
  let outageMs = 0, caught = 0, incidents = 0;
  for (let tick = 1; tick <= 4 * 365; tick++) {
    m.world.nowMs += TICK;
    const fault = tick % 97 < 9 ? "fails" : tick % 31 === 0 ? "rots" : "none", isOff = tick % 211 < 15;
    const wasDue = m.schedule().isDue, code = isOff || !wasDue ? 0 : await m.run(fault);
    if (!isOff && wasDue) assert.equal(code, fault === "none" ? 0 : 1, `tick ${tick}`);
    if (code !== 0 && fault === "rots") caught++;
    outageMs = isOff || fault !== "none" ? outageMs + TICK : 0;
    const { verifiedMs = 0, problems, copies } = m.schedule(), ageMs = m.world.nowMs - verifiedMs;
    assert.ok(ageMs < DAY + outageMs, `tick ${tick}`);
    assert.equal(copies[0]?.takenMs, verifiedMs, `tick ${tick}`);
    if (ageMs > 1.25 * DAY) assert.notDeepEqual(problems, [], `tick ${tick}`);
    if (outageMs === 0) assert.deepEqual(problems, [], `tick ${tick}`);
    incidents += problems.length;
  }
  assert.ok(caught > 3 && incidents > 50, `${caught} damaged backups, ${incidents} incidents`);
  const { copies } = await listCopies(m.backups),
    names = localBackups(m.backups).map(({ name }) => name).sort();
  assert.ok(names.includes(manual?.name ?? "") && names.length >= 10 && names.length <= 12, names.join());
  assert.deepEqual(copies.map(({ manifest }) => manifest.name).sort(), names);
  assert.equal(await m.restore(), m.schedule().newest?.name);
});

Deno.test("a clock that jumps ahead and back neither stops backups nor deletes good ones", async () => {
  using m = manager();
  for (const days of [1, 1, 1, 3650, -3649]) {
    m.world.nowMs += days * DAY;
    await m.run();
  }
  assert.equal(localBackups(m.backups).length, 5);
  assert.equal(await m.restore(), backupName(false, m.world.nowMs));
});

Deno.test("the backups of a new cluster do not replace those of the former one", async () => {
  using m = manager({ retain: { last: 1, daily: 0, weekly: 0 } });
  for (const clusterId of ["first", "first", "second", "second"]) {
    Object.assign(m.world, { clusterId, nowMs: m.world.nowMs + DAY });
    await m.run();
  }
  assert.deepEqual(localBackups(m.backups).map((one) => one.clusterId).sort(), ["first", "second"]);
});

Deno.test("a copy to a share that is not mounted fails, and is retried without a new backup", async () => {
  using m = manager();
  Deno.removeSync(m.share);
  assert.equal(await m.run(), 1);
  assert.match(m.schedule().problems[0]?.evidence ?? "", /does not exist: create or mount it/);
  Deno.mkdirSync(m.share);
  m.world.nowMs += 60_000;
  assert.equal(await m.run("fails"), 0);
  assert.deepEqual(m.schedule().problems, []);
});

Deno.test("a wrong key, and a truncated or altered copy, are each refused with their reason", async () => {
  const identity = await generateIdentity();
  using m = manager({ encryptTo: [await identityToRecipient(identity)] });
  await m.run();
  assert.equal(await m.restore(`# created: today\n${identity}\n`), m.schedule().newest?.name);
  assert.match(await m.restore(), /it is encrypted/);
  assert.match(await m.restore(await generateIdentity()), /no key in the identity file decrypts the copy/);
  assert.match(await m.restore("text"), /no valid line/);
  const path = (await listCopies(m.backups)).copies[0]?.url ?? "", bytes = Deno.readFileSync(path);
  Deno.writeFileSync(path, bytes.subarray(0, -1));
  assert.match(await m.restore(identity), /it is truncated/);
  Deno.writeFileSync(path, bytes.with(-1, ~(bytes.at(-1) ?? 0)));
  assert.match(await m.restore(identity), /it is altered/);
});

Deno.test("a damaged manifest of the newest copy does not make a restore use an older one", async () => {
  using m = manager();
  const names = [];
  for (let day = 0; day < 3; day++, m.world.nowMs += DAY) {
    await m.run();
    names.push(backupName(false, m.world.nowMs));
  }
  Deno.writeTextFileSync(`${m.share}/metadata/${names[0]}.json`, "{");
  assert.equal(await m.restore(), names[2]);
  Deno.writeTextFileSync(`${m.share}/metadata/${names[2]}.json`, "{");
  assert.match(await m.restore(), /of a newer backup is damaged.*--snapshot/);
});

Deno.test("a manifest without its file does not count as a copy", async () => {
  using m = manager();
  await m.run();
  Deno.removeSync((await listCopies(m.backups)).copies[0]?.url ?? "");
  Deno.removeSync(m.backups.recordFile);
  assert.equal(await m.run(), 0);
  assert.equal(await m.restore(), m.schedule().newest?.name);
});

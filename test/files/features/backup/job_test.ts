/** The schedule, retention and copies of backups. */
import assert from "node:assert/strict";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { listCopies } from "../../../../src/features/backup/copies.ts";
import { backupName } from "../../../../src/features/backup/manifest.ts";
import { localBackups } from "../../../../src/features/backup/records.ts";
import { furtherTest } from "../../../lab/scope.ts";
import { DAY, HOUR, manager } from "./manager.ts";

furtherTest(
  "in a year with faults, the newest backup is never older than the interval plus the outage",
  async () => {
    using m = manager();
    await m.run("none", true);
    const [manual] = localBackups(m.backups);
    const TICK = 6 * HOUR;
    let outageMs = 0;
    let caught = 0;
    let incidents = 0;
    for (let tick = 1; tick <= 4 * 365; tick++) {
      m.world.nowMs += TICK;
      const rot = tick % 31 === 0 ? "rots" : "none";
      const fault = tick % 97 < 9 ? "fails" : rot;
      const isOff = tick % 211 < 15;
      const wasDue = m.schedule().isDue;
      const code = isOff || !wasDue ? 0 : await m.run(fault);
      if (!isOff && wasDue) assert.equal(code, fault === "none" ? 0 : 1, `tick ${tick}`);
      if (code !== 0 && fault === "rots") caught++;
      outageMs = isOff || fault !== "none" ? outageMs + TICK : 0;
      const { verifiedMs = 0, problems, copies } = m.schedule();
      const ageMs = m.world.nowMs - verifiedMs;
      assert.ok(ageMs < DAY + outageMs, `tick ${tick}`);
      assert.equal(copies[0]?.takenMs, verifiedMs, `tick ${tick}`);
      if (ageMs > 1.25 * DAY) assert.notDeepEqual(problems, [], `tick ${tick}`);
      if (outageMs === 0) assert.deepEqual(problems, [], `tick ${tick}`);
      incidents += problems.length;
    }
    assert.ok(caught > 3 && incidents > 50, `${caught} damaged backups, ${incidents} incidents`);
    const { copies } = await listCopies(m.backups);
    const names = localBackups(m.backups).map(({ name }) => name).sort();
    assert.ok(names.includes(manual?.name ?? "") && names.length >= 10 && names.length <= 12, names.join());
    assert.deepEqual(copies.map(({ manifest }) => manifest.name).sort(), names);
    assert.equal(await m.restore(), m.schedule().newest?.name);
  },
);

// https://github.com/easzlab/kubeasz/pull/1190
Deno.test("a timer with the interval of the backups takes one in each run", async () => {
  for (const [everyMs, earlyMs] of [[60_000, 6_000], [HOUR, 60_000]] as const) {
    using m = manager({ everyMs });
    await m.run();
    m.world.nowMs += everyMs - earlyMs - 1;
    assert.equal(m.schedule().isDue, false);
    m.world.nowMs += 1;
    assert.equal(m.schedule().isDue, true);
  }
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

Deno.test("a wrong key, and a truncated or altered copy, are each refused with their reason", async () => {
  const identity = await generateIdentity();
  using m = manager({ encryptTo: [await identityToRecipient(identity)] });
  await m.run();
  assert.equal(await m.restore(`# created: today\n${identity}\n`), m.schedule().newest?.name);
  assert.match(await m.restore(), /it is encrypted/);
  assert.match(await m.restore(await generateIdentity()), /no key in the identity file decrypts the copy/);
  assert.match(await m.restore("text"), /no valid line/);
  const path = (await listCopies(m.backups)).copies[0]?.url ?? "";
  const bytes = Deno.readFileSync(path);
  Deno.writeFileSync(path, bytes.subarray(0, -1));
  assert.match(await m.restore(identity), /it is truncated/);
  Deno.writeFileSync(path, bytes.with(-1, ~(bytes.at(-1) ?? 0)));
  assert.match(await m.restore(identity), /it is altered/);
  // Changing the wrapped key in the header makes the copy look as if it were encrypted for another recipient.
  const at = bytes.indexOf(10, bytes.indexOf(10) + 1) + 5;
  Deno.writeFileSync(path, bytes.with(at, bytes[at] === 65 ? 66 : 65));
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

Deno.test("with encryptTo, an unencrypted copy is restored only if the operator names it", async () => {
  using m = manager();
  await m.run();
  const name = m.schedule().newest?.name;
  assert.equal(await m.restore(), name);
  assert.doesNotMatch(m.warnings.join(), /not encrypted/);
  const identity = await generateIdentity();
  Object.assign(m.backups.policy, { encryptTo: [await identityToRecipient(identity)] });
  const [, advised] = /is not encrypted.*add --snapshot (\S+)\. /.exec(await m.restore(identity)) ??
    assert.fail();
  for (const snapshot of [advised, name]) assert.equal(await m.restore(undefined, snapshot), name);
  assert.match(m.warnings.join(), /this copy is not encrypted, although/);
});

Deno.test("an unencrypted copy does not stand in for the encrypted copy of the same backup", async () => {
  using m = manager();
  using other = manager();
  await m.run();
  const identity = await generateIdentity();
  const copyTo = [{ url: m.share }, { url: other.share }];
  Object.assign(m.backups.policy, { copyTo, encryptTo: [await identityToRecipient(identity)] });
  await m.run();
  const name = m.schedule().newest?.name;
  for (const snapshot of [undefined, name]) {
    assert.match(await m.restore(undefined, snapshot), /it is encrypted/);
  }
  assert.equal(await m.restore(identity), name);
  assert.doesNotMatch(m.warnings.join(), /not encrypted/);
});

/** Backups survive a cluster that was rebuilt or emptied. */
import assert from "node:assert/strict";
import { backupsForbid } from "../../../../src/engine/probes/backups_check.ts";
import { applyService } from "../../../../src/engine/apply.ts";
import { checkReadOnly } from "../../../../src/engine/decision/read_only_check.ts";
import { bootstrapDespiteBackups } from "../../../../src/rules/identity/s01_backups.ts";
import { confirmationOf } from "../../../../src/model/history/existing_backups.ts";
import { listCopies } from "../../../../src/features/backup/copies.ts";
import { existingBackups } from "../../../../src/features/backup/search_before_bootstrap.ts";
import type { Contents } from "../../../../src/features/backup/rebuilt_cluster.ts";
import { localBackups } from "../../../../src/features/backup/records.ts";
import { doubtAboutNewest } from "../../../../src/features/backup/restore_choice.ts";
import { restorePoints, surplusSnapshots } from "../../../../src/features/backup/restore_points.ts";
import { target } from "../../../unit/core_samples.ts";
import { World } from "../../../unit/engine/world.ts";
import { DAY, manager } from "./manager.ts";

const at = (revision: number, more: Contents = {}): Contents => ({ revision: `${revision}`, ...more });
const first = (at: number, digest: string): Contents => ({ landmarks: { 2: { at, digest } } });

/**
 * Takes one backup a day, and retains only the last. Returns the remaining revisions, and the reason why
 * `restore` would ask for confirmation.
 */
async function after(...days: readonly Contents[]) {
  using m = manager({ retain: { last: 1, daily: 0, weekly: 0 } });
  for (const { clusterId = "same", ...contents } of days) {
    Object.assign(m.world, { clusterId, contents, nowMs: m.world.nowMs + DAY });
    assert.equal(await m.run(), 0);
  }
  const { copies } = await listCopies(m.backups);
  const points = await restorePoints([], [], copies, m.backups.readSnapshot, m.world.nowMs);
  assert.deepEqual(
    localBackups(m.backups).map(({ name }) => name).sort(),
    points.map(({ name }) => name).sort(),
  );
  const left = points.map(({ revision }) => Number(revision)).toReversed();
  return { left, doubt: doubtAboutNewest(points, [], m.world.nowMs), warnings: m.warnings };
}

Deno.test("one cluster's backups expire, also across a compaction, and the newest is the default", async () => {
  const end = await after(at(50, first(2, "a")), at(50, first(2, "a")), at(90, first(70, "b")));
  assert.deepEqual(end, { left: [90], doubt: undefined, warnings: [] });
});

Deno.test("clones with their original's id expire none of its backups, and are not its default", async () => {
  const ofCopy = (revision: number) => ({ ...at(revision), copyName: "c1" });
  const { left, doubt } = await after(at(50), ofCopy(60), ofCopy(70));
  assert.deepEqual(left, [50, 70]);
  assert.match(doubt ?? "", /copy c1.*original's data, add .*revision 50.*copy's data, add .*revision 70/);
});

Deno.test("a copy's backup is the default only for that copy", () => {
  const points = [{ name: "backup", takenMs: 1, clusterId: "copy", copyName: "c1" }];
  assert.equal(doubtAboutNewest(points, [], 2, undefined, "c1"), undefined);
  for (const meant of [undefined, "c2"]) {
    assert.match(doubtAboutNewest(points, [], 2, undefined, meant) ?? "", /add --snapshot backup/);
  }
});

Deno.test("a cluster that was rebuilt with the same id expires only its own backups, however far it grows", async () => {
  const { left, doubt, warnings } = await after(at(50), at(1), at(20), at(70), at(90));
  assert.deepEqual(left, [50, 1, 90]);
  assert.match(
    doubt ?? "",
    /was rebuilt.*before that, add --snapshot backup-20270102\S+ \(96h old, revision 50/,
  );
  assert.equal(warnings.length, 1);
});

Deno.test("a rebuilt cluster is recognized if it has overtaken the old one before its first backup", async () => {
  for (const old of [first(2, "old"), first(40, "compacted")]) {
    const { left, doubt } = await after(
      at(50, old),
      at(60, first(2, "new")),
      at(70, first(65, "x")),
      at(80, first(75, "y")),
    );
    assert.deepEqual([left, doubt !== undefined], [[50, 60, 80], true]);
  }
});

Deno.test("deleted keys keep the last full backup, however the keys regrow", async () => {
  const keys = (...counts: number[]) => after(...counts.map((entries, i) => at(i + 1, { entries })));
  const { left, doubt } = await keys(800, 0, 3, 5);
  assert.deepEqual(left, [1, 4]);
  assert.match(doubt ?? "", /was emptied.*800 keys.*5 keys/);
  assert.deepEqual((await keys(1000, 0, 150, 150)).left, [1, 4]);
  assert.deepEqual((await keys(800, 0, 700, 0, 900)).left, [1, 3, 5]);
});

Deno.test("a store that is emptied every day keeps the backups of the first and the last ten times", async () => {
  const days = Array.from({ length: 31 }, (_, day) => at(day + 1, { entries: day % 2 === 0 ? 500 : 0 }));
  assert.deepEqual((await after(...days)).left, [1, 11, 13, 15, 17, 19, 21, 23, 25, 27, 29, 31]);
});

Deno.test("a mass deletion that spans several backups keeps the one from before its start", async () => {
  for (const counts of [[990, 1000, 600, 300, 0], [990, 1000, 200, 30]]) {
    using m = manager({ retain: { last: 3, daily: 0, weekly: 0 }, copyTo: [] });
    for (const [index, entries] of [...counts, 900, 900, 900].entries()) {
      Object.assign(m.world, { contents: at(index + 1, { entries }), nowMs: m.world.nowMs + DAY });
      await m.run();
    }
    const left = localBackups(m.backups).map(({ entries }) => entries);
    assert.ok(left.includes(1000) && !left.includes(990), left.join());
  }
});

Deno.test("a cluster with another id is the default only if it was recovered or restored", async () => {
  assert.ok((await after(at(50), at(90, { clusterId: "new" }))).doubt);
  const restored = await after(at(50), at(1), at(2e13, { clusterId: "new", recovered: true }));
  assert.deepEqual([restored.left, restored.doubt], [[50, 1, 2e13], undefined]);
});

Deno.test("a restored cluster is not the default if its original has kept writing to the same target", () => {
  const ofCopy = at(2e13, { clusterId: "copy", recovered: true });
  const points = [ofCopy, at(60, { clusterId: "original" }), ofCopy, at(50, { clusterId: "original" })]
    .map((contents, i) => ({ ...contents, name: `s${i}`, takenMs: 9 - i }));
  assert.match(doubtAboutNewest(points, [], 9) ?? "", /may be a copy.*--snapshot s0 .*--snapshot s1 /);
  assert.equal(doubtAboutNewest(points.slice(2), [], 9), undefined);
});

Deno.test("a restored cluster that was emptied before its first backup is not the default", async () => {
  const restored = (entries: number) =>
    after(at(50, { entries: 800 }), at(2e13, { clusterId: "new", recovered: true, entries }));
  assert.match((await restored(0)).doubt ?? "", /was emptied.*800 keys.*0 keys/);
  assert.equal((await restored(790)).doubt, undefined);
});

Deno.test("a clock that is behind does not choose the default of restore", () => {
  // Each pair is a day and a revision, in the order of `restorePoints`. The clock shows day 5.
  const doubt = (...pairs: readonly (readonly [number, number])[]) =>
    doubtAboutNewest(
      pairs.map(([day, n]) => ({ ...at(n), name: `s${day}`, takenMs: day * DAY })),
      [],
      5 * DAY,
    );
  assert.match(
    doubt([4, 50], [9, 90]) ?? "",
    /clock.*--snapshot s9 \(dated 96h ahead.*--snapshot s4 /,
  );
  assert.match(doubt([9, 1], [8, 90]) ?? "", /was rebuilt.*before that, add --snapshot s8 /);
  assert.equal(doubt([9, 90], [8, 50]), undefined);
  // The snapshot of day 9 was taken long ago, while the clock was ahead.
  assert.equal(doubt([4, 50], [9, 20]), undefined);
});

Deno.test("the snapshot of a change does not hide that the cluster was emptied or replaced before it", () => {
  for (const later of [{ clusterId: "a", entries: 0 }, { clusterId: "b", entries: 9 }]) {
    const points = [at(30), at(20, later), at(10, { clusterId: "a", entries: 9 })]
      .map((contents, i) => ({ ...contents, name: `s${i}`, takenMs: 9 - i }));
    assert.match(doubtAboutNewest(points, [], 10) ?? "", /before that, add --snapshot s2 /);
  }
});

Deno.test("a target that cannot be listed leaves restore without a default", () => {
  const doubt = doubtAboutNewest([{ name: "backup-1", takenMs: 0 }], ["s3://b"], 1_000);
  assert.match(doubt ?? "", /s3:\/\/b cannot be listed.*--snapshot backup-1/);
});

Deno.test("the snapshots of a rebuilt cluster's changes do not replace those of the old one", async () => {
  using m = manager();
  const surplus = async (...sizes: number[]) => {
    const paths = sizes.map((size) => `${m.share}/${size}`);
    sizes.forEach((size) => Deno.writeFileSync(`${m.share}/${size}`, new Uint8Array(size)));
    const read = ({ size }: { size: number }) =>
      Promise.resolve({ revision: BigInt(size), hash: "", damage: undefined });
    return (await surplusSnapshots(paths, 2, read)).map((path) => sizes[paths.indexOf(path)]);
  };
  assert.deepEqual(await surplus(9, 8, 7, 6), [7, 6]);
  assert.deepEqual(await surplus(9, 8, 2, 1, 7, 6), [2]);
});

Deno.test("a bootstrap is confirmed by the name of the newest backup, and only until there is a newer one", async () => {
  using m = manager();
  const search = () => existingBackups([m.backups.folder], m.backups);
  assert.equal(bootstrapDespiteBackups("metadata", await search()), undefined);
  await m.run();
  Deno.removeSync(m.backups.folder, { recursive: true });
  const word = confirmationOf(await search());
  assert.match(
    bootstrapDespiteBackups("metadata", await search(), "yes")?.evidence ?? "",
    /1 backup; the newest is backup-\S+ in \S+share/,
  );
  assert.equal(bootstrapDespiteBackups("metadata", await search(), word), undefined);
  m.world.nowMs += DAY;
  await m.run();
  assert.equal(bootstrapDespiteBackups("metadata", await search(), word)?.rule, "S1");
  Deno.removeSync(m.backups.folder, { recursive: true });
  Deno.removeSync(m.share, { recursive: true });
  assert.match(
    bootstrapDespiteBackups("metadata", await search())?.evidence ?? "",
    /may have backups, and cannot be listed/,
  );
});

Deno.test("status and apply refuse a bootstrap beside backups, and finish one that has a quorum", async () => {
  const existing = { found: [{ name: "backup-1", takenMs: 0, place: "/mnt" }], unlisted: [] };
  const world = new World(target("n1 n2 n3", "n1 n2 n3"), "");
  const run = {
    ...world.run,
    outside: { ...world.run.outside, existingBackups: () => Promise.resolve(existing) },
  };
  const { verdict } = await checkReadOnly(run);
  assert.equal(verdict.kind === "refused" && verdict.refusals[0]?.reason?.kind, "backupsExist");
  const { outcome } = await applyService(run, (h) => world.events.push(h), world.stop.signal);
  assert.deepEqual([outcome, world.refusedBy()], ["refused", ["S1"]]);
  assert.equal(
    (await checkReadOnly({ ...run, request: { do: "bootstrap", despite: "backup-1" } })).verdict.kind,
    "change",
  );
  const { seen } = await checkReadOnly(new World(target("n1 n2 n3", "n1 n2 n3"), "n1 n2 n3").run);
  assert.equal(await backupsForbid(run, { case: "bootstrap", nodes: [], token: "" }, seen), undefined);
});

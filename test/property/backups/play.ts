/** Plays a history against the real backup run, with real files, and checks the promises after each run. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { basename } from "node:path";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { listCopies } from "../../../src/features/backup/copies.ts";
import { roomIn } from "../../../src/features/backup/disk_room.ts";
import { backupName } from "../../../src/features/backup/manifest.ts";
import { type Backups, localBackups, readRecord } from "../../../src/features/backup/records.ts";
import { keptForMassDeletions } from "../../../src/features/backup/retention.ts";
import { RETENTION_DEFAULTS } from "../../../src/model/policy/backup_policy.ts";
import { HOUR, limitRoom, manager } from "../../files/features/backup/manager.ts";
import type { History, Turn } from "./histories.ts";
import { Promises, type Taken } from "./promises.ts";
import { type FaultyTarget, filesIn } from "./targets.ts";

const BLOCK = 4_096;
const identity = await generateIdentity();
const recipient = await identityToRecipient(identity);

/** The cluster's data at the time of a backup. */
interface Data {
  readonly era: number;
  readonly clusterId: string;
  readonly revision: number;
  readonly keys: number;
  readonly isHalved: boolean;
}

/** A rebuild or a rollback keeps the cluster id, and shows in only one backup, because the revision rises fast. */
function dataAfter(before: Data, turn: Turn): Data {
  const isEmptied = before.isHalved || turn.keys === "empty";
  const isHalved = !isEmptied && turn.keys === "halve";
  const grown = isHalved ? Math.floor(before.keys / 2) : before.keys + turn.addedKeys;
  const keys = isEmptied ? 0 : grown;
  if (turn.data === "continued") return { ...before, revision: before.revision + 1_000, keys, isHalved };
  const era = before.era + 1;
  if (turn.data === "restore") return { ...before, era, clusterId: `restored ${era}`, keys, isHalved };
  const revision = turn.data === "rebuild" ? Math.floor(before.revision / 2) : before.revision - 1;
  return { ...before, era, revision, keys, isHalved };
}

/** The backups that have both their manifest and their file. */
const heldIn = (files: readonly string[], taken: readonly Taken[]): readonly Taken[] =>
  taken.filter(({ name }) =>
    files.includes(`${name}.json`) &&
    [".snapshot", ".snapshot.zst", ".snapshot.zst.age"].some((suffix) => files.includes(name + suffix))
  );

async function mustChooseNoPlainCopy({ restore, warnings }: ReturnType<typeof manager>): Promise<void> {
  warnings.length = 0;
  await restore(identity);
  assert.doesNotMatch(warnings.join("\n"), /^using the copy .*\.zst$/m, "restore chose an unencrypted copy");
}

/** Without a target, the backups are the default ones, which yield to a short disk. */
export async function play(
  history: History,
  remote?: FaultyTarget,
  more: Partial<Backups> = {},
): Promise<void> {
  using m = manager(
    { everyMs: 1, copyTo: remote ? [remote.target] : [], ...history.retain && { retain: history.retain } },
    remote ? more : { isDefault: true },
  );
  const { backups, world } = m;
  const retain = history.retain ?? RETENTION_DEFAULTS;
  const taken: Taken[] = [];
  let local = new Promises("the management node");
  const copies = new Promises("the target");
  let data: Data = { era: 0, clusterId: "first", revision: 2 ** 40, keys: 1_000, isHalved: false };
  let isInSync = false;
  let latestMs = 0;
  Deno.mkdirSync(backups.folder);

  for (const [index, turn] of history.turns.entries()) {
    const isUnmarked = index < history.unmarkedTurns;
    // A new management node knows only what the target knows, so the target must be complete, and answer.
    const isNewManager: boolean = turn.run === "newManager" && isInSync;
    if (isNewManager) {
      Deno.removeSync(backups.folder, { recursive: true });
      Deno.mkdirSync(backups.folder);
      Deno.removeSync(backups.recordFile);
      local = new Promises(local.place);
      world.nowMs = latestMs;
    }
    // The further second keeps the names unique.
    world.nowMs += (isUnmarked || isNewManager ? Math.abs(turn.hours) : turn.hours) * HOUR + 1_000;
    latestMs = Math.max(latestMs, world.nowMs);
    const next = dataAfter(data, turn);
    const fault: Turn["target"] = isNewManager ? "none" : turn.target;
    const isLarge = fault === "losesFile" && turn.blocks > 2;
    const isManual = turn.run === "manual";
    const name = backupName(isManual, world.nowMs);
    const bytes = (isLarge ? remote?.largeBytes : undefined) ?? turn.blocks * BLOCK;
    Object.assign(world, {
      clusterId: next.clusterId,
      contents: { revision: `${next.revision}`, entries: next.keys },
      data: randomBytes(bytes),
      verified: turn.run !== "unverified",
    });
    const keepsAll = isUnmarked || turn.data === "noticedRollback";
    backups.keepsAll = () => keepsAll;
    if (index === history.encryptedFrom) {
      Object.assign(backups.policy, { encryptTo: [recipient] });
      await mustChooseNoPlainCopy(m);
    }
    // Room is made before the download, and only the download shows these two. The manual states that limit.
    const showsLate = turn.data === "rebuild" || turn.data === "rollback";
    limitRoom(backups, ((showsLate ? undefined : turn.room) ?? 1_000) * BLOCK);
    m.deletions.length = 0;

    const filesBefore = [filesIn(backups.folder), remote?.files() ?? []] as const;
    {
      using _ = remote?.fail(fault, name);
      await m.run(turn.run === "fails" ? "fails" : "none", isManual);
    }
    const filesAfter = [filesIn(backups.folder), remote?.files() ?? []] as const;

    const isTaken = filesAfter[0].includes(`${name}.json`);
    const backup = { ...next, name, ms: world.nowMs, isManual, isVerified: world.verified };
    if (isTaken) {
      for (const place of [local, copies]) place.note(backup, taken.at(-1));
      taken.push(backup);
      data = next;
    }
    for (const [at, place] of [local, copies].entries()) {
      const files = filesAfter[at] ?? [];
      const folder = place === local ? backups.folder : `${remote?.target.url}/metadata`;
      const reasonFor = (prefix: string) =>
        m.deletions.find(({ path }) => path.startsWith(`${folder}/${prefix}`))?.reason;
      for (const file of filesBefore[at]?.filter((one) => !files.includes(one)) ?? []) {
        assert.ok(reasonFor(file.replace(/\.json$/, "")), `the deletion of ${file} is not in the journal`);
      }
      const deleted = place.afterRun(heldIn(files, taken));
      assert.ok(!keepsAll || deleted.length === 0, "a backup was deleted during a rollback");
      for (const one of deleted.filter((one) => reasonFor(one.name) !== "diskSpace")) {
        place.mustHaveExpired(one, taken.slice(taken.indexOf(one) + 1), retain);
      }
      if (isTaken && !isManual && !keepsAll && (place === local || fault === "none")) {
        place.mustBeBounded(backup, retain);
      }
    }
    const forSpace = m.deletions.filter(({ reason }) => reason === "diskSpace").map(({ path }) =>
      basename(path)
    );
    if (forSpace.length > 0) {
      assert.ok((turn.room ?? Infinity) < turn.blocks, `${forSpace} were deleted, but the backup had room`);
      assert.ok(isTaken && roomIn(backups, bytes) >= bytes, `${forSpace} were deleted without making room`);
    }
    local.mustBeMarked(keptForMassDeletions({ stored: localBackups(backups) }));
    if (remote === undefined) continue;

    const counted = readRecord(backups).copies[remote.target.url]?.name;
    const names = copies.held.map(({ name }) => name);
    const isCounted = counted === name;
    assert.ok(!isCounted || names.includes(name), `the copy of ${name} counts, but the target lacks it`);
    if (isTaken && (fault === "none" || fault === "writeOnly")) {
      assert.ok(isCounted, `${name} was not copied`);
    }
    isInSync = isCounted && fault === "none" && !keepsAll;
  }
  if (remote === undefined) return;

  const listed = (await listCopies(backups)).copies.filter(({ damage }) => damage === undefined);
  assert.deepEqual(
    listed.map(({ manifest }) => manifest.name).sort(),
    copies.held.map(({ name }) => name).sort(),
  );
  if (backups.policy.encryptTo !== undefined) await mustChooseNoPlainCopy(m);
}

/** Test helper: runs the backup job with real files, a simulated clock and a simulated cluster. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import type { SnapshotFile } from "../../../../src/model/io/store.ts";
import type { Deleting, Happening } from "../../../../src/model/runs/event.ts";
import { noRoomText, roomIn } from "../../../../src/features/backup/disk_room.ts";
import type { BackupPolicy } from "../../../../src/model/policy/backup_policy.ts";
import { listCopies } from "../../../../src/features/backup/copies.ts";
import type { Contents } from "../../../../src/features/backup/rebuilt_cluster.ts";
import { runBackups } from "../../../../src/features/backup/run.ts";
import { backupName, type Manifest } from "../../../../src/features/backup/manifest.ts";
import { addBackup, type Backups, snapshotPath } from "../../../../src/features/backup/records.ts";
import { retrieve } from "../../../../src/features/backup/download_for_restore.ts";
import { partFile } from "../../../../src/features/backup/part_file.ts";
import { SnapshotSource } from "../../../../src/features/backup/snapshot_source.ts";
import { scheduleOf } from "../../../../src/features/backup/schedule.ts";

export const HOUR = 3_600_000;
export const DAY = 24 * HOUR;
type Fault = "none" | "fails" | "stops" | "rots";

export function manager(policy: Partial<BackupPolicy> = {}, more: Partial<Backups> = {}) {
  const dir = Deno.makeTempDirSync();
  const share = `${dir}/share`;
  Deno.mkdirSync(share);
  Deno.writeTextFileSync(`${share}/.quorate-copies`, "");
  const unused = (): never => assert.fail("the cluster is simulated");
  const backups: Backups = {
    service: "metadata",
    policy: { keep: 1, everyMs: DAY, copyTo: [{ url: share }], allowsUnencrypted: true, ...policy },
    folder: `${dir}/snapshots`,
    recordFile: `${dir}/record.json`,
    lockFile: `${dir}/lock`,
    ssh: {},
    readSnapshot: unused,
    ...more,
  };
  const world = {
    nowMs: Date.UTC(2027, 0, 1),
    clusterId: "first",
    contents: {} as Omit<Contents, "clusterId">,
    /** The bytes of the next snapshot. By default, they are its name. */
    data: undefined as Uint8Array | undefined,
    verified: true,
  };
  const warnings: string[] = [];
  const deletions: Deleting[] = [];
  const emit = (happening: Happening): void => {
    if (happening.event === "warned") warnings.push(happening.text);
    if (happening.event === "deleting") deletions.push(happening);
  };
  const run = (fault: Fault = "none", isManual = false): Promise<number> =>
    runBackups({
      backups,
      clock: { now: () => 0, wall: () => world.nowMs, sleep: unused },
      request: isManual ? { do: "backup" } : undefined,
      stop: new AbortController().signal,
      emit,
      async take({ beforeDownload }) {
        if (fault === "fails") return { outcome: "failed", why: "the disk is full" };
        if (fault === "stops") return { outcome: "unfinished", why: "the time is up" };
        const name = backupName(isManual, world.nowMs);
        const { data = new TextEncoder().encode(name), verified } = world;
        const isDefault = backups.isDefault && !isManual;
        await beforeDownload?.({ bytes: data.length, clusterId: world.clusterId });
        if (isDefault && roomIn(backups) < data.length) {
          return { outcome: "failed", why: noRoomText(backups) };
        }
        const sha256 = createHash("sha256").update(data).digest("hex");
        const about = {
          service: "metadata",
          plugin: "etcd",
          clusterId: world.clusterId,
          node: "n2",
          ...world.contents,
          ...isDefault && { isDefault },
        };
        const manifest: Manifest = { format: 1, name, ...about, verified, bytes: data.length, sha256 };
        Deno.writeFileSync(snapshotPath(backups, name), fault === "rots" ? data.toReversed() : data);
        return await addBackup(backups, manifest);
      },
    });
  /** Takes a manual backup, whose snapshot `download` writes. If `download` throws, the backup fails. */
  const stream = (
    download: (begin: () => Promise<SnapshotFile>) => Promise<void>,
    stop = new AbortController(),
  ) =>
    runBackups({
      backups,
      clock: { now: () => 0, wall: () => world.nowMs, sleep: unused },
      request: { do: "backup" },
      stop: stop.signal,
      emit,
      async take({ onDownload }) {
        const name = backupName(true, world.nowMs);
        const path = snapshotPath(backups, name);
        let digest = { bytes: 0, sha256: "" };
        await download(async () => {
          const source = new SnapshotSource(name, path);
          const file = await partFile(`${path}.part`, () => source.notify(), ({ bytes, sha256 }) => {
            digest = { bytes, sha256 };
          });
          onDownload?.(source);
          return file;
        });
        const about = { service: "metadata", plugin: "etcd", clusterId: world.clusterId, node: "n2" };
        const manifest: Manifest = { format: 1, name, ...about, verified: true, ...digest };
        Deno.renameSync(`${path}.part`, path);
        return await addBackup(backups, manifest);
      },
    });
  const restore = async (identities?: string, snapshot?: string): Promise<string> => {
    const found = await retrieve(
      backups,
      await listCopies(backups),
      { snapshot, localMs: undefined, identities, warn: (text) => warnings.push(text) },
      world.nowMs,
    );
    if (found === undefined) return "";
    return "why" in found ? found.why : Deno.readTextFileSync(found.path);
  };
  const schedule = () => scheduleOf(backups, world.nowMs);
  return {
    backups,
    share,
    world,
    warnings,
    deletions,
    run,
    stream,
    restore,
    schedule,
    [Symbol.dispose]: () => Deno.removeSync(dir, { recursive: true }),
  };
}

/** Simulates a disk on which a default backup of `bytes` fits now. Each snapshot that is deleted frees its space. */
export function limitRoom(backups: Backups, bytes: number): void {
  const used = (): number =>
    [...Deno.readDirSync(backups.folder)].filter(({ name }) => name.endsWith(".snapshot"))
      .reduce((sum, { name }) => sum + (Deno.statSync(`${backups.folder}/${name}`).blocks ?? 0) * 512, 0);
  const totalBytes = 512 * 1024 ** 2 + 2 * bytes + used();
  backups.diskSpace = () => ({ freeBytes: totalBytes - used(), totalBytes });
}

/** Test helper: runs the backup job with real files, a simulated clock and a simulated cluster. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import type { SnapshotFile } from "../../../../src/model/store.ts";
import type { BackupPolicy } from "../../../../src/model/backup_policy.ts";
import { listCopies } from "../../../../src/features/backup/copies.ts";
import type { Contents } from "../../../../src/features/backup/rebuilt_cluster.ts";
import { runBackups } from "../../../../src/features/backup/run.ts";
import { backupName, type Manifest, manifestText } from "../../../../src/features/backup/manifest.ts";
import { type Backups, manifestPath, snapshotPath } from "../../../../src/features/backup/records.ts";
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
  };
  const warnings: string[] = [];
  const run = (fault: Fault = "none", isManual = false): Promise<number> =>
    runBackups({
      backups,
      clock: { now: () => 0, wall: () => world.nowMs, sleep: unused },
      request: isManual ? { do: "backup" } : undefined,
      stop: new AbortController().signal,
      emit: (happening) => void (happening.event === "warned" && warnings.push(happening.text)),
      take() {
        if (fault === "fails") return Promise.resolve({ outcome: "failed", why: "the disk is full" });
        if (fault === "stops") return Promise.resolve({ outcome: "unfinished", why: "the time is up" });
        const name = backupName(isManual, world.nowMs);
        const sha256 = createHash("sha256").update(name).digest("hex");
        const about = {
          service: "metadata",
          plugin: "etcd",
          clusterId: world.clusterId,
          node: "n2",
          ...world.contents,
          ...backups.isDefault && !isManual && { isDefault: true },
        };
        const manifest: Manifest = { format: 1, name, ...about, verified: true, bytes: name.length, sha256 };
        Deno.writeTextFileSync(snapshotPath(backups, name), fault === "rots" ? name.toUpperCase() : name);
        Deno.writeTextFileSync(manifestPath(backups, name), manifestText(manifest));
        return Promise.resolve(manifest);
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
      emit: (happening) => void (happening.event === "warned" && warnings.push(happening.text)),
      async take(onDownload) {
        const name = backupName(true, world.nowMs);
        const path = snapshotPath(backups, name);
        let digest = { bytes: 0, sha256: "" };
        await download(async () => {
          const source = new SnapshotSource(name, path);
          const file = await partFile(`${path}.part`, () => source.notify(), ({ bytes, sha256 }) => {
            digest = { bytes, sha256 };
          });
          onDownload(source);
          return file;
        });
        const about = { service: "metadata", plugin: "etcd", clusterId: world.clusterId, node: "n2" };
        const manifest: Manifest = { format: 1, name, ...about, verified: true, ...digest };
        Deno.renameSync(`${path}.part`, path);
        Deno.writeTextFileSync(manifestPath(backups, name), manifestText(manifest));
        return manifest;
      },
    });
  const restore = async (identities?: string): Promise<string> => {
    const found = await retrieve(
      backups,
      await listCopies(backups),
      { snapshot: undefined, localMs: undefined, identities, warn: (text) => warnings.push(text) },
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
    run,
    stream,
    restore,
    schedule,
    [Symbol.dispose]: () => Deno.removeSync(dir, { recursive: true }),
  };
}

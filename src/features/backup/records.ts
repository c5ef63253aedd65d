/**
 * What a manager stores about backups: their manifests, and a record of failures and copies.
 *
 * @module
 */
import type { ConfiguredRun } from "../job.ts";
import { join } from "node:path";
import * as v from "valibot";
import type { BackupPolicy } from "../../model/backup_policy.ts";
import type { SnapshotSight } from "../../playbook/contract/snapshot.ts";
import type { SnapshotBytes } from "../../model/store.ts";
import type { LocalEnvironment } from "../../ssh/config/endpoint.ts";
import type { SshSettings } from "../../ssh/config/settings.ts";
import { storedRecord } from "../../state/record.ts";
import { isManifest, type Manifest, parseManifest } from "./manifest.ts";

/** The backups of one service. */
export interface Backups {
  readonly service: string;
  readonly policy: BackupPolicy;
  /** The folder of the snapshots. */
  readonly folder: string;
  /** The record, and the lock of one backup at a time. */
  readonly recordFile: string;
  readonly lockFile: string;
  /** For `ssh://` targets. */
  readonly ssh: SshSettings;
  readonly surroundings?: LocalEnvironment | undefined;
  /** Whether no backup may expire now, because the cluster's data was rolled back (S32). */
  keepsAll?(): boolean;
  readSnapshot(file: SnapshotBytes): Promise<SnapshotSight>;
}

const progress = v.object({
  /** The time of the first attempt since the last success. */
  sinceMs: v.optional(v.number()),
  failure: v.optional(v.object({ count: v.number(), lastMs: v.number(), why: v.string() })),
  /** For a copy: the newest backup at the target. */
  name: v.optional(v.string()),
  /** For a copy in a directory: the mount point of the share. */
  mount: v.optional(v.string()),
});
export type BackupProgress = v.InferOutput<typeof progress>;

const schema = v.object({ backup: progress, copies: v.record(v.string(), progress) });
type BackupRecord = v.InferOutput<typeof schema>;

/** An unreadable record counts as empty, because a lost record costs only one check of each copy. */
export const readRecord = ({ recordFile }: Backups): BackupRecord =>
  storedRecord(recordFile, schema).read().value ?? { backup: {}, copies: {} };

export const writeRecord = ({ recordFile }: Backups, record: BackupRecord): Promise<void> =>
  storedRecord(recordFile, schema).write(record);

export const snapshotPath = ({ folder }: Backups, name: string): string => join(folder, `${name}.snapshot`);
export const manifestPath = ({ folder }: Backups, name: string): string => join(folder, `${name}.json`);

/** The backups whose manifest can be read, and whose snapshot has its full size. */
export function localBackups(backups: Backups): readonly Manifest[] {
  const attempt = <T>(read: () => readonly T[]): readonly T[] => {
    try {
      return read();
    } catch {
      return [];
    }
  };
  return attempt(() => [...Deno.readDirSync(backups.folder)]).filter(({ name }) => isManifest(name)).flatMap((
    { name },
  ) =>
    attempt(() => {
      const one = parseManifest(Deno.readTextFileSync(join(backups.folder, name)), name);
      return one !== undefined && Deno.statSync(snapshotPath(backups, one.name)).size === one.bytes
        ? [one]
        : [];
    })
  );
}

/** A service with its backups. Undefined if its plugin has none. */
export interface BackupRun extends ConfiguredRun {
  readonly backups?: Backups | undefined;
}

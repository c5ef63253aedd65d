/**
 * What a manager stores about backups: their manifests, and a record of failures and copies.
 *
 * @module
 */
import type { ConfiguredRun } from "../job.ts";
import { join } from "node:path";
import * as v from "valibot";
import { type BackupPolicy, type CopyTarget, undecidedTargets } from "../../model/policy/backup_policy.ts";
import type { SnapshotSight } from "../../playbook/contract/snapshot.ts";
import type { SnapshotBytes } from "../../model/io/store.ts";
import type { LocalEnvironment } from "../../ssh/config/endpoint.ts";
import type { SshSettings } from "../../ssh/config/settings.ts";
import { writeAside } from "../../state/atomic_write.ts";
import { storedRecord } from "../../state/record.ts";
import { isManifest, type Manifest, manifestText, orderOf, parseManifest } from "./manifest.ts";

/** The backups of one service. */
export interface Backups {
  readonly service: string;
  readonly policy: BackupPolicy;
  /** The folder of the snapshots. */
  readonly folder: string;
  /** The file that records failures and copies. */
  readonly recordFile: string;
  /** The lock that allows only one backup at a time. */
  readonly lockFile: string;
  /**
   * True if the cluster is an unconfirmed copy. The targets may then belong to the original cluster, so they are only
   * read (S33).
   */
  readonly isHeld?: true;
  /** True if the config has no schedule, so that `policy.everyMs` is the default. */
  readonly isDefault?: true;
  /** True if no earlier run has recorded a cluster in the state directory. */
  readonly isFirstRun?: boolean;
  /** The SSH settings for `ssh://` targets. */
  readonly ssh: SshSettings;
  readonly surroundings?: LocalEnvironment | undefined;
  /** Whether no backup may expire now, because the cluster's data was rolled back (S32). */
  keepsAll?(): boolean;
  /** Replaces the file system's figures for `folder`, in tests. */
  diskSpace?(): { readonly freeBytes: number; readonly totalBytes: number };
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

export const writeManifest = (backups: Backups, manifest: Manifest): Promise<void> =>
  writeAside(manifestPath(backups, manifest.name), manifestText(manifest));

/** Writes the manifest of a new backup, which orders it after all others in the folder. Returns that manifest. */
export async function addBackup(backups: Backups, taken: Manifest): Promise<Manifest> {
  const order = Math.max(...localBackups(backups).map(orderOf)) + 1;
  const manifest = order > orderOf(taken) ? { ...taken, order } : taken;
  await writeManifest(backups, manifest);
  return manifest;
}

/** The backups whose manifest can be read, and whose snapshot has its full size. */
export function localBackups(backups: Backups): readonly Manifest[] {
  const emptyOnError = <T>(read: () => readonly T[]): readonly T[] => {
    try {
      return read();
    } catch {
      return [];
    }
  };
  const readIfComplete = (name: string): readonly Manifest[] => {
    const manifest = parseManifest(Deno.readTextFileSync(join(backups.folder, name)), name);
    if (manifest === undefined) return [];
    const { size } = Deno.statSync(snapshotPath(backups, manifest.name));
    return size === manifest.bytes ? [manifest] : [];
  };
  return emptyOnError(() => [...Deno.readDirSync(backups.folder)])
    .filter(({ name }) => isManifest(name))
    .flatMap(({ name }) => emptyOnError(() => readIfComplete(name)));
}

/** The run of a service with its backups. `backups` is undefined if the plugin does not support them. */
export interface BackupRun extends ConfiguredRun {
  readonly backups?: Backups | undefined;
}

/** The targets to which backups are copied. */
export function writableTargets({ policy, isHeld }: Backups): readonly CopyTarget[] {
  const undecided = undecidedTargets(policy);
  return isHeld ? [] : policy.copyTo?.filter((target) => !undecided.includes(target)) ?? [];
}

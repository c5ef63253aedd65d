/**
 * The manifest of a backup: a JSON file beside the snapshot and beside each copy. It is written last, so a backup without one
 * is incomplete.
 *
 * @module
 */
import * as v from "valibot";

/** `backup-` is scheduled, `manual-` was requested by an operator. The time is in UTC. */
const NAME = /^(?:backup|manual)-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)(\d{3})Z/;
const digest = { bytes: v.number(), sha256: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)) };

const schema = v.object({
  format: v.literal(1),
  name: v.pipe(v.string(), v.regex(new RegExp(`${NAME.source}$`))),
  service: v.string(),
  plugin: v.string(),
  clusterId: v.string(),
  /** Set if the cluster is a copy, because clones may have their original's id. A stored manifest may lack it even then. */
  copyName: v.optional(v.string()),
  node: v.string(),
  version: v.optional(v.string()),
  revision: v.optional(v.string()),
  /** `called`, `logIndex`, `landmarks` and `recovered` have the same meaning as in `SnapshotSight`. */
  called: v.optional(v.string()),
  logIndex: v.optional(v.pipe(v.string(), v.digits())),
  landmarks: v.optional(v.record(v.string(), v.object({ at: v.number(), digest: v.string() }))),
  recovered: v.optional(v.boolean()),
  /** The numbers among the plugin's `details`, which show whether it would refuse a restore. */
  counts: v.optional(v.record(v.string(), v.number())),
  /** The number of keys or znodes. */
  entries: v.optional(v.number()),
  verified: v.boolean(),
  /** Set if the backup was taken by default, without a schedule in the config. */
  isDefault: v.optional(v.boolean()),
  /** Set if the time in the name is not later than the order of an earlier backup; see `orderOf`. */
  order: v.optional(v.number()),
  /** Set afterwards, on the last backup at this place from before a mass deletion. */
  isBeforeMassDeletion: v.optional(v.boolean()),
  /** Set afterwards, on the last backup at this place from before a rebuild or a rollback. */
  isLastOfHistory: v.optional(v.boolean()),
  /** The size and hash of the snapshot itself. */
  ...digest,
  /** The size and hash of the stored file, which is named `name` + `suffix`. Only in the manifest of a copy. */
  copy: v.optional(v.object({ suffix: v.pipe(v.string(), v.regex(/^\.snapshot\.zst(\.age)?$/)), ...digest })),
});
export type Manifest = Readonly<v.InferOutput<typeof schema>>;

export const manifestText = (manifest: Manifest): string => `${JSON.stringify(manifest, null, 2)}\n`;

/** Undefined unless the text is a valid manifest whose name matches the file name. */
export function parseManifest(text: string, file: string): Manifest | undefined {
  try {
    const manifest = v.parse(schema, JSON.parse(text));
    return `${manifest.name}.json` === file && !Number.isNaN(takenMs(file)) ? manifest : undefined;
  } catch {
    return undefined;
  }
}

export const backupName = (isManual: boolean, ms: number): string =>
  `${isManual ? "manual" : "backup"}-${new Date(ms).toISOString().replaceAll(/[-:.]/g, "")}`;

/** The name of the backup that a file belongs to; undefined for any other file. */
export const nameIn = (file: string): string | undefined => NAME.exec(file)?.[0];
export const isManifest = (file: string): boolean => file === `${nameIn(file)}.json`;
export const isManual = (name: string): boolean => name.startsWith("manual-");

/** When the backup with this name was taken, in milliseconds since 1970. */
export const takenMs = (name: string): number =>
  Date.parse((nameIn(name) ?? "").replace(NAME, "$1-$2-$3T$4:$5:$6.$7Z"));

/** A number that rises with each backup, even if the clock is set back. It is usually the time in the name. */
export const orderOf = ({ order, name }: Manifest): number => order ?? takenMs(name);

/** Sorts backups by the order in which they were taken, whatever their dates are. */
export const lastTakenFirst = (backups: readonly Manifest[]): readonly Manifest[] =>
  backups.toSorted((a, b) => orderOf(b) - orderOf(a));

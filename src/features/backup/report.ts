/**
 * Lists the stored snapshots, as JSON and as text.
 *
 * @module
 */
import type { SnapshotSight } from "../../playbook/contract/snapshot.ts";
import { blank, columns, type Line, type Span } from "../../report/lines.ts";
import { bytes } from "../../report/format.ts";
import { duration } from "../../model/text/duration.ts";

export interface ListedSnapshot extends SnapshotSight {
  readonly path: string;
  /** When the snapshot was taken, in milliseconds since 1970. */
  readonly takenMs: number;
  readonly size: number;
  /** Only for a backup: whether it has passed a test restore. */
  readonly verified?: boolean | undefined;
  /** The backup does not expire, because a mass deletion has followed it. */
  readonly isBeforeMassDeletion?: boolean;
}
export interface ServiceSnapshots {
  readonly name: string;
  readonly plugin: string;
  /** The snapshots on this machine, the newest first. */
  readonly snapshots: readonly ListedSnapshot[];
  /** Only set if `policy.backup.copyTo` is configured. */
  readonly copies?: readonly ListedSnapshot[] | undefined;
}

/** The document of `snapshots -o json`. Revisions are strings, because they have 64 bits. */
export const snapshotsDocument = (services: readonly ServiceSnapshots[]) => ({
  schemaVersion: 1,
  services: services.map(({ name, plugin, snapshots, copies }) => ({
    name,
    plugin,
    snapshots: snapshots.map(entryOf),
    ...(copies === undefined ? {} : { copies: copies.map(entryOf) }),
  })),
});

const entryOf = (
  { path, takenMs, size, revision, hash, damage, verified, isBeforeMassDeletion }: ListedSnapshot,
) => ({
  path,
  taken: new Date(takenMs).toISOString(),
  bytes: size,
  ...(revision === undefined ? {} : { revision: revision.toString() }),
  ...(hash === undefined ? {} : { sha256: hash }),
  ...(damage === undefined ? {} : { damage }),
  ...(verified === undefined ? {} : { verified }),
  ...(isBeforeMassDeletion ? { beforeMassDeletion: true } : {}),
});

function fileText({ path, verified, isBeforeMassDeletion }: ListedSnapshot): string {
  const notes = [verified && "verified", isBeforeMassDeletion && "kept: from before a mass deletion"]
    .filter(Boolean);
  return notes.length === 0 ? path : `${path} (${notes.join("; ")})`;
}

/** Formats the list of snapshots. `nowMs` is the wall-clock time, in milliseconds since 1970. */
export const snapshotsText = (services: readonly ServiceSnapshots[], nowMs: number): readonly Line[] =>
  services.flatMap((service, i) => [...(i === 0 ? [] : [blank]), ...serviceText(service, nowMs)]);

const serviceText = (
  { name, plugin, snapshots, copies }: ServiceSnapshots,
  nowMs: number,
): readonly Line[] => [
  [
    ["bold", `${name} (${plugin}): `],
    snapshots.length === 0 ? "no snapshot is kept" : `${snapshots.length} kept`,
    ...(copies === undefined ? [] : [`; ${copies.length} ${copies.length === 1 ? "copy" : "copies"}`]),
  ],
  ...table([...snapshots, ...copies ?? []], nowMs),
];

const table = (snapshots: readonly ListedSnapshot[], nowMs: number): readonly Line[] => [
  ...columns(
    snapshots.length === 0 ? [] : [
      ["AGE", "SIZE", "REVISION", "SHA-256", "FILE"].map((word): Span => ["dim", word]),
      ...snapshots.map((snapshot): readonly Span[] => [
        duration(Math.max(0, nowMs - snapshot.takenMs)),
        bytes(snapshot.size),
        snapshot.called ?? snapshot.revision?.toString() ?? "unknown",
        snapshot.hash?.slice(0, 12) ?? "unknown",
        fileText(snapshot),
      ]),
    ],
    "  ",
  ),
  ...snapshots.flatMap(({ path, damage }): readonly Line[] =>
    damage === undefined ? [] : [[["yellow", "  ! "], `${path}: ${damage}`]]
  ),
];

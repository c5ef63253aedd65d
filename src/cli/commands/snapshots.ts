/**
 * `quorate snapshots` lists the snapshots on the management node, and the copies of backups.
 *
 * @module
 */
import type { ServiceConfig } from "../../config/config.ts";
import { openSnapshot } from "../../state/snapshot_file.ts";
import { allSnapshots, type SnapshotKept } from "../../state/snapshots.ts";
import {
  type ListedSnapshot,
  type ServiceSnapshots,
  snapshotsDocument,
  snapshotsText,
} from "../../features/backup/report.ts";
import type { Copy } from "../../features/backup/copies.ts";
import { type Manifest, takenMs } from "../../features/backup/manifest.ts";
import { localBackups, snapshotPath } from "../../features/backup/records.ts";
import { keptForMassDeletions } from "../../features/backup/retention.ts";
import { backupsOf } from "../../features/backup/paths_of_service.ts";
import { type Cli, errorLine, EXIT, printDocument, say, stateDir } from "../cli.ts";
import { selectServices, withBroken } from "../config.ts";
import { type DocumentFlags, documentFlags, services } from "../flags.ts";
import { command } from "../command.ts";
import { findState } from "../../manager/own_state/owner.ts";

export default command("snapshots", snapshots, { flags: documentFlags, positional: services });

async function snapshots(cli: Cli, flags: DocumentFlags, ...names: string[]): Promise<number> {
  const read = await selectServices(cli, flags, names, false);
  const root = stateDir(cli, flags);
  const listed: ServiceSnapshots[] = [];
  const errors: string[] = [];
  for (const chosen of read.services) {
    const { service } = chosen;
    const { dir } = findState(root, chosen);
    const backups = backupsOf(chosen, dir, cli.ssh);
    const local = backups === undefined ? [] : localBackups(backups);
    const kept = keptForMassDeletions({ stored: local });
    const notes = new Map(
      backups && local.map(({ name, verified }) => [
        snapshotPath(backups, name),
        { verified, isBeforeMassDeletion: kept.has(name) },
      ]),
    );
    const listing = backups?.policy.copyTo &&
      await (await import("../../features/backup/copies.ts")).listCopies(backups);
    errors.push(...listing?.errors.map((text) => `${service.name}: ${text}`) ?? []);
    const copies = listing && listedCopies(listing.copies, local);
    const { backup } = service.policy;
    const { own, others } = await allSnapshots(dir, service.name, backup === false ? undefined : backup.dir);
    const all: ListedSnapshot[] = [];
    // Read the snapshots one at a time, because each is read to its end.
    for (const one of [...own, ...others]) {
      all.push({ ...await describeSnapshot(service, one), ...notes.get(one.path) });
    }
    listed.push({ name: service.name, plugin: service.plugin.name, snapshots: all, copies });
  }
  await printDocument(cli, flags, snapshotsDocument(listed), () => snapshotsText(listed, Date.now()));
  say(cli, flags, errors.map((text) => errorLine(text)));
  return withBroken(read, errors.length > 0 ? EXIT.failed : EXIT.ok);
}

/** The copies at all targets, the newest first. */
function listedCopies(copies: readonly Copy[], local: readonly Manifest[]): readonly ListedSnapshot[] {
  return [...Map.groupBy(copies, ({ target }) => target.url).values()].flatMap((atTarget) => {
    const stored = atTarget.filter(({ damage }) => damage === undefined).map(({ manifest }) => manifest);
    const kept = keptForMassDeletions({ stored, elsewhere: local });
    return atTarget.map((copy) => ({
      ...listedCopy(copy),
      isBeforeMassDeletion: kept.has(copy.manifest.name),
    }));
  }).toSorted((a, b) => b.takenMs - a.takenMs);
}

/** Describes a copy from its manifest, without downloading it. */
const listedCopy = (
  { url, damage, manifest: { name, bytes, revision, sha256, verified, copy } }: Copy,
): ListedSnapshot => ({
  path: url,
  takenMs: takenMs(name),
  size: copy?.bytes ?? bytes,
  revision: /^\d+$/.test(revision ?? "") ? BigInt(revision ?? 0) : undefined,
  hash: sha256,
  damage,
  verified,
});

async function describeSnapshot(
  { plugin }: ServiceConfig,
  { path, takenMs, size, unfinished }: SnapshotKept,
): Promise<ListedSnapshot> {
  const unknown = { path, takenMs, size, revision: undefined, hash: undefined };
  if (unfinished) return { ...unknown, damage: "its download is incomplete" };
  if (plugin.readSnapshot === undefined) return { ...unknown, damage: undefined };
  try {
    using file = await openSnapshot(path);
    return { ...unknown, ...await plugin.readSnapshot(file) };
  } catch (error) {
    return { ...unknown, damage: `it cannot be read: ${error instanceof Error ? error.message : error}` };
  }
}

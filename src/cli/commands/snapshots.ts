/**
 * `quorate snapshots` lists the snapshots on the management node.
 *
 * @module
 */
import type { ServiceConfig } from "../../config/config.ts";
import { openSnapshot } from "../../state/snapshot_file.ts";
import { listSnapshots, type SnapshotKept } from "../../state/snapshots.ts";
import {
  type ListedSnapshot,
  type ServiceSnapshots,
  snapshotsDocument,
  snapshotsText,
} from "../../report/snapshots.ts";
import { type Cli, EXIT, printDocument, stateDir } from "../cli.ts";
import { selectServices, withBroken } from "../config.ts";
import { type DocumentFlags, documentFlags, services, withOutput } from "../flags.ts";
import { command } from "../command.ts";

export default command<DocumentFlags, string[]>("snapshots", snapshots, {
  flags: documentFlags,
  aliases: withOutput,
  positional: services,
});

export async function snapshots(cli: Cli, flags: DocumentFlags, ...names: string[]): Promise<number> {
  const read = await selectServices(cli, flags, names, false);
  if (typeof read === "number") return read;
  const dir = stateDir(cli, flags);
  const listed: ServiceSnapshots[] = [];
  for (const { service } of read.services) {
    const { backup } = service.policy;
    const kept = await listSnapshots(dir, service.name, backup === false ? undefined : backup.dir);
    const all: ListedSnapshot[] = [];
    // One after the other: each is read to its end.
    for (const one of kept) all.push(await sightOf(service, one));
    listed.push({ name: service.name, plugin: service.plugin.name, snapshots: all });
  }
  await printDocument(cli, flags, snapshotsDocument(listed), () => snapshotsText(listed, Date.now()));
  return withBroken(read, EXIT.ok);
}

async function sightOf(
  { plugin }: ServiceConfig,
  { path, takenMs, size, unfinished }: SnapshotKept,
): Promise<ListedSnapshot> {
  const unknown = { path, takenMs, size, revision: undefined, hash: undefined };
  if (unfinished) return { ...unknown, damage: "it was not fetched to its end" };
  if (plugin.readSnapshot === undefined) return { ...unknown, damage: undefined };
  try {
    using file = await openSnapshot(path);
    return { ...unknown, ...await plugin.readSnapshot(file) };
  } catch (error) {
    return { ...unknown, damage: `it cannot be read: ${error instanceof Error ? error.message : error}` };
  }
}

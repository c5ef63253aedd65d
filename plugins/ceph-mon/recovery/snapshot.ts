/**
 * Reads a snapshot of `ceph_backup`: a tar file with the store of one monitor, and a description of that store.
 *
 * @module
 */
import { type NodeFacts, type Refusal, type SnapshotBytes, type SnapshotSight, tarEntries } from "quorate";
import { membersIn, versionIn } from "../check/mon_status.ts";

const LARGEST_TEXT = 64 * 1024;
/** Monitors without cephx have no keyring. */
const REQUIRED_FILES = ["quorate-snapshot", "store/store.db/CURRENT"];

/** Only `recover` and `restore` raise the epoch of the monitor map this far. */
const RECOVERED_EPOCH = 1_000_000;

const OLD_MAPS =
  "only the monitor map gets a new epoch. OSDs and clients keep their newer OSD maps and ignore the restored ones, so " +
  'restart the clients. If there are OSDs, first read "Recovery using OSDs" in Ceph\'s documentation';

/** An invalid file is reported as `damage`, and causes no exception. */
export async function readSnapshot(file: SnapshotBytes): Promise<SnapshotSight> {
  const unread = { revision: undefined, hash: file.skipChecks ? undefined : await file.sha256(file.size) };
  const found = new Set<string>();
  let description = "";
  try {
    for await (const { name, size, content } of tarEntries(file)) {
      found.add(name);
      if (name === REQUIRED_FILES[0]) {
        description = new TextDecoder().decode(await content.take(Math.min(size, LARGEST_TEXT)));
        if (file.skipChecks) break;
      }
    }
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return { ...unread, damage: `it was cut off, is damaged, or is not a snapshot of Ceph monitors: ${why}` };
  }
  const missingFile = REQUIRED_FILES.slice(0, file.skipChecks ? 1 : undefined).find((name) =>
    !found.has(name)
  );
  if (missingFile !== undefined) return { ...unread, damage: `it holds no ${missingFile}` };
  const lastCommit = /^version=(\d+)$/m.exec(description)?.[1];
  const osds = /^osds=(\d+)$/m.exec(description)?.[1];
  const osdEpoch = /^osd-epoch=(\d+)$/m.exec(description)?.[1];
  const version = versionIn(description);
  const fsid = /^fsid (\S+)$/m.exec(description)?.[1];
  return {
    ...unread,
    revision: lastCommit === undefined ? undefined : BigInt(lastCommit),
    damage: undefined,
    ...(lastCommit === undefined ? {} : { called: `version ${lastCommit}` }),
    ...(version === undefined ? {} : { version }),
    members: membersIn(description),
    ...(fsid === undefined ? {} : { landmarks: { fsid: { at: 0, digest: fsid } } }),
    ...(Number(/^epoch (\d+)$/m.exec(description)?.[1]) >= RECOVERED_EPOCH ? { recovered: true } : {}),
    ...(osds ?? osdEpoch) &&
      { details: { ...osds && { osds: Number(osds) }, ...osdEpoch && { osdEpoch: Number(osdEpoch) } } },
    caveat: OLD_MAPS,
  };
}

/** A monitor cannot read the store of a newer release. */
export function cannotRestore(
  { version }: SnapshotSight,
  { node, installed }: NodeFacts,
): Refusal | undefined {
  const snapshotRelease = Number(version?.split(".")[0]);
  const isNewer = snapshotRelease > Number(installed?.split(".")[0]);
  if (!isNewer) return undefined;
  return {
    rule: "S22",
    evidence: `the snapshot is from Ceph ${version}, and ${node} has the older ${installed}`,
    unblock:
      `install Ceph ${snapshotRelease} or later on ${node}, or choose an older snapshot (see quorate snapshots)`,
    reason: { kind: "unsupported", what: "snapshotNewer", node },
    preconditions: [{ kind: "installed", node, version: `${snapshotRelease}` }],
  };
}

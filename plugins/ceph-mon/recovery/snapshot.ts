/**
 * Reads a snapshot of `ceph_backup`: a tar file with the store of one monitor, and a description of that store.
 *
 * @module
 */
import {
  advise,
  type NodeFacts,
  type Refusal,
  type SnapshotBytes,
  type SnapshotSight,
  tarEntries,
} from "quorate";
import { membersIn, versionIn } from "../check/mon_status.ts";

const DESCRIPTION_FILE = "quorate-snapshot";
const MAX_DESCRIPTION_BYTES = 64 * 1024;
/** Monitors without cephx have no keyring. */
const REQUIRED_FILES = [DESCRIPTION_FILE, "store/store.db/CURRENT"];

/** Only `recover` and `restore` raise the epoch of the monitor map this far. */
const RECOVERED_EPOCH = 1_000_000;

const OLD_MAPS =
  "only the monitor map gets a new epoch. OSDs and clients keep their newer OSD maps and ignore the restored ones, so " +
  'restart the clients. If there are OSDs, first read "Recovery using OSDs" in Ceph\'s documentation';

/** Reads a snapshot. An invalid file is reported as `damage`, and causes no exception. */
export async function readSnapshot(file: SnapshotBytes): Promise<SnapshotSight> {
  const unread = { revision: undefined, hash: file.skipChecks ? undefined : await file.sha256(file.size) };
  const found = new Set<string>();
  let description = "";
  try {
    for await (const { name, size, content } of tarEntries(file)) {
      found.add(name);
      if (name === DESCRIPTION_FILE) {
        description = new TextDecoder().decode(await content.take(Math.min(size, MAX_DESCRIPTION_BYTES)));
        if (file.skipChecks) break;
      }
    }
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return { ...unread, damage: `it was cut off, is damaged, or is not a snapshot of Ceph monitors: ${why}` };
  }
  const required = file.skipChecks ? [DESCRIPTION_FILE] : REQUIRED_FILES;
  const missingFile = required.find((name) => !found.has(name));
  if (missingFile !== undefined) return { ...unread, damage: `it holds no ${missingFile}` };
  return { ...unread, ...parseDescription(description) };
}

/** Reads the output of `ceph_about`: lines such as `version=812`, the version of Ceph, and the monitor map from monmaptool. */
function parseDescription(description: string): Omit<SnapshotSight, "hash"> {
  const lastCommit = /^version=(\d+)$/m.exec(description)?.[1];
  const osds = /^osds=(\d+)$/m.exec(description)?.[1];
  const osdEpoch = /^osd-epoch=(\d+)$/m.exec(description)?.[1];
  const version = versionIn(description);
  const fsid = /^fsid (\S+)$/m.exec(description)?.[1];
  const monmapEpoch = Number(/^epoch (\d+)$/m.exec(description)?.[1]);

  const details: { osds?: number; osdEpoch?: number } = {};
  if (osds !== undefined) details.osds = Number(osds);
  if (osdEpoch !== undefined) details.osdEpoch = Number(osdEpoch);
  const hasDetails = Object.keys(details).length > 0;
  const wasRecovered = monmapEpoch >= RECOVERED_EPOCH;
  return {
    revision: lastCommit === undefined ? undefined : BigInt(lastCommit),
    damage: undefined,
    ...lastCommit !== undefined && { called: `version ${lastCommit}` },
    ...version !== undefined && { version },
    members: membersIn(description),
    ...fsid !== undefined && { landmarks: { fsid: { at: 0, digest: fsid } } },
    ...wasRecovered && { recovered: true },
    ...hasDetails && { details },
    caveat: OLD_MAPS,
  };
}

/** Refuses a snapshot from a newer release, because a monitor cannot read such a store. */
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
    unblock: advise(
      { install: `Ceph ${snapshotRelease} or later`, on: node },
      "or",
      { choose: "an older snapshot (see quorate snapshots)" },
    ),
    reason: { kind: "unsupported", what: "snapshotNewer", node },
    preconditions: [{ kind: "installed", node, version: `${snapshotRelease}` }],
  };
}

/**
 * What a snapshot of monitors holds (`ceph_backup`): a tar file with the store of one of them, and a text that says what it is.
 *
 * @module
 */
import { type NodeFacts, type Refusal, type SnapshotBytes, type SnapshotSight, tarEntries } from "quorate";
import { membersIn, versionIn } from "../check/mon_status.ts";

const LARGEST_TEXT = 64 * 1024;
/** Monitors without cephx have no keyring. */
const NEEDED = ["quorate-snapshot", "store/store.db/CURRENT"];

/** Only `recover` and `restore` raise the epoch of the monitor map this far. */
const RECOVERED = 1_000_000;

const OLD_MAPS =
  "only the monitor map gets a new epoch. OSDs and clients keep their newer OSD maps and ignore the restored ones, so " +
  'restart the clients. If there are OSDs, first read "Recovery using OSDs" in Ceph\'s documentation';

/** Reads a snapshot; never throws for what the file holds. */
export async function readSnapshot(file: SnapshotBytes): Promise<SnapshotSight> {
  const none = { revision: undefined, hash: file.skipChecks ? undefined : await file.sha256(file.size) };
  const found = new Set<string>();
  let about = "";
  try {
    for await (const { name, size, content } of tarEntries(file)) {
      found.add(name);
      if (name === NEEDED[0]) {
        about = new TextDecoder().decode(await content.take(Math.min(size, LARGEST_TEXT)));
        if (file.skipChecks) break;
      }
    }
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return { ...none, damage: `it was cut off, is damaged, or is not a snapshot of Ceph monitors: ${why}` };
  }
  const lacks = NEEDED.slice(0, file.skipChecks ? 1 : undefined).find((name) => !found.has(name));
  if (lacks !== undefined) return { ...none, damage: `it holds no ${lacks}` };
  const last = /^version=(\d+)$/m.exec(about)?.[1];
  const osds = /^osds=(\d+)$/m.exec(about)?.[1];
  const osdEpoch = /^osd-epoch=(\d+)$/m.exec(about)?.[1];
  const version = versionIn(about);
  const fsid = /^fsid (\S+)$/m.exec(about)?.[1];
  return {
    ...none,
    revision: last === undefined ? undefined : BigInt(last),
    damage: undefined,
    ...(last === undefined ? {} : { called: `version ${last}` }),
    ...(version === undefined ? {} : { version }),
    members: membersIn(about),
    ...(fsid === undefined ? {} : { landmarks: { fsid: { at: 0, digest: fsid } } }),
    ...(Number(/^epoch (\d+)$/m.exec(about)?.[1]) >= RECOVERED ? { recovered: true } : {}),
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
  const [taken, there] = [version, installed].map((v) => Number(v?.split(".")[0]));
  if (taken === undefined || there === undefined || !(taken > there)) return undefined;
  return {
    rule: "S22",
    evidence: `the snapshot is from Ceph ${version}, and ${node} has the older ${installed}`,
    unblock: `install Ceph ${taken} or later on ${node}, or choose an older snapshot (see quorate snapshots)`,
    reason: { kind: "unsupported", what: "snapshotNewer", node },
    preconditions: [{ kind: "installed", node, version: `${taken}` }],
  };
}

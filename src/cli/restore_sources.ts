/**
 * Finds the file that `quorate restore` starts from: a stored snapshot, a copy, or a file on a node.
 *
 * @module
 */
import type { CommandFlags } from "../model/advice/command_line.ts";
import { basename, dirname, resolve } from "node:path";
import type { ServiceRun } from "../engine/outside.ts";
import { backupsOf } from "../features/backup/paths_of_service.ts";
import { revisionOf } from "../features/backup/rebuilt_cluster.ts";
import { localBackups } from "../features/backup/records.ts";
import { doubtAboutNewest, laterBackupText } from "../features/backup/restore_choice.ts";
import { restorePoints, type SnapshotReader } from "../features/backup/restore_points.ts";
import { isFuture } from "../features/backup/retention.ts";
import { Descent } from "../model/history/descent.ts";
import type { Memory } from "../model/facts/observation.ts";
import type { StoredBackup } from "../model/history/stored_backups.ts";
import type { HashedPrefix } from "../state/snapshot_file.ts";
import { allSnapshots, type SnapshotKept } from "../state/snapshots.ts";
import { type Cli, EXIT, Exit, say } from "./cli.ts";
import type { Downloads } from "./downloads.ts";
import type { RecoveryFlags } from "./recovery_confirmation.ts";
import { copyNameOf, hasFileOf, statesOf } from "../manager/own_state/owner.ts";
import type { PresumedState } from "../manager/own_state/separation.ts";
import { defaultSnapshots, type MeantCluster } from "./default_snapshots.ts";

export type RestoreFlags = RecoveryFlags & CommandFlags["restore"] & {
  readonly identity?: string;
  readonly foreign: boolean;
};

export const failed = (why: string): Exit => new Exit(EXIT.failed, why);
export const refused = (why: string): Exit => new Exit(EXIT.refused, why);

interface Candidate {
  readonly path: string;
  /** The origin of the file, if it was downloaded. */
  readonly url?: string;
  readonly takenMs?: number;
  /** The state of the hash that was computed during the download. */
  readonly prefix?: HashedPrefix | undefined;
}

interface Found {
  /** The files to restore from, the chosen one first. */
  readonly candidates: readonly Candidate[];
  /** The revisions of all snapshots and copies. */
  readonly revisions: readonly bigint[];
  /** The cluster id in the chosen backup's manifest. */
  readonly clusterId?: string | undefined;
  /** The chosen snapshot, unless it is a file from elsewhere. */
  readonly point?: StoredBackup | undefined;
  /** Set if the chosen copy cannot be read without `--identity`. There is then no candidate. */
  readonly encrypted?: { readonly url: string; readonly why: string };
}

/** `ofOriginal` names the backup of a copy's original, if the operator may want that instead of the copy's own. */
export async function findSnapshots(
  cli: Cli,
  flags: RestoreFlags,
  place: PresumedState,
  readSnapshot: SnapshotReader,
  memory: Memory,
  downloads: Downloads,
  ofOriginal?: string,
): Promise<Found> {
  const { chosen, state: { dir, owner } } = place;
  const { name, policy, policy: { backup } } = chosen.service;
  const { snapshot, identity } = flags;
  const nowMs = Date.now();
  const copyName = copyNameOf(owner);
  const isHeld = copyName !== undefined && copyName !== policy.confirmedCopy;
  const backups = backupsOf(chosen, dir, cli.ssh, isHeld);
  const warn = (text: string): void => say(cli, flags, [[["yellow", "quorate: "], text]]);
  const { own, others } = await allSnapshots(dir, name, backup === false ? undefined : backup.dir, isHeld);
  const isSelected = ({ path, unfinished }: SnapshotKept): boolean =>
    !unfinished && (snapshot === undefined || [snapshot, `${snapshot}.snapshot`].includes(basename(path)));
  // A restore from a local file must not wait for copy targets, which may be unreachable.
  const isLocalFile = snapshot !== undefined &&
    ([...own, ...others].some(isSelected) || !/\.zst(\.age)?$/.test(snapshot) &&
        await Deno.stat(resolve(cli.cwd, snapshot)).then(() => true, () => false));
  const listing = isLocalFile || backups?.policy.copyTo === undefined
    ? undefined
    : await (await import("../features/backup/copies.ts")).listCopies(backups);
  listing?.errors.forEach(warn);
  const allCopies = listing?.copies ?? [];
  const meant = meantCluster(place, isHeld);
  const eligible = snapshot === undefined
    ? defaultSnapshots(name, { own, others, copies: allCopies }, meant && { ...meant, ofOriginal })
    : { kept: [...own, ...others], copies: allCopies };
  if (typeof eligible === "string") throw refused(eligible);
  const folders = new Set(eligible.kept.map(({ path }) => dirname(path)));
  const manifests = [...folders].flatMap((folder) => backups ? localBackups({ ...backups, folder }) : []);
  const points = await restorePoints(eligible.kept, manifests, eligible.copies, readSnapshot, nowMs);
  const descent = new Descent(memory);
  const superseded = points.filter((point) => snapshot === undefined && descent.isSuperseded(point, points));
  const isCurrent = (name: string): boolean => superseded.every((point) => point.name !== name);
  const kept = eligible.kept.filter(({ path }) => isCurrent(basename(path, ".snapshot")));
  const copies = eligible.copies.filter(({ manifest }) => isCurrent(manifest.name));
  const isMisdated = ({ takenMs }: SnapshotKept): number => Number(isFuture(takenMs, nowMs));
  const local = kept.filter(isSelected).toSorted((a, b) => isMisdated(a) - isMisdated(b));
  const current = points.filter(({ name }) => isCurrent(name));
  // A manager without a record has only the config's word that the cluster is a copy.
  const meantCopy = meant === undefined ? policy.confirmedCopy : copyName;
  const doubt = snapshot === undefined
    ? doubtAboutNewest(current, listing?.unlisted ?? [], nowMs, memory.committed?.rollback, meantCopy)
    : undefined;
  if (doubt !== undefined) throw refused(doubt);
  const revisions = points.flatMap((point) => revisionOf(point) ?? []);
  const localCandidates = local.length === 0 && snapshot !== undefined ? [{ path: snapshot }] : local;
  const foundAs = (candidates: readonly Candidate[]): Found => {
    const point = points.find(({ takenMs }) => takenMs === candidates[0]?.takenMs);
    if (point !== undefined && descent.mayBeAfterReplacement(point)) {
      warn(
        `this backup is of cluster ${point.clusterId}, which a recovery has replaced. ` +
          "It lacks every write since that recovery, however recent the backup is",
      );
    }
    const rival = snapshot === undefined ? undefined : laterBackupText(point, points, descent);
    if (rival !== undefined) warn(rival);
    return { candidates, revisions, point, clusterId: point?.clusterId };
  };
  if (backups === undefined || listing === undefined) return foundAs(localCandidates);
  let identities: string | undefined;
  try {
    identities = identity === undefined ? undefined : await Deno.readTextFile(resolve(cli.cwd, identity));
  } catch (error) {
    throw refused(
      `the --identity file cannot be read: ${error instanceof Error ? error.name : "unknown error"}`,
    );
  }
  const { retrieve } = await import("../features/backup/download_for_restore.ts");
  const folderFor = (bytes: number): string => downloads.folderFor(bytes, backups.policy.dir);
  const copy = await retrieve(
    backups,
    { ...listing, copies },
    { snapshot, localMs: local[0]?.takenMs, identities, warn, folderFor },
    nowMs,
  );
  if (copy === undefined) return foundAs(localCandidates);
  if (!("why" in copy)) {
    // Copies are not signed, so show that this one rests only on the target's word.
    if (snapshot === undefined && local[0] !== undefined) {
      warn(
        `this machine has not taken that backup. Unless another management node has, add --snapshot ${
          basename(local[0].path)
        }`,
      );
    }
    return foundAs([copy, ...local]);
  }
  if (copy.encrypted === undefined) throw refused(copy.why);
  const { url, manifest: { clusterId } } = copy.encrypted;
  return { candidates: [], revisions, clusterId, encrypted: { url, why: copy.why } };
}

/** The cluster of the state directory. Undefined if that directory is only presumed. */
function meantCluster(
  { root, chosen, state }: PresumedState,
  isUnconfirmedCopy: boolean,
): MeantCluster | undefined {
  if (!state.isProven && !hasFileOf(state, chosen)) return undefined;
  const { clusterId } = state.owner ?? {};
  const states = statesOf(root, chosen);
  const ids = states.flatMap(({ owner }) => owner?.clusterId ?? []);
  const standIn = states.find(({ owner }) => clusterId !== undefined && owner?.standsInFor === clusterId);
  return {
    isUnconfirmedCopy,
    otherIds: ids.filter((id) => id !== clusterId),
    copyName: copyNameOf(state.owner),
    standIn: standIn && { name: standIn.owner?.copyName ?? "", folder: basename(standIn.dir) },
  };
}

/** Downloads the file if `--snapshot` names one on a node. */
export async function snapshotOnNode(
  flags: RestoreFlags,
  { target, outside }: Pick<ServiceRun, "target" | "outside">,
  downloads: Downloads,
): Promise<Candidate | undefined> {
  const [url, node = "", from = ""] = /^([^:/]+):(\/[^/].*)$/.exec(flags.snapshot ?? "") ?? [];
  if (url === undefined || !target.nodes.some(({ name }) => name === node)) return undefined;
  const { downloadFromNode } = await import("../features/backup/snapshot_on_node.ts");
  const { fleet } = outside;
  const { backup } = target.policy;
  const bytes = await fleet.sizeOf?.(node, from) ?? 0;
  const folder = downloads.folderFor(bytes, backup === false ? undefined : backup.dir);
  const file = await downloadFromNode(fleet, node, from, folder);
  if ("why" in file) throw failed(file.why);
  return { ...file, url };
}

/**
 * `quorate restore` starts a new cluster from a snapshot.
 *
 * @module
 */
import { basename, resolve } from "node:path";
import { chooseRestore, onlyDatabase } from "../../classify/recovery.ts";
import type { Chosen } from "../../config/config.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { findDatabases, type RecoveryMethod, restoreChange } from "../../engine/recovery_proposal.ts";
import { backupsOf } from "../../features/backup/paths_of_service.ts";
import { revisionOf } from "../../features/backup/rebuilt_cluster.ts";
import { localBackups } from "../../features/backup/records.ts";
import { doubtAboutNewest } from "../../features/backup/restore_choice.ts";
import { restorePoints, type SnapshotReader } from "../../features/backup/restore_points.ts";
import { isFuture } from "../../features/backup/retention.ts";
import { recoveryObstacles } from "../../features/readiness/before_recovery.ts";
import type { Rollback } from "../../model/position.ts";
import type { SnapshotSight } from "../../playbook/contract/snapshot.ts";
import { whySnapshotIsForeign } from "../../playbook/survey/snapshot_origin.ts";
import { snapshotsDir } from "../../state/paths.ts";
import { type HashedPrefix, openSnapshot } from "../../state/snapshot_file.ts";
import { listSnapshots, type SnapshotKept } from "../../state/snapshots.ts";
import { reasonOf } from "../../state/state_error.ts";
import { type Cli, EXIT, Exit, say, stateDir } from "../cli.ts";
import { missingFor } from "../../playbook/contract/missing_functions.ts";
import { command } from "../command.ts";
import { anyText, oneNode, theService, toggle } from "../flags.ts";
import { again, type Prepared, type RecoveryFlags, recoveryFlags } from "../recovery_confirmation.ts";

type RestoreFlags = RecoveryFlags & {
  readonly snapshot?: string;
  readonly identity?: string;
  readonly foreign: boolean;
};

export default command("restore", restore, {
  flags: {
    ...recoveryFlags,
    from: {
      ...oneNode,
      brief: "Start on this node [default: the first member that can start the new cluster]",
    },
    snapshot: {
      ...anyText,
      placeholder: "FILE",
      brief: "A file, NODE:/PATH, or a name from `quorate snapshots` [default: the newest]",
    },
    identity: { ...anyText, placeholder: "FILE", brief: "The private age key for an encrypted copy" },
    foreign: toggle("Accept a snapshot that was taken on other hosts"),
  },
  positional: theService,
});

function restore(cli: Cli, flags: RestoreFlags, name: string): Promise<number> {
  return again(cli, flags, name, (run, one) => prepare(cli, flags, run, one));
}

/** A snapshot that was read to its end. */
interface Read {
  readonly sight: SnapshotSight;
  readonly sha256: string;
}

const failed = (why: string): Exit => new Exit(EXIT.failed, why);
const refused = (why: string): Exit => new Exit(EXIT.refused, why);

interface Candidate {
  readonly path: string;
  /** Of a file that was downloaded to `path`. */
  readonly url?: string;
  readonly takenMs?: number;
  /** The hash that its download has computed. */
  readonly prefix?: HashedPrefix | undefined;
}

/** The files to restore from, the chosen one first, and the revisions of all snapshots and copies. */
async function choose(
  cli: Cli,
  flags: RestoreFlags,
  chosen: Chosen,
  readSnapshot: SnapshotReader,
  rollback: Rollback | undefined,
): Promise<{ readonly candidates: readonly Candidate[]; readonly revisions: readonly bigint[] }> {
  const { name, policy: { backup } } = chosen.service;
  const { snapshot, identity } = flags;
  const nowMs = Date.now();
  const dir = stateDir(cli, flags);
  const backups = backupsOf(chosen, dir, cli.ssh);
  const warn = (text: string): void => say(cli, flags, [[["yellow", "quorate: "], text]]);
  const kept = await listSnapshots(dir, name, backup === false ? undefined : backup.dir);
  const isMisdated = ({ takenMs }: SnapshotKept): number => Number(isFuture(takenMs, nowMs));
  const local = kept.filter(({ path, unfinished }) =>
    !unfinished && (snapshot === undefined || [snapshot, `${snapshot}.snapshot`].includes(basename(path)))
  ).toSorted((a, b) => isMisdated(a) - isMisdated(b));
  // A file on this machine must not wait for targets that may be unreachable.
  const isHere = snapshot !== undefined && (local.length > 0 || !/\.zst(\.age)?$/.test(snapshot) &&
      await Deno.stat(resolve(cli.cwd, snapshot)).then(() => true, () => false));
  const listing = isHere || backups?.policy.copyTo === undefined
    ? undefined
    : await (await import("../../features/backup/copies.ts")).listCopies(backups);
  listing?.errors.forEach(warn);
  const manifests = backups === undefined ? [] : localBackups(backups);
  const points = await restorePoints(kept, manifests, listing?.copies ?? [], readSnapshot, nowMs);
  const doubt = snapshot === undefined
    ? doubtAboutNewest(points, listing?.unlisted ?? [], nowMs, rollback)
    : undefined;
  if (doubt !== undefined) throw refused(doubt);
  const revisions = points.flatMap((one) => revisionOf(one) ?? []);
  const own = local.length === 0 && snapshot !== undefined ? [{ path: snapshot }] : local;
  if (backups === undefined || listing === undefined) return { candidates: own, revisions };
  let identities: string | undefined;
  try {
    identities = identity === undefined ? undefined : await Deno.readTextFile(resolve(cli.cwd, identity));
  } catch (error) {
    throw refused(
      `the --identity file cannot be read: ${error instanceof Error ? error.name : "unknown error"}`,
    );
  }
  const { retrieve } = await import("../../features/backup/download_for_restore.ts");
  const copy = await retrieve(
    backups,
    listing,
    { snapshot, localMs: local[0]?.takenMs, identities, warn },
    nowMs,
  );
  if (copy !== undefined && "why" in copy) throw refused(copy.why);
  return { candidates: copy === undefined ? own : [copy, ...local], revisions };
}

/** Downloads the file if `--snapshot` names one on a node. */
async function fromNode(
  cli: Cli,
  flags: RestoreFlags,
  { target, outside }: Pick<ServiceRun, "target" | "outside">,
  backupDir: string | undefined,
): Promise<Candidate | undefined> {
  const [url, node = "", from = ""] = /^([^:/]+):(\/[^/].*)$/.exec(flags.snapshot ?? "") ?? [];
  if (url === undefined || !target.nodes.some(({ name }) => name === node)) return undefined;
  const { downloadFromNode } = await import("../../features/backup/snapshot_on_node.ts");
  const file = await downloadFromNode(
    outside.fleet,
    node,
    from,
    snapshotsDir(stateDir(cli, flags), target.service, backupDir),
  );
  if ("why" in file) throw failed(file.why);
  return { ...file, url };
}

/** Refuses, and names the newest database of a member. Throws if there is none. */
async function withoutSnapshot(run: ServiceRun, gone: readonly string[]): Promise<Prepared> {
  const none = failed(`no snapshot of ${run.service.name} is stored: pass a file with --snapshot`);
  const [database] = await findDatabases(run, gone);
  if (database === undefined) throw none;
  const change = (): never => {
    throw none;
  };
  return { how: { judge: () => [onlyDatabase(database)], change } };
}

/** A higher one comes from a damaged file, and would overflow on the node. */
const HIGHEST_REVISION = 2n ** 63n - 2n ** 48n;

async function prepare(
  cli: Cli,
  flags: RestoreFlags,
  { service, target, outside }: ServiceRun,
  chosen: Chosen,
): Promise<Prepared> {
  const { cannotRestore } = service;
  const { readSnapshot } = chosen.service.plugin;
  const { snapshot, foreign } = flags;
  if (readSnapshot === undefined || cannotRestore === undefined) {
    const missing = missingFor("restore", service) ?? "it has no `readSnapshot`";
    throw failed(`the plugin ${service.plugin} cannot restore a snapshot: ${missing}`);
  }
  const { backup } = chosen.service.policy;
  const remote = await fromNode(cli, flags, { target, outside }, backup === false ? undefined : backup.dir);
  const stored = await choose(
    cli,
    { ...flags, ...remote && { snapshot: remote.path } },
    chosen,
    readSnapshot,
    (await outside.store.readMemory()).committed?.rollback,
  );
  const { revisions } = stored;
  const candidates = remote === undefined ? stored.candidates : [remote];
  const paths = candidates.map((one) => one.path);
  const [path] = paths;
  if (path === undefined) return await withoutSnapshot({ service, target, outside }, flags.gone ?? []);
  const read = async (path: string, prefix?: HashedPrefix): Promise<Read> => {
    // All of it is read before any host is asked.
    try {
      using file = await openSnapshot(resolve(cli.cwd, path), prefix);
      return { sight: await readSnapshot(file), sha256: await file.sha256(file.size) };
    } catch (error) {
      throw failed(`${path} cannot be read: ${reasonOf(error, "read")}`);
    }
  };
  const { sight, sha256 } = await read(path, candidates[0]?.prefix);
  if (sight.damage !== undefined) throw refused(`${remote?.url ?? path} is refused: ${sight.damage}`);
  const stranger = foreign ? undefined : whySnapshotIsForeign(sight, target, service.claims);
  if (stranger !== undefined) {
    // Another cluster may have had this name on this machine. Or this one had other members then: a person has to choose.
    let other = "";
    for (const older of snapshot === undefined ? paths.slice(1) : []) {
      const one = await read(older).catch(() => undefined);
      if (one === undefined || one.sight.damage !== undefined) continue;
      if (whySnapshotIsForeign(one.sight, target, service.claims) !== undefined) continue;
      other = `, or add --snapshot ${
        basename(older)
      } to use an older snapshot that has members of the config`;
      break;
    }
    throw refused(`${remote?.url ?? path} is refused: ${stranger}; add --foreign to use it anyway${other}`);
  }
  const takenMs = candidates[0]?.takenMs ?? (await Deno.stat(resolve(cli.cwd, path))).mtime?.getTime();
  const ageMs = (): number => Date.now() - (takenMs ?? Date.now());
  const isFileTime = remote !== undefined || candidates[0]?.takenMs === undefined;
  const wishes = {
    gone: flags.gone ?? [],
    known: await outside.store.readMemory(),
    ...(flags.from === undefined ? {} : { from: flags.from }),
  };
  const byDefault = snapshot !== undefined || sight.revision === undefined
    ? undefined
    : { name: candidates[0]?.url ?? basename(path), revision: sight.revision };
  const how: Pick<RecoveryMethod, "judge" | "change" | "obstacles"> = {
    obstacles: (seen, on) => recoveryObstacles({ service, target, outside }, "restore", seen, on),
    judge: (seen, surveyed) => chooseRestore({ target, service }, seen, surveyed, wishes, sight, byDefault),
    change: (begins, token) => {
      if (begins.kind !== "snapshot") throw new TypeError("Cannot restore without a snapshot");
      const highest = [...revisions, ...begins.revisions ?? []]
        .reduce((a, b) => b > a && b < HIGHEST_REVISION ? b : a, 0n).toString();
      return restoreChange(begins, token, {
        path: resolve(cli.cwd, path),
        sha256,
        ageMs: ageMs(),
        isFileTime,
        nowMs: Date.now(),
        highest,
      });
    },
  };
  return {
    how,
    snapshot: { ...sight, source: { file: candidates[0]?.url ?? path, ageMs: ageMs(), isFileTime } },
  };
}

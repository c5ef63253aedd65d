/**
 * `quorate restore` starts a new cluster from a snapshot.
 *
 * @module
 */
import { basename, resolve } from "node:path";
import { chooseRestore, onlyDatabase } from "../../classify/no_quorum/recovery.ts";
import type { Chosen } from "../../config/config.ts";
import { backupsForPrompt } from "../../engine/recovery/newest_backup.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { findDatabases, restoreChange } from "../../engine/recovery/recovery_proposal.ts";
import type { SnapshotReader } from "../../features/backup/restore_points.ts";
import { recoveryObstacles } from "../../features/readiness/before_recovery.ts";
import type { SnapshotSight } from "../../playbook/contract/snapshot.ts";
import { whySnapshotIsForeign } from "../../playbook/survey/snapshot_origin.ts";
import { type HashedPrefix, openSnapshot } from "../../state/snapshot_file.ts";
import { reasonOf } from "../../state/state_error.ts";
import { type Cli, say, stateDir, warningLine } from "../cli.ts";
import { missingFor } from "../../playbook/contract/missing_functions.ts";
import { command } from "../command.ts";
import { anyText, oneNode, theService, toggle } from "../flags.ts";
import { confirmAndRun, type Prepared, recoveryFlags } from "../recovery_confirmation.ts";
import { failed, findSnapshots, refused, type RestoreFlags, snapshotOnNode } from "../restore_sources.ts";
import type { Composition, RunIngredients } from "../../manager/compose.ts";
import { statesOf } from "../../manager/own_state/owner.ts";
import { Downloads } from "../downloads.ts";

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
    identity: { ...anyText, placeholder: "FILE", brief: "The private age key for an encrypted backup copy" },
    foreign: toggle("Accept a snapshot that was taken on other hosts"),
  },
  positional: theService,
});

async function restore(cli: Cli, flags: RestoreFlags, name: string): Promise<number> {
  using downloads = new Downloads(stateDir(cli, flags));
  return await confirmAndRun(cli, flags, name, (run, one) => prepare(cli, flags, run, one, downloads));
}

/** A snapshot that was read to its end. */
interface ReadSnapshot {
  readonly sight: SnapshotSight;
  readonly sha256: string;
}

/**
 * Handles a restore without any snapshot: it refuses, and suggests the newest database of a member. Throws if there is
 * no database either.
 */
async function withoutSnapshot(run: ServiceRun, gone: readonly string[]): Promise<Prepared> {
  const none = failed(`no snapshot of ${run.service.name} is stored: pass a file with --snapshot`);
  const [database] = await findDatabases(run, gone);
  if (database === undefined) throw none;
  const change = (): never => {
    throw none;
  };
  return { how: { judge: () => [onlyDatabase(database)], change } };
}

/** The highest plausible revision. A higher one comes from a damaged file, and would overflow on the node. */
const HIGHEST_REVISION = 2n ** 63n - 2n ** 48n;

async function prepare(
  cli: Cli,
  flags: RestoreFlags,
  run: Composition,
  chosen: Chosen,
  downloads: Downloads,
): Promise<Prepared> {
  const { service, target, outside, origin } = run;
  if (origin === undefined) throw new TypeError(`${service.name} was not bound`);
  const { cannotRestore } = service;
  const { readSnapshot } = chosen.service.plugin;
  const { snapshot, foreign } = flags;
  if (readSnapshot === undefined || cannotRestore === undefined) {
    const missing = missingFor("restore", service) ?? "it has no `readSnapshot`";
    throw failed(`the plugin ${service.plugin} cannot restore a snapshot: ${missing}`);
  }
  const remote = await snapshotOnNode(flags, run, downloads);
  const isCopy = snapshot === undefined && run.backups?.isHeld === true;
  const ofOriginal = isCopy ? (await backupsForPrompt(run)).storedBackups?.ofOriginal : undefined;
  const stored = await findSnapshots(
    cli,
    { ...flags, ...remote && { snapshot: remote.path } },
    origin,
    readSnapshot,
    await outside.store.readMemory(),
    downloads,
    ofOriginal?.mayBeLater || ofOriginal?.mayBeMeant ? ofOriginal.name : undefined,
  );
  const { revisions, clusterId, encrypted } = stored;
  if (encrypted !== undefined) return withoutIdentity(flags, run, origin, clusterId, encrypted);
  const candidates = remote === undefined ? stored.candidates : [remote];
  const paths = candidates.map((one) => one.path);
  const [path] = paths;
  if (path === undefined) return await withoutSnapshot({ service, target, outside }, flags.gone ?? []);
  const read = (file: string, prefix?: HashedPrefix) => readWhole(cli, readSnapshot, file, prefix);
  const { sight, sha256 } = await read(path, candidates[0]?.prefix);
  if (sight.damage !== undefined) throw refused(`${remote?.url ?? path} is refused: ${sight.damage}`);
  const whyForeign = foreign ? undefined : whySnapshotIsForeign(sight, target, service.claims);
  // The snapshot may be from another cluster that had this name on this machine, or from when this cluster had other
  // members. The operator has to choose.
  const isUsable = ({ sight }: ReadSnapshot): boolean =>
    sight.damage === undefined && whySnapshotIsForeign(sight, target, service.claims) === undefined;
  const olderPaths = whyForeign !== undefined && snapshot === undefined ? paths.slice(1) : [];
  const other = await olderSnapshotAdvice(olderPaths, (older) => read(older).then(isUsable, () => false));
  const file = candidates[0]?.url ?? path;
  if (flags.output === "sh" && file !== path) {
    say(cli, flags, [
      warningLine(`${path} is deleted now. Before you run the script, put a snapshot from ${file} there`),
    ]);
  }
  const takenMs = candidates[0]?.takenMs ?? (await Deno.stat(resolve(cli.cwd, path))).mtime?.getTime();
  const ageMs = (): number => Date.now() - (takenMs ?? Date.now());
  const isFileTime = remote !== undefined || candidates[0]?.takenMs === undefined;
  const byDefault = snapshot !== undefined || sight.revision === undefined
    ? undefined
    : { name: candidates[0]?.url ?? basename(path), revision: sight.revision };
  const how: Prepared["how"] = {
    obstacles: (seen, on) => recoveryObstacles({ service, target, outside }, "restore", seen, on),
    judge: (seen, surveyed, wishes) =>
      chooseRestore({ target, service }, seen, surveyed, wishes, sight, byDefault, stored.point),
    change: (source, token) => {
      if (source.kind !== "snapshot") throw new TypeError("Cannot restore without a snapshot");
      const highest = [...revisions, ...source.revisions ?? []]
        .filter((revision) => revision < HIGHEST_REVISION)
        .reduce((most, revision) => revision > most ? revision : most, 0n).toString();
      return restoreChange(source, token, {
        path: resolve(cli.cwd, path),
        sha256,
        ageMs: ageMs(),
        isFileTime,
        nowMs: Date.now(),
        highest,
        details: sight.details,
      });
    },
  };
  return {
    how,
    snapshot: { ...sight, clusterId, source: { file, ageMs: ageMs(), isFileTime } },
    missing: { foreign: whyForeign && foreignText(file, whyForeign) + other },
  };
}

const foreignText = (file: string, why: string): string =>
  `${file} is refused: ${why}; add --foreign to use it anyway`;

/** Finds out what else a restore of an encrypted copy needs. The manager's record stands for the copy's member list. */
function withoutIdentity(
  { foreign }: RestoreFlags,
  { service, target }: Composition,
  { root, chosen }: RunIngredients,
  clusterId: string | undefined,
  { url, why }: { readonly url: string; readonly why: string },
): Prepared {
  const members = statesOf(root, chosen).find(({ owner }) => owner?.clusterId === clusterId)?.owner?.hosts
    .map((
      { name, memberId: id = "", peerUrls },
    ) => ({ id, name, role: "voter", peerUrls, clientUrls: [] } as const));
  const snapshot = { revision: undefined, hash: undefined, damage: undefined, members, clusterId };
  const whyForeign = foreign ? undefined : whySnapshotIsForeign(snapshot, target, service.claims);
  const ifForeign =
    ". If the backup is from other hosts, also add --foreign. If those are gone for good, add --gone ADDRESS for each";
  const how: Prepared["how"] = {
    judge: (seen, surveyed, wishes) =>
      chooseRestore({ target, service: {} }, seen, surveyed, wishes, snapshot),
    change: (source, token) => {
      if (source.kind !== "snapshot") throw new TypeError("Cannot restore without a snapshot");
      return restoreChange(source, token, { path: "", sha256: "" });
    },
  };
  return {
    how,
    snapshot,
    missing: {
      identity: members === undefined && !foreign ? why + ifForeign : why,
      foreign: whyForeign && foreignText(url, whyForeign),
    },
  };
}

/** Reads and verifies the whole snapshot, before any host is contacted. */
async function readWhole(
  { cwd }: Cli,
  readSnapshot: SnapshotReader,
  path: string,
  prefix?: HashedPrefix,
): Promise<ReadSnapshot> {
  try {
    using file = await openSnapshot(resolve(cwd, path), prefix);
    return { sight: await readSnapshot(file), sha256: await file.sha256(file.size) };
  } catch (error) {
    throw failed(`${path} cannot be read: ${reasonOf(error, "read")}`);
  }
}

async function olderSnapshotAdvice(
  paths: readonly string[],
  isUsable: (path: string) => Promise<boolean>,
): Promise<string> {
  for (const path of paths) {
    if (await isUsable(path)) {
      return `, or add --snapshot ${basename(path)} to use an older snapshot that has members of the config`;
    }
  }
  return "";
}

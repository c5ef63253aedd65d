/**
 * `quorate restore` starts a new cluster from a snapshot.
 *
 * @module
 */
import { basename, resolve } from "node:path";
import { type RecoveryMethod, restoreBy } from "../../engine/recover_and_restore.ts";
import { openSnapshot } from "../../state/snapshot_file.ts";
import { isFuture } from "../../tasks/backup/retention.ts";
import { backupsOf } from "../../tasks/backup/setup.ts";
import { listSnapshots, type SnapshotKept } from "../../state/snapshots.ts";
import { reasonOf } from "../../state/state_error.ts";
import { fitsHere, judgeRestore } from "../../rules/s19_restore.ts";
import {
  again,
  type Prepared,
  type RecoveryFlags,
  recoveryFlags,
  type Unready,
} from "../recovery_confirmation.ts";
import { type Cli, EXIT, say, stateDir } from "../cli.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import type { SnapshotSight } from "../../playbook/snapshot.ts";
import { anyText, globalFlags, oneNode, theService, toggle, withOutput } from "../flags.ts";
import { command } from "../command.ts";
import type { Chosen } from "../../config/config.ts";

type RestoreFlags = RecoveryFlags & {
  readonly snapshot?: string;
  readonly identity?: string;
  readonly foreign: boolean;
};

export default command<RestoreFlags, [string]>("restore", restore, {
  flags: {
    ...recoveryFlags,
    from: {
      ...oneNode,
      brief: "Start on this node [default: the first member that can start the new cluster]",
    },
    snapshot: {
      ...anyText,
      placeholder: "FILE",
      brief: "A file, or a name from `quorate snapshots` [default: the newest]",
    },
    identity: { ...anyText, placeholder: "FILE", brief: "The private age key for an encrypted copy" },
    foreign: toggle("Accept a snapshot that was taken on other hosts"),
    ...globalFlags,
  },
  aliases: withOutput,
  positional: theService,
});

export function restore(cli: Cli, flags: RestoreFlags, name: string): Promise<number> {
  return again(cli, flags, name, (run, one) => prepare(cli, flags, run, one));
}

/** A snapshot that was read to its end. */
interface Read {
  readonly path: string;
  readonly sight: SnapshotSight;
  readonly sha256: string;
}

const failed = (why: string): Unready => ({ why, code: EXIT.failed });
const refused = (why: string): Unready => ({ why, code: EXIT.refused });

/** Downloads the copy that the flags name, or one that is newer than every snapshot on this machine. */
async function fromCopy(cli: Cli, flags: RestoreFlags, chosen: Chosen, localMs: number | undefined) {
  const backups = backupsOf(chosen, stateDir(cli, flags), cli.ssh), { snapshot, identity } = flags;
  if (backups?.policy.copyTo === undefined) return undefined;
  // A file of the operator's own must not wait for targets that may be unreachable.
  const isOwn = snapshot !== undefined && !/\.zst(\.age)?$/.test(snapshot) &&
    await Deno.stat(resolve(cli.cwd, snapshot)).then(() => true, () => false);
  if (isOwn) return undefined;
  let identities: string | undefined;
  try {
    identities = identity === undefined ? undefined : await Deno.readTextFile(resolve(cli.cwd, identity));
  } catch (error) {
    return {
      why: `the --identity file cannot be read: ${error instanceof Error ? error.name : "unknown error"}`,
    };
  }
  const warn = (text: string): void => say(cli, flags, [[["yellow", "quorate: "], text]]);
  const { retrieve } = await import("../../tasks/backup/retrieval.ts");
  return await retrieve(backups, { snapshot, localMs, identities, warn }, Date.now());
}

async function prepare(
  cli: Cli,
  flags: RestoreFlags,
  { service, target }: ServiceRun,
  chosen: Chosen,
): Promise<Prepared | Unready> {
  const { plugin, policy } = chosen.service;
  const { cannotRestore } = service;
  const { readSnapshot } = plugin;
  if (readSnapshot === undefined || cannotRestore === undefined) {
    return failed(`the plugin ${service.plugin} cannot restore a snapshot`);
  }
  const { backup } = policy;
  const kept = await listSnapshots(
    stateDir(cli, flags),
    service.name,
    backup === false ? undefined : backup.dir,
  );
  const isMisdated = ({ takenMs }: SnapshotKept): number => Number(isFuture(takenMs, Date.now()));
  const whole = kept.filter((one) => !one.unfinished).toSorted((a, b) => isMisdated(a) - isMisdated(b));
  const { snapshot, foreign } = flags;
  const local = snapshot === undefined ? whole : whole.filter((one) => basename(one.path) === snapshot);
  const copy = snapshot !== undefined && local.length > 0
    ? undefined
    : await fromCopy(cli, flags, chosen, local[0]?.takenMs);
  if (copy !== undefined && "why" in copy) return refused(copy.why);
  const candidates = copy === undefined ? local : [copy, ...local];
  const paths = candidates.length === 0 && snapshot !== undefined
    ? [snapshot]
    : candidates.map((one) => one.path);
  const [newest] = paths;
  if (newest === undefined) {
    return failed(`no snapshot of ${service.name} is stored: pass a file with --snapshot`);
  }
  const read = async (path: string): Promise<Read | Unready> => {
    // All of it is read before any host is asked.
    try {
      using file = await openSnapshot(resolve(cli.cwd, path));
      const [sight, sha256] = [await readSnapshot(file), await file.sha256(file.size)];
      return sight.damage === undefined
        ? { path, sight, sha256 }
        : refused(`${path} is refused: ${sight.damage}`);
    } catch (error) {
      return failed(`${path} cannot be read: ${reasonOf(error, "read")}`);
    }
  };
  const found = await read(newest);
  if ("why" in found) return found;
  const { path, sight, sha256 } = found;
  const stranger = foreign ? undefined : fitsHere(sight, target, service.claims);
  if (stranger !== undefined) {
    // Another cluster may have had this name on this machine. Or this one had other members then: a person has to choose.
    let other = "";
    for (const older of snapshot === undefined ? paths.slice(1) : []) {
      const one = await read(older);
      if ("why" in one || fitsHere(one.sight, target, service.claims) !== undefined) continue;
      other = `, or add --snapshot ${
        basename(older)
      } to use an older snapshot that has members of the config`;
      break;
    }
    return refused(`${path} is refused: ${stranger}; add --foreign to use it anyway${other}`);
  }
  const takenMs = candidates[0]?.takenMs ?? (await Deno.stat(resolve(cli.cwd, path))).mtime?.getTime();
  const ageMs = Date.now() - (takenMs ?? Date.now());
  const wishes = { gone: flags.gone ?? [], ...(flags.from === undefined ? {} : { from: flags.from }) };
  const how: Pick<RecoveryMethod, "judge" | "change"> = {
    judge: (seen, surveyed) => {
      const begins = judgeRestore(target, seen, surveyed, wishes);
      if (!("kind" in begins)) return begins;
      const facts = seen.nodes[begins.node.name];
      const not = facts === undefined ? undefined : cannotRestore(sight, facts);
      return not === undefined ? begins : [not];
    },
    change: (begins, token) => {
      if (begins.kind !== "snapshot") throw new TypeError("Cannot restore without a snapshot");
      return restoreBy(begins, token, { path: resolve(cli.cwd, path), sha256, ageMs });
    },
  };
  return { how, snapshot: sight };
}

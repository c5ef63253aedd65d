/**
 * `quorate restore` starts a new cluster from a snapshot.
 *
 * @module
 */
import { basename, resolve } from "node:path";
import { type RecoveryMethod, restoreBy } from "../../engine/recovery.ts";
import { openSnapshot } from "../../state/snapshot_file.ts";
import { listSnapshots } from "../../state/snapshots.ts";
import { reasonOf } from "../../state/state_error.ts";
import { fitsHere, judgeRestore } from "../../rules/s19_recover.ts";
import { again, type Prepared, type RecoveryFlags, recoveryFlags, type Unready } from "../recovery.ts";
import { type Cli, EXIT, stateDir } from "../cli.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import type { SnapshotSight } from "../../playbook/snapshot.ts";
import { anyText, globalFlags, oneNode, theService, toggle, withOutput } from "../flags.ts";
import { command } from "../command.ts";
import type { Chosen } from "../../config/config.ts";

type RestoreFlags = RecoveryFlags & { readonly snapshot?: string; readonly foreign: boolean };

export default command<RestoreFlags, [string]>("restore", restore, {
  flags: {
    ...recoveryFlags,
    from: { ...oneNode, brief: "Start on this node [default: the first member that can]" },
    snapshot: {
      ...anyText,
      placeholder: "FILE",
      brief: "A file, or a name from `quorate snapshots` [default: the newest]",
    },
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

async function prepare(
  cli: Cli,
  flags: RestoreFlags,
  { service, target }: ServiceRun,
  { service: { plugin, policy } }: Chosen,
): Promise<Prepared | Unready> {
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
  const whole = kept.filter((one) => !one.unfinished).map((one) => one.path);
  const { snapshot, foreign } = flags;
  const paths = snapshot === undefined
    ? whole
    : [whole.find((one) => basename(one) === snapshot) ?? snapshot];
  const [newest] = paths;
  if (newest === undefined) {
    return failed(`no snapshot of ${service.name} is kept: name a file with --snapshot`);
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
      other = `, and --snapshot ${basename(older)} an older one that has members of the config`;
      break;
    }
    return refused(`${path} is refused: ${stranger}; --foreign takes it all the same${other}`);
  }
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
      return restoreBy(begins, token, { path: resolve(cli.cwd, path), sha256 });
    },
  };
  return { how, snapshot: sight };
}

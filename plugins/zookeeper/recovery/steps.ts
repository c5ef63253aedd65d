/**
 * Steps that start a new ensemble from one disk or from a snapshot (S19).
 *
 * ZooKeeper has no cluster id: a server is kept out of an ensemble by its id and by nothing else. So the one that begins
 * again has a new one (`zk_ready` has the argument), and the ensemble another name in `/quorate`.
 *
 * @module
 */
import {
  type ChangeOf,
  type Changes,
  type Command,
  type HostNode,
  loadSnapshot,
  prepareNewCluster,
  putSnapshot,
  sh,
} from "quorate";
import { withConf, WORDS } from "../manual_advice.ts";
import { firstSettings, ownSettings, wordsByFlag } from "../settings/drift.ts";
import { boundSettings, isStatic, serverSpec } from "../options.ts";
import { superWord, writeUnit } from "../configure_steps.ts";
import type { Context } from "../context.ts";
import { startCommand } from "../shared_steps.ts";
import { idsIn } from "../static/server_list.ts";
import { keepingExpiring, placeSettings, settingWords } from "../settings/first_start.ts";
import { detailsOf } from "../details.ts";
import { loadCommand } from "./load.ts";

/** What `zk_ready` takes. */
const readyWords = (
  node: HostNode,
  token: string,
  context: Context,
  settings: Readonly<Record<string, string>>,
): Command => {
  const o = context.options;
  // A dynamic list has the port and its address, and ZooKeeper does not start with only the address in zoo.cfg.
  const bound = isStatic(o) || o.clientTls ? boundSettings(node, o) : {};
  return sh`${context.service} ${o.unit} ${o.dataDir} ${o.config} ${o.java} ${o.classPath} ${o.jvm} ${
    serverSpec(node, "participant", o)
  } ${token} ${highestKnown(context)} ${settingWords({ ...placeSettings(o), ...bound, ...settings })}`;
};

/**
 * A static ensemble grows only if its servers tell their list by `conf`. To allow that later would take a restart, for which
 * the only server cannot be spared.
 */
function settingsOn(node: HostNode, { options, seen }: Context): Readonly<Record<string, string>> {
  const o = keepingExpiring(options, seen);
  const words = isStatic(o)
    ? { [WORDS]: withConf([seen.nodes[node.name]?.settings?.[WORDS] ?? wordsByFlag(o) ?? "hash"]) }
    : {};
  return { ...words, ...ownSettings(o) };
}

/** The server that begins again lets the ensemble's super user in, as every other does. */
const superUser = (context: Context): Command =>
  context.options.auth === undefined
    ? superWord(context)
    : sh`zk_own=${context.options.auth} && ${superWord(context)}`;

/** Data that may be behind loses the sessions that would have expired since. */
const ageWord = ({ behind }: Changes["recover" | "restore"]): Command =>
  behind === undefined ? sh`` : sh`zk_age_ms=${Math.ceil(behind.ageMs)} && `;

/** The service's own steps of `recover` and `restore`. */
export const newEnsemble = (change: ChangeOf<"recover" | "restore">, context: Context) => ({
  whose: change.memberId ?? "none",
  unit: writeUnit(change.node, context),
  steps: change.case === "recover" ? fromDisk(change, context) : fromSnapshot(change, context),
  start: startCommand(context),
});

function fromDisk(change: Changes["recover"], context: Context) {
  const { node: n, token, loadedEnd } = change;
  const confirmed = loadedEnd === undefined ? sh`` : sh`zk_confirmed=${`${loadedEnd.index}`} && `;
  return [
    prepareNewCluster(
      n,
      sh`${ageWord(change)}${confirmed}${superUser(context)} && zk_ready_disk ${
        readyWords(n, token, context, settingsOn(n, context))
      }`,
      `replay a copy of the data of ${n.name}, and build a new ensemble from that copy in a separate directory`,
    ),
  ];
}

function fromSnapshot(change: Changes["restore"], context: Context) {
  const { node: n, token, snapshot } = change;
  const o = context.options;
  const file = `/var/lib/quorate/${context.service}/restore.tgz`;
  // A host that never was a member has no zoo.cfg yet; that of one that was stays as it is.
  const { noConfig: _none, unusable: _unusable, ...details } = detailsOf(context.seen.nodes[n.name]);
  const fresh = Object.values({ ...context.seen.nodes[n.name]?.settings, ...details }).every((v) =>
    v === undefined
  );
  const words = readyWords(
    n,
    token,
    context,
    fresh ? firstSettings(keepingExpiring(o, context.seen)) : settingsOn(n, context),
  );
  return [
    putSnapshot(n, snapshot, file),
    loadSnapshot(n, loadCommand(context.service, o, file)),
    prepareNewCluster(
      n,
      sh`${ageWord(change)}${superUser(context)} && zk_ready_snapshot ${file} ${words}`,
      `restore the snapshot into a new directory beside the data directory of ${n.name}`,
      snapshot,
    ),
  ];
}

/** The highest id that anything in sight bears or names; the data itself knows those that were given. */
function highestKnown({ seen }: Context): number {
  const borne = Object.values(seen.nodes).flatMap((change) => [
    ...[change.view?.identity, change.latch, change.data.identity, ...change.aside].flatMap((i) =>
      i === undefined || typeof i === "string" ? [] : [i.memberId]
    ),
    ...[detailsOf(change).running, detailsOf(change).written].flatMap((list) => idsIn(list ?? "")),
    detailsOf(change).listed ?? "",
  ]);
  return Math.max(
    0,
    ...[...borne, ...seen.members.map((m) => m.id)].filter((id) => /^\d+$/.test(id)).map(Number),
  );
}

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
  n: HostNode,
  token: string,
  c: Context,
  settings: Readonly<Record<string, string>>,
): Command => {
  const o = c.options;
  // A dynamic list has the port and its address, and ZooKeeper does not start with only the address in zoo.cfg.
  const bound = isStatic(o) || o.clientTls ? boundSettings(n, o) : {};
  return sh`${c.service} ${o.unit} ${o.dataDir} ${o.config} ${o.java} ${o.classPath} ${o.jvm} ${
    serverSpec(n, "participant", o)
  } ${token} ${highestKnown(c)} ${settingWords({ ...placeSettings(o), ...bound, ...settings })}`;
};

/**
 * A static ensemble grows only if its servers tell their list by `conf`. To allow that later would take a restart, for which
 * the only server cannot be spared.
 */
function settingsOn(n: HostNode, { options, seen }: Context): Readonly<Record<string, string>> {
  const o = keepingExpiring(options, seen);
  const words = isStatic(o)
    ? { [WORDS]: withConf([seen.nodes[n.name]?.settings?.[WORDS] ?? wordsByFlag(o) ?? "hash"]) }
    : {};
  return { ...words, ...ownSettings(o) };
}

/** The server that begins again lets the ensemble's super user in, as every other does. */
const superUser = (c: Context): Command =>
  c.options.auth === undefined ? superWord(c) : sh`zk_own=${c.options.auth} && ${superWord(c)}`;

/** Data that may be behind loses the sessions that would have expired since. */
const ageWord = ({ behind }: Changes["recover" | "restore"]): Command =>
  behind === undefined ? sh`` : sh`zk_age_ms=${Math.ceil(behind.ageMs)} && `;

/** The service's own steps of `recover` and `restore`. */
export const newEnsemble = (f: ChangeOf<"recover" | "restore">, c: Context) => ({
  whose: f.memberId ?? "none",
  unit: writeUnit(f.node, c),
  steps: f.case === "recover" ? fromDisk(f, c) : fromSnapshot(f, c),
  start: startCommand(c),
});

function fromDisk(f: Changes["recover"], c: Context) {
  const { node: n, token, loadedEnd } = f;
  const confirmed = loadedEnd === undefined ? sh`` : sh`zk_confirmed=${`${loadedEnd.index}`} && `;
  return [
    prepareNewCluster(
      n,
      sh`${ageWord(f)}${confirmed}${superUser(c)} && zk_ready_disk ${
        readyWords(n, token, c, settingsOn(n, c))
      }`,
      `replay a copy of the data of ${n.name}, and build a new ensemble from that copy in a separate directory`,
    ),
  ];
}

function fromSnapshot(f: Changes["restore"], c: Context) {
  const { node: n, token, snapshot } = f;
  const o = c.options;
  const file = `/var/lib/quorate/${c.service}/restore.tgz`;
  // A host that never was a member has no zoo.cfg yet; that of one that was stays as it is.
  const { noConfig: _none, unusable: _unusable, ...details } = detailsOf(c.seen.nodes[n.name]);
  const fresh = Object.values({ ...c.seen.nodes[n.name]?.settings, ...details }).every((v) =>
    v === undefined
  );
  const words = readyWords(n, token, c, fresh ? firstSettings(keepingExpiring(o, c.seen)) : settingsOn(n, c));
  return [
    putSnapshot(n, snapshot, file),
    loadSnapshot(n, loadCommand(c.service, o, file)),
    prepareNewCluster(
      n,
      sh`${ageWord(f)}${superUser(c)} && zk_ready_snapshot ${file} ${words}`,
      `restore the snapshot into a new directory beside the data directory of ${n.name}`,
      snapshot,
    ),
  ];
}

/** The highest id that anything in sight bears or names; the data itself knows those that were given. */
function highestKnown({ seen }: Context): number {
  const borne = Object.values(seen.nodes).flatMap((f) => [
    ...[f.view?.identity, f.latch, f.data.identity, ...f.aside].flatMap((i) =>
      i === undefined || typeof i === "string" ? [] : [i.memberId]
    ),
    ...[detailsOf(f).running, detailsOf(f).written].flatMap((list) => idsIn(list ?? "")),
    detailsOf(f).listed ?? "",
  ]);
  return Math.max(
    0,
    ...[...borne, ...seen.members.map((m) => m.id)].filter((id) => /^\d+$/.test(id)).map(Number),
  );
}

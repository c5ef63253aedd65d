/**
 * Steps that start a new ensemble from one disk or from a snapshot (S19).
 *
 * ZooKeeper has no cluster id, so only server ids keep the old and the new ensemble apart. The first server
 * therefore gets a new id (see `zk_ready`), and the ensemble a new name in `/quorate`.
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
  type Settings,
  sh,
} from "quorate";
import { LEADER_SERVES, turnsClientsAway } from "../check/dedicated_leader.ts";
import { valueForNewServer } from "../limiting_settings.ts";
import { withConf, WORDS } from "../manual_advice.ts";
import { firstSettings, ownSettings, wordsByFlag } from "../settings/drift.ts";
import { boundSettings, isStatic, serverSpec } from "../options.ts";
import { superWord, writeUnit } from "../configure_steps.ts";
import type { Context } from "../context.ts";
import { startCommand } from "../shared_steps.ts";
import { idsIn } from "../static/server_list.ts";
import { keepingExpiring, placeSettings, settingWords } from "../settings/first_start.ts";
import { detailsOf } from "../details.ts";
import { historyWord, loadCommand } from "./load.ts";

/** The arguments of `zk_ready`. */
const readyArguments = (
  node: HostNode,
  token: string,
  context: Context,
  settings: Readonly<Record<string, string>>,
): Command => {
  const options = context.options;
  // A dynamic list has the port and its address, and ZooKeeper does not start with only the address in zoo.cfg.
  const bound = isStatic(options) || options.clientTls ? boundSettings(node, options) : {};
  const { unit, dataDir, config, java, classPath, jvm } = options;
  const server = serverSpec(node, "participant", options);
  const highestId = highestKnown(context);
  // The new server leads alone, so it has to take the clients itself.
  const leaderServes = valueForNewServer(options, context.seen.nodes[node.name], LEADER_SERVES);
  const serving: Settings = turnsClientsAway(leaderServes) ? { [LEADER_SERVES]: "yes" } : {};
  const keys = settingWords({ ...placeSettings(options), ...bound, ...settings, ...serving });
  return sh`${context.service} ${unit} ${dataDir} ${config} ${java} ${classPath} ${jvm} ${server} ${token} ${highestId} ${keys}`;
};

/**
 * The settings of the recovered server. A static ensemble can grow only if its servers allow `conf`. Allowing
 * it later would need a restart of the only server.
 */
function settingsOn(node: HostNode, { options, seen }: Context): Readonly<Record<string, string>> {
  const withTtl = keepingExpiring(options, seen);
  if (!isStatic(withTtl)) return ownSettings(withTtl);
  const allowedCommands = seen.nodes[node.name]?.settings?.[WORDS] ?? wordsByFlag(withTtl) ?? "hash";
  return { [WORDS]: withConf([allowedCommands]), ...ownSettings(withTtl) };
}

/** The first server of the new ensemble accepts the same super user as the others. */
const superUser = (context: Context): Command =>
  context.options.auth === undefined
    ? superWord(context)
    : sh`zk_own=${context.options.auth} && ${superWord(context)}`;

/** Passes the age of the data, so that the recovery ends the sessions that would have expired since. */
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
  const { node, token, loadedEnd, diskDetails } = change;
  const words = readyArguments(node, token, context, settingsOn(node, context));
  const confirmed = loadedEnd === undefined ? sh`` : sh`zk_confirmed=${`${loadedEnd.index}`} && `;
  return [
    prepareNewCluster(
      node,
      sh`${historyWord(diskDetails?.[node.name])}${ageWord(change)}${confirmed}${
        superUser(context)
      } && zk_ready_disk ${words}`,
      `replay a copy of the data of ${node.name}, and build a new ensemble from that copy in a separate directory`,
    ),
  ];
}

function fromSnapshot(change: Changes["restore"], context: Context) {
  const { node, token, snapshot } = change;
  const options = context.options;
  const file = `/var/lib/quorate/${context.service}/restore.tgz`;
  // A host that never was a member has no zoo.cfg yet. A former member keeps its zoo.cfg.
  const { noConfig: _none, unusable: _unusable, ...details } = detailsOf(context.seen.nodes[node.name]);
  const known = Object.values({ ...context.seen.nodes[node.name]?.settings, ...details });
  const isNewHost = known.every((value) => value === undefined);
  const words = readyArguments(
    node,
    token,
    context,
    isNewHost ? firstSettings(keepingExpiring(options, context.seen)) : settingsOn(node, context),
  );
  return [
    putSnapshot(node, snapshot, file),
    loadSnapshot(node, loadCommand(context.service, options, snapshot.details, file)),
    prepareNewCluster(
      node,
      sh`${historyWord(snapshot.details)}${ageWord(change)}${
        superUser(context)
      } && zk_ready_snapshot ${file} ${words}`,
      `restore the snapshot into a new directory beside the data directory of ${node.name}`,
      snapshot,
    ),
  ];
}

/**
 * The highest id in any node's data, latch or list. The recovery also considers the highest id in the
 * recovered `/quorate`.
 */
function highestKnown({ seen }: Context): number {
  const onNodes = Object.values(seen.nodes).flatMap((facts) => {
    const identities = [facts.view?.identity, facts.latch, facts.data.identity, ...facts.aside];
    const ownIds = identities.flatMap((identity) => typeof identity === "object" ? identity.memberId : []);
    const { running = "", written = "", listed = "" } = detailsOf(facts);
    return [...ownIds, ...idsIn(running), ...idsIn(written), listed];
  });
  const ids = [...onNodes, ...seen.members.map((m) => m.id)];
  return Math.max(0, ...ids.filter((id) => /^\d+$/.test(id)).map(Number));
}

/**
 * How a node gets the settings of a join. If it has settings of its own, an operator or an installer wrote them, and their files stay
 * as they are: the name and the member list go into a file of Quorate, which the unit reads last.
 *
 * Such a node's own file may say `new` and list all members, with which a wiped member would vote under its former id. That file never
 * decides a start on an empty disk. The start guard is removed only after Quorate's file is on the disk, and Quorate's file is deleted
 * only after the guard is back (`systemd_first_start`). That happens before the member gets its vote.
 *
 * @module
 */
import {
  type Arg,
  type Command,
  configures,
  type HostNode,
  node as onNode,
  run,
  type Settings,
  sh,
  step,
  text,
} from "quorate";
import type { Context } from "../context.ts";
import { editCommand } from "./config_file/edit.ts";
import { joinEdits } from "./config_file/join.ts";
import { sealed } from "./desired_settings.ts";
import { isDefault, sameSetting } from "./drift.ts";
import { inEffect } from "./effective.ts";
import { initialSettings, sealCommand, settingWords } from "./first_start.ts";
import {
  hasOwnSettings,
  nameToJoin,
  peerUrlsToJoin,
  type SettingsContext,
  settingsToJoin,
  writableConfigFile,
} from "./member_settings.ts";
import { etcdSettings } from "./table.ts";
import { tableNameOf } from "./table_names.ts";
import { otherName } from "../versions/settings.ts";

const ADVERTISE_PEER = "ETCD_INITIAL_ADVERTISE_PEER_URLS";

/**
 * Whether a join leaves the node's own settings files unchanged. That is impossible for a container, which
 * does not get the variables of its unit.
 */
function keepsItsFiles(node: HostNode, cluster: SettingsContext): boolean {
  const facts = cluster.seen.nodes[node.name];
  return !cluster.options.container && facts?.unit.load !== "not-found" &&
    hasOwnSettings(node, facts?.settings ?? {}, cluster);
}

/** Returns the settings that a join must write. A value that the node only spells differently is kept. */
export function toWrite(node: HostNode, cluster: SettingsContext, settings: Settings): Settings {
  if (!keepsItsFiles(node, cluster)) return settings;
  const present = cluster.seen.nodes[node.name]?.settings ?? {};
  function mustWrite(key: string, wanted: string): boolean {
    const current = inEffect(present, key);
    // `etcd_amend` removes a variable that duplicates its flag, and knows the unit's other variables.
    if (current?.by === "flag") return true;
    if (current !== undefined) return !sameSetting(key, current.value, wanted);
    const isSetUnderOtherName = inEffect(present, otherName(key) ?? "")?.value === wanted;
    const isOnByDefault = wanted === "false" && etcdSettings.isSame(tableNameOf(key), "true", undefined);
    return (isOnByDefault || !isDefault(wanted)) && !isSetUnderOtherName;
  }
  return Object.fromEntries(Object.entries(settings).filter(([key, wanted]) => mustWrite(key, wanted)));
}

/**
 * Whether the node keeps its configured name. An installer that numbers its hosts gives a successor the name
 * of the leaving member, which is free after the replacement.
 */
function keepsItsName(node: HostNode, { seen, desired }: Context): boolean {
  const name = inEffect(seen.nodes[node.name]?.settings ?? {}, "ETCD_NAME")?.value;
  const holders = seen.members.filter((member) => member.name === name);
  return holders.length > 0 &&
    holders.every((member) => desired.every((staying) => staying.name !== member.node));
}

/** Writes the settings with which a node joins `cluster`. `program` is the version that will start. */
export function joinCommand(
  node: HostNode,
  context: Context,
  cluster: Extract<Arg, { readonly late: string }>,
  program: string | undefined,
): Command {
  const firstStart = firstStartCommand(node, context, cluster, program);
  const file = writableConfigFile(node, context);
  const edits = joinEdits(node, context, program);
  if (file === undefined || Object.keys(edits).length === 0) return firstStart;
  return sh`${editCommand(file, edits)} && ${firstStart}`;
}

/** Writes the variables of a join, and gives the first start its list of members. */
function firstStartCommand(
  node: HostNode,
  context: Context,
  cluster: Extract<Arg, { readonly late: string }>,
  program: string | undefined,
): Command {
  const { unit, envFile, dataDir, walDir } = context.options;
  if (!keepsItsFiles(node, context)) {
    const settings = initialSettings(node, context, "existing", cluster, program);
    return sh`etcd_set_keys ${unit} ${envFile} ${settings}`;
  }
  const name = { ETCD_NAME: nameToJoin(node, context) };
  const peer = { [ADVERTISE_PEER]: peerUrlsToJoin(node, context).join(",") };
  const lasting = toWrite(node, context, {
    ...keepsItsName(node, context) ? {} : name,
    ETCD_DATA_DIR: dataDir,
    ...walDir !== undefined && { ETCD_WAL_DIR: walDir },
    ...settingsToJoin(node, context, program),
  });
  const first = [...settingWords({ ...name, ...peer }), text`ETCD_INITIAL_CLUSTER=${cluster}`];
  const amend = sh`etcd_amend ${unit} ${envFile} ${settingWords(lasting)}`;
  return sh`${amend} && etcd_first_start ${unit} ${envFile} ${first} ETCD_INITIAL_CLUSTER_STATE=existing`;
}

/**
 * Seals a learner after its first start, so that it cannot start on an empty disk again. Only that first
 * start needs the list of all members.
 */
export function sealStep(node: HostNode, context: Context) {
  const isKept = keepsItsFiles(node, context);
  const { unit, envFile, dataDir } = context.options;
  const keys = settingWords({ ETCD_DATA_DIR: dataDir, ...sealed(context.options, node) });
  const guard = sh`quorate_guard ${dataDir} && etcd_seal_if_unguarded ${unit} ${envFile} ${keys}`;
  return step(`seal:${node.name}`, run(isKept ? guard : sealCommand(node, context)), {
    title: isKept
      ? `install the start guard on ${node.name}`
      : `set initial-cluster-state=existing on ${node.name}`,
    on: onNode(node),
    effect: configures(node, "unchanged"),
    idempotent: true,
  });
}

/**
 * Steps that correct the settings of an existing member.
 *
 * @module
 */
import {
  type Change,
  type Changes,
  type Command,
  configures,
  given,
  type HostNode,
  node,
  not,
  restartStep,
  run,
  running,
  type Settings,
  sh,
  type Step,
  step,
  text,
} from "quorate";
import { writeUnit } from "../shared_steps.ts";
import { type Context, layout } from "../context.ts";
import { detailsOf } from "../details.ts";
import { endpoints, etcdctl } from "../etcdctl.ts";
import { FORMER, removeLeftovers } from "../upgrade/leftovers.ts";
import { rollBackFrom } from "../upgrade/rollback.ts";
import { otherName } from "../versions/settings.ts";
import { updateOwnAddress } from "./address_change.ts";
import { MODE, withMode } from "./config_file/defaults.ts";
import { editableConfigFile, editCommand } from "./config_file/edit.ts";
import { joinEdits } from "./config_file/join.ts";
import { configValues } from "./config_file/read.ts";
import { lostSettings, type SettingsContext, settingsToJoin } from "./member_settings.ts";
import { settingWords } from "./first_start.ts";
import { unshadow } from "./flag_beside_variable.ts";
import { clearForceNewCluster } from "./force_new_cluster.ts";
import { toWrite } from "./own_files.ts";
import { configFileOf, IN_UNIT, overriding, UNREAD } from "./sources.ts";

const RESTART_TIMEOUT_MS = 90_000;

/** Records a new peer URL, writes the settings that have drifted, and restarts the member. */
export function reconfigure(host: HostNode, context: Context, change: Changes["repairConfig"]) {
  // `FORMER` is no setting of etcd: in the drift it stands for the leftovers of an upgrade.
  const { [FORMER]: _, ...settings } = change.settings;
  const ctl = etcdctl(context.options, endpoints(context));
  return [
    ...given(change.peerUrl, (url) => [
      step(`update:${host.name}`, run(sh`${ctl} member update ${change.member.id} --peer-urls=${url}`), {
        title: `record ${url} as the peer URL of ${host.name}`,
        on: node(host),
        effect: { does: "updatesPeerUrl", member: change.member.id, peerUrl: url },
        idempotent: true,
      }),
    ]),
    { ...writeSettings(host, context, settings), ...undoSettings(host, context, change) },
    {
      ...restartStep(host, layout(context)),
      title: `restart etcd on ${host.name}`,
      timeoutMs: RESTART_TIMEOUT_MS,
      ...rollBackFrom(host, context, change.member.version),
    },
  ];
}

/**
 * Restores the former values of `options.env` if a healthy member does not start with the new values. Quorate
 * manages only the variables that the config lists, so a wrong variable would otherwise stay on the node
 * after the operator has deleted it from the config.
 */
function undoSettings(
  node: HostNode,
  { options, seen }: Context,
  change: Changes["repairConfig"],
): Pick<Step, "undo"> {
  const present = seen.nodes[node.name]?.settings ?? {};
  const keys = Object.keys(change.settings).filter((key) =>
    key in options.env || (otherName(key) ?? "") in options.env || key === MODE
  );
  // An upgrade has a rollback of its own.
  const isUpgrading = detailsOf(seen.nodes[node.name]).former !== undefined;
  if (keys.length === 0 || change.member.health !== "healthy" || isUpgrading) return {};
  // etcd ignores an empty variable.
  const formerValue = (key: string): string =>
    present[key] ?? present[otherName(key) ?? ""] ?? present[IN_UNIT + key] ?? "";
  const former = settingWords(Object.fromEntries(keys.map((key) => [key, formerValue(key)])));
  const file = editableConfigFile(present, options);
  const bothNames = keys.flatMap((key) => [key, otherName(key) ?? key]);
  const inFile = configValues(present);
  return {
    undo: {
      command: file === undefined
        ? sh`etcd_set_keys ${options.unit} ${options.envFile} ${former}`
        : editCommand(file, Object.fromEntries(bothNames.map((key) => [key, inFile[key] ?? ""]))),
      if: not(running(node)),
      effect: configures(node, "unchanged"),
    },
  };
}

/** Corrects drift that needs no restart: the leftovers of an upgrade, and settings that only matter at a start. */
export function setForNextStart({ node, settings: drift }: Changes["repairConfig"], context: Context) {
  const { [FORMER]: leftover, ...settings } = drift;
  return [
    ...removeLeftovers(node, context, leftover),
    ...given(
      Object.keys(settings).length > 0,
      () => [writeSettings(node, context, settings, " before its next start")],
    ),
  ];
}

function writeCommand(host: HostNode, { options, seen }: Context, settings: Settings): Command {
  const file = editableConfigFile(seen.nodes[host.name]?.settings, options);
  if (file !== undefined) {
    return sh`etcd_record_start ${options.unit} ${options.dataDir} ${file} && ${editCommand(file, settings)}`;
  }
  // An interrupted upgrade may have renamed a variable, and 3.6 does not start with both names.
  const names = Object.keys(settings).flatMap((key) => {
    const other = otherName(key);
    return other === undefined ? [] : [text`${other}=${key}`];
  });
  const rename = names.length === 0 ? sh`` : sh`etcd_rename ${options.envFile} ${names} && `;
  return sh`${rename}etcd_set_keys ${options.unit} ${options.envFile} ${settingWords(settings)}`;
}

function writeSettings(host: HostNode, context: Context, settings: Settings, when = "") {
  // The config names only the environment file, so an operator would look for the change there.
  const file = editableConfigFile(context.seen.nodes[host.name]?.settings, context.options);
  const place = file === undefined ? `on ${host.name}` : `in ${file} on ${host.name}`;
  return step(`configure:${host.name}`, run(writeCommand(host, context, settings)), {
    title: `set ${Object.keys(settings).join(", ") || "nothing"} ${place}${when}`,
    on: node(host),
    effect: configures(host, "unchanged"),
    idempotent: true,
  });
}

/** The settings that a change writes on a node, without those of a join's first start. */
export function etcdWrites(change: Change, node: HostNode, cluster: SettingsContext): Settings {
  const { settings: present = {}, installed } = cluster.seen.nodes[node.name] ?? {};
  if (change.case === "repairConfig") {
    const { [FORMER]: _, ...settings } = change.settings;
    return settings;
  }
  if (configFileOf(present) !== undefined) {
    return change.case === "repairCrashed"
      ? withMode(lostSettings(node, cluster), present)
      : joinEdits(node, cluster, installed);
  }
  const desired = change.case === "repairCrashed"
    ? lostSettings(node, cluster)
    : toWrite(node, cluster, settingsToJoin(node, cluster, installed));
  const hasEffect = (key: string, value: string): boolean => {
    const envFileDecides = present[UNREAD] === undefined && overriding(present, key) === undefined;
    const isSetByUnit = present[IN_UNIT + key] === value;
    return envFileDecides && !isSetByUnit;
  };
  return Object.fromEntries(Object.entries(desired).filter(([key, value]) => hasEffect(key, value)));
}

/** Corrects the settings with which a stopped member would not start, or would leave its cluster. */
export function repairSettings({ node: host }: Changes["repairCrashed"], context: Context) {
  const { seen, options } = context;
  const facts = seen.nodes[host.name];
  // A host that was reinstalled may have kept the data and lost the settings.
  const lost = withMode(lostSettings(host, context), facts?.settings);
  const file = editableConfigFile(facts?.settings, options);
  const restore = file === undefined
    ? sh`etcd_set_keys ${options.unit} ${options.envFile} ${settingWords(lost)}`
    : editCommand(file, lost);
  return [
    // The file may have a variable for a setting that is also a flag.
    ...unshadow(host, facts?.settings, options),
    ...clearForceNewCluster(host, seen, options),
    ...given(Object.keys(lost).length > 0, () => [
      ...writeUnit(host, context),
      step(`configure:${host.name}`, run(restore), {
        title: `restore the lost settings of ${host.name}`,
        on: node(host),
        effect: configures(host, "formed"),
        idempotent: true,
      }),
    ]),
    ...updateOwnAddress(host, seen, options),
  ];
}

/**
 * The steps that configure an existing member. A host that has lost its files gets all of them again: its settings, its id and
 * the live list of servers.
 *
 * @module
 */
import {
  type Change,
  type Command,
  configures,
  type HostNode,
  type Late,
  mayBeSecret,
  node,
  not,
  run,
  running,
  type Settings,
  sh,
  type Step,
  step,
} from "quorate";
import { configureRecorded, keysToJoin, stage, writeUnit } from "../configure_steps.ts";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { PLAIN } from "../options.ts";
import { NO_NEW_FOLDERS, ownSettings } from "./drift.ts";
import { keysOf, settingWords } from "./first_start.ts";
import type { JoinContext } from "./joiner.ts";
import { usesTls } from "./quorum_tls.ts";

const STORES = ["ssl.quorum.keyStore.location", "ssl.quorum.trustStore.location"] as const;

const hasNoConfig = (node: HostNode, { seen }: Context): boolean =>
  detailsOf(seen.nodes[node.name]).noConfig === true;

/** A reinstalled host has no latch, and the zoo.cfg of its package lists no servers. With that file, the server would run standalone. */
function hasPackageConfig(node: HostNode, { seen }: Pick<Context, "seen">): boolean {
  const facts = seen.nodes[node.name];
  const listsNoServer = facts?.settings !== undefined && detailsOf(facts).listed === undefined;
  return seen.state === "held" && facts?.latch === "none" && listsNoServer;
}

/**
 * Restores the former values if the server does not start with these settings. Quorate manages only the keys
 * that the config lists, so a wrong key would otherwise stay in zoo.cfg after the operator has deleted it
 * from the config.
 */
export function takeBack(node: HostNode, context: Context, settings: Settings): Pick<Step, "undo"> {
  const { latch, settings: present } = context.seen.nodes[node.name] ?? {};
  // Without a latch, zoo.cfg may be that of a package, and lack the settings that protect the ensemble.
  if (typeof latch !== "object" || present === undefined || hasNoConfig(node, context)) return {};
  // Quorate's own settings are not rolled back, because some of them keep a server without data from voting.
  const own = { ...ownSettings({ ...context.options, settings: {} }), ...NO_NEW_FOLDERS };
  const former = Object.entries(settings).flatMap(([key, value]) => {
    const old = present[key];
    if (!(key in context.options.settings) || key in own || old === value) return [];
    if (old === undefined) return [key];
    // The journal records the command, so it must not hold a password.
    return PLAIN.test(old) && !mayBeSecret(key, old) ? [`${key}=${old}`] : [];
  });
  return former.length === 0 ? {} : {
    undo: {
      command: sh`zk_take_back ${context.options.config} ${former}`,
      if: not(running(node)),
      effect: configures(node, "unchanged"),
    },
  };
}

/** Configures a member again that has lost its data or its files. */
export const configureAgain = (host: HostNode, context: Context) =>
  step(`configure:${host.name}`, run(configureRecorded(host, context)), {
    title: `configure ${host.name} with its old id and the live list of servers`,
    on: node(host),
    effect: configures(host, "unchanged"),
    unless: running(host),
    ...takeBack(host, context, context.options.settings),
  });

/**
 * Gives a host that has lost its system disk the same files as a new host. Its data shows which member it is.
 */
export const restoreLostFiles = (node: HostNode, context: Context) =>
  hasNoConfig(node, context) || hasPackageConfig(node, context)
    ? [...stage(node, context), configureAgain(node, context)]
    : writeUnit(node, context);

/** Writes settings into zoo.cfg. A lost file is written whole, because no server would start with these keys alone. */
export function setKeys(node: HostNode, context: Context, settings: Settings, list?: Late): Command {
  const options = context.options;
  const stores = STORES.flatMap((key) => options.settings[key] ?? []);
  const checkTls = usesTls(settings) ? sh`zk_can_tls ${options.unit} ${stores} && ` : sh``;
  const set = sh`${checkTls}zk_set ${context.service} ${options.config}`;
  return hasNoConfig(node, context)
    ? sh`${set} && ${configureRecorded(node, context, list)}`
    : sh`${set} ${settingWords(settings)}`;
}

/** The keys of zoo.cfg that a change writes on a node. */
export function zookeeperWrites(
  change: Change,
  node: HostNode,
  context: JoinContext,
): Settings {
  const facts = context.seen.nodes[node.name];
  if (change.case === "repairConfig") return change.latchOnly ? {} : keysOf(change.settings);
  if (change.case === "repairCrashed" && !detailsOf(facts).noConfig && !hasPackageConfig(node, context)) {
    return {};
  }
  const { own, defaults } = keysToJoin(node, context);
  return {
    ...Object.fromEntries(Object.entries(defaults).filter(([key]) => facts?.settings?.[key] === undefined)),
    ...own,
  };
}

export const writeSettings = (host: HostNode, context: Context, settings: Settings) =>
  step(`configure:${host.name}`, run(setKeys(host, context, settings)), {
    title: `set ${Object.keys(keysOf(settings)).join(", ") || "nothing"} on ${host.name}`,
    on: node(host),
    effect: configures(host, "unchanged"),
    idempotent: true,
    ...takeBack(host, context, settings),
  });

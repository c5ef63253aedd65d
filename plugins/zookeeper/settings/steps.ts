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
import { usesTls } from "./quorum_tls.ts";

const STORES = ["ssl.quorum.keyStore.location", "ssl.quorum.trustStore.location"] as const;

const hasNoConfig = (n: HostNode, { seen }: Context): boolean =>
  detailsOf(seen.nodes[n.name]).noConfig === true;

/**
 * Puts the former values back if the server does not start with these settings. Quorate manages only the keys that the config
 * lists, so a wrong one would otherwise stay in zoo.cfg after the operator has deleted it.
 */
export function takeBack(n: HostNode, c: Context, settings: Settings): Pick<Step, "undo"> {
  const { latch, settings: there } = c.seen.nodes[n.name] ?? {};
  // Without a latch, zoo.cfg may be that of a package, and lack the settings that protect the ensemble.
  if (typeof latch !== "object" || there === undefined || hasNoConfig(n, c)) return {};
  // Some of these keep a server without data from voting.
  const own = { ...ownSettings({ ...c.options, settings: {} }), ...NO_NEW_FOLDERS };
  const former = Object.entries(settings).flatMap(([key, value]) => {
    const old = there[key];
    if (!(key in c.options.settings) || key in own || old === value) return [];
    // The journal records the command, so it must not hold a password.
    return old === undefined ? [key] : PLAIN.test(old) && !mayBeSecret(key, old) ? [`${key}=${old}`] : [];
  });
  return former.length === 0 ? {} : {
    undo: {
      command: sh`zk_take_back ${c.options.config} ${former}`,
      if: not(running(n)),
      effect: configures(n, "unchanged"),
    },
  };
}

/** For a member that has lost its data or its files. */
export const configureAgain = (n: HostNode, c: Context) =>
  step(`configure:${n.name}`, run(configureRecorded(n, c)), {
    title: `configure ${n.name} with its old id and the live list of servers`,
    on: node(n),
    effect: configures(n, "unchanged"),
    unless: running(n),
    ...takeBack(n, c, c.options.settings),
  });

/** A host that has lost its system disk gets the files of a new one. Its data shows which member it is. */
export const restoreLostFiles = (n: HostNode, c: Context) =>
  hasNoConfig(n, c) ? [...stage(n, c), configureAgain(n, c)] : writeUnit(n, c);

/** Writes settings into zoo.cfg. A lost file is written whole, because no server would start with these keys alone. */
export function setKeys(n: HostNode, c: Context, settings: Settings, list?: Late): Command {
  const o = c.options;
  const stores = STORES.flatMap((key) => o.settings[key] ?? []);
  const set = sh`${
    usesTls(settings) ? sh`zk_can_tls ${o.unit} ${stores} && ` : sh``
  }zk_set ${c.service} ${o.config}`;
  return hasNoConfig(n, c)
    ? sh`${set} && ${configureRecorded(n, c, list)}`
    : sh`${set} ${settingWords(settings)}`;
}

/** The keys of zoo.cfg that a change writes on a node. */
export function zookeeperWrites(
  change: Change,
  n: HostNode,
  c: Pick<Context, "seen" | "nodes" | "options">,
): Settings {
  const facts = c.seen.nodes[n.name];
  if (change.case === "repairConfig") return change.latchOnly ? {} : keysOf(change.settings);
  if (change.case === "repairCrashed" && !detailsOf(facts).noConfig) return {};
  const { own, defaults } = keysToJoin(n, c);
  return {
    ...Object.fromEntries(Object.entries(defaults).filter(([key]) => facts?.settings?.[key] === undefined)),
    ...own,
  };
}

export const writeSettings = (n: HostNode, c: Context, settings: Settings) =>
  step(`configure:${n.name}`, run(setKeys(n, c, settings)), {
    title: `set ${Object.keys(keysOf(settings)).join(", ") || "nothing"} on ${n.name}`,
    on: node(n),
    effect: configures(n, "unchanged"),
    idempotent: true,
    ...takeBack(n, c, settings),
  });

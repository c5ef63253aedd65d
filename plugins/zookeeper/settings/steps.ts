/**
 * The steps that configure an existing member. A host that has lost its files gets all of them again: its settings, its id and
 * the live list of servers.
 *
 * @module
 */
import { type Command, configures, type HostNode, type Late, node, run, running, sh, step } from "quorate";
import { configureRecorded, stage, writeUnit } from "../configure_steps.ts";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { keysOf, settingWords } from "./first_start.ts";
import { usesTls } from "./quorum_tls.ts";

type Settings = Readonly<Record<string, string>>;

const STORES = ["ssl.quorum.keyStore.location", "ssl.quorum.trustStore.location"] as const;

const hasNoConfig = (n: HostNode, { seen }: Context): boolean =>
  detailsOf(seen.nodes[n.name]).noConfig === true;

/** For a member that has lost its data or its files. */
export const configureAgain = (n: HostNode, c: Context) =>
  step(`configure:${n.name}`, run(configureRecorded(n, c)), {
    title: `configure ${n.name} with its old id and the live list of servers`,
    on: node(n),
    effect: configures(n, "unchanged"),
    unless: running(n),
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

export const writeSettings = (n: HostNode, c: Context, settings: Settings) =>
  step(`configure:${n.name}`, run(setKeys(n, c, settings)), {
    title: `set ${Object.keys(keysOf(settings)).join(", ") || "nothing"} on ${n.name}`,
    on: node(n),
    effect: configures(n, "unchanged"),
    idempotent: true,
  });

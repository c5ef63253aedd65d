/**
 * Configures an existing member before its start: its settings, its id and the live list of servers. A host that has lost
 * these files gets all of them again.
 *
 * @module
 */
import { type Command, configures, type HostNode, type Late, node, run, running, sh, step } from "quorate";
import { configureRecorded, type Scene, stage, tlsWord, unit } from "../shared_steps.ts";
import { settingWords } from "./first_start.ts";
import { detailsOf } from "../details.ts";

/** For a member that has lost its data or its files. */
export const configureAgain = (n: HostNode, s: Scene) =>
  step(`configure:${n.name}`, run(configureRecorded(n, s)), {
    title: `configure ${n.name} with its old id and the live list of servers`,
    on: node(n),
    effect: configures(n, "unchanged"),
    unless: running(n),
  });

/** A host that has lost its files, as with its system disk, gets what a new one gets. The data tells whose it is. */
export const tellAgain = (n: HostNode, s: Scene) =>
  hasNoConfig(n, s) ? [...stage([n], s), configureAgain(n, s)] : unit(n, s);
const hasNoConfig = (n: HostNode, { seen }: Scene): boolean =>
  detailsOf(seen.nodes[n.name]).noConfig === true;

/** Has zoo.cfg say this, before a restart. One that is lost is written whole: with these keys alone no server would start. */
export const setKeys = (
  n: HostNode,
  s: Scene,
  settings: Readonly<Record<string, string>>,
  list?: Late,
): Command => {
  const { service, options: o } = s;
  const set = sh`zk_set ${service} ${o.config}`;
  return hasNoConfig(n, s)
    ? sh`${tlsWord(settings, o)}${set} && ${configureRecorded(n, s, list)}`
    : sh`${tlsWord(settings, o)}${set} ${settingWords(settings)}`;
};

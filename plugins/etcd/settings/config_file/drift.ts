/**
 * Finds the keys of `options.env` that differ in a member's config file.
 *
 * An operator may have edited the file since `init` copied its values into the config. So a key is applied only if it is ordered
 * (docs/design/settings.md), and the core reports the others. The member's URLs and its TLS files are not compared.
 *
 * @module
 */
import {
  type Drift,
  type HostNode,
  isOrdered,
  type NodeFacts,
  type Observation,
  parseVersion,
  type Settings,
} from "quorate";
import type { EtcdOptions } from "../../options.ts";
import { namedForVersion } from "../../versions/settings.ts";
import { ownSettings } from "../desired_settings.ts";
import { FEATURE_GATES } from "../rows/row.ts";
import { CONFIG_READ } from "../sources.ts";
import { etcdSettings } from "../table.ts";
import { settingsOfVariable } from "../table_names.ts";
import { editableConfigFile, missingInFile } from "./edit.ts";
import { configValues } from "./read.ts";

/** Those of the `wanted` settings that the config orders on this node. */
export function orderedOf(wanted: Settings, node: HostNode, seen: Observation): Settings {
  const running = seen.nodes[node.name]?.running;
  function isDue(key: string, text: string): boolean {
    const settings = settingsOfVariable(key, text);
    const differs = settings.some(([name, value]) =>
      !etcdSettings.isSame(name, value, running?.[name]?.value)
    );
    // An operator may have added further gates to the file. They are no reason for a restart.
    if (key === FEATURE_GATES && !differs) return false;
    return settings.every(([name]) => isOrdered(seen, node.name, name));
  }
  return Object.fromEntries(Object.entries(wanted).filter(([key, text]) => isDue(key, text)));
}

export function configFileDrift(
  options: EtcdOptions,
  facts: NodeFacts,
  node: HostNode,
  seen: Observation,
): Drift {
  const present = facts.settings ?? {};
  const found = configValues(present);
  const isManaged = options.configureMembers && present[CONFIG_READ] !== undefined &&
    editableConfigFile(present, options) !== undefined;
  if (!isManaged) return { settings: {}, found };
  const version = facts.view?.version ?? facts.installed;
  const env = namedForVersion(options.env, parseVersion(version), found);
  const wanted = Object.entries(ownSettings({ ...options, env }, node)).filter(([key]) => key in env);
  return {
    settings: missingInFile(orderedOf(Object.fromEntries(wanted), node, seen), facts, version),
    found,
  };
}

/**
 * Finds the settings to correct on a member, in its environment file or in its config file.
 *
 * @module
 */
import { type Drift, type HostNode, isOrdered, type Member, type NodeFacts } from "quorate";
import { configFileDrift } from "./config_file/drift.ts";
import { etcdDrift } from "./drift.ts";
import { lostSettings, type SettingsContext } from "./member_settings.ts";
import { configFileOf } from "./sources.ts";
import { etcdSettings } from "./table.ts";
import { orderedBy } from "./table_names.ts";

export function memberDrift(
  facts: NodeFacts,
  node: HostNode,
  member: Member,
  cluster: SettingsContext,
): Drift {
  const { options, seen } = cluster;
  // A member whose config file was deleted keeps running. It gets the file back when it has stopped.
  if (configFileOf(facts.settings ?? {}) !== undefined) return configFileDrift(options, facts, node, seen);
  const lost = lostSettings(node, cluster);
  if (Object.keys(lost).length > 0) return { settings: lost };
  const { running } = facts;
  const isDue = (key: string, wanted: string): boolean =>
    running !== undefined &&
    Object.entries(orderedBy({ [key]: wanted })).some(([name, value]) =>
      isOrdered(seen, node.name, name) && !etcdSettings.isSame(name, value, running[name]?.value)
    );
  return etcdDrift(options, facts, node, member, isDue);
}

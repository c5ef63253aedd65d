/**
 * Finds the settings to correct on a member, in its environment file or in its config file.
 *
 * @module
 */
import type { Drift, HostNode, Member, NodeFacts } from "quorate";
import { configFileDrift } from "./config_file/drift.ts";
import { etcdDrift } from "./drift.ts";
import { lostSettings, type SettingsContext } from "./member_settings.ts";
import { configFileOf } from "./sources.ts";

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
  return Object.keys(lost).length > 0 ? { settings: lost } : etcdDrift(options, facts, node, member);
}

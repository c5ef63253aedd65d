/**
 * What a join writes into the config file of its node.
 *
 * The file never gets the list of the other members: with that list, a wiped member would start under its former id. Only the
 * first start gets the list, through the wrapper (join_wrapper.ts).
 *
 * @module
 */
import type { HostNode, Settings } from "quorate";
import { withNewAddress } from "../address_change.ts";
import { sameSetting } from "../drift.ts";
import {
  completeSettings,
  hasOwnSettings,
  type SettingsContext,
  settingsToJoin,
  writableConfigFile,
} from "../member_settings.ts";
import { appliedValues, withMode } from "./defaults.ts";
import { missingInFile } from "./edit.ts";

/** Empty if the node has no config file that Quorate may write. `program` is the version that will start. */
export function joinEdits(node: HostNode, cluster: SettingsContext, program: string | undefined): Settings {
  if (writableConfigFile(node, cluster) === undefined) return {};
  const facts = cluster.seen.nodes[node.name];
  const nodeSettings = facts?.settings ?? {};
  const editsFor = (wanted: Settings): Settings =>
    withMode(missingInFile(wanted, facts, program), nodeSettings);
  if (!hasOwnSettings(node, nodeSettings, cluster)) {
    // The file may be a copy of another host's, with further listeners on that host's address.
    const moved = withNewAddress(nodeSettings, node, cluster.options);
    return editsFor({ ...moved, ...completeSettings(node, cluster, program) });
  }
  // The node's own file keeps its identity, and its spelling of a value.
  const present = appliedValues(nodeSettings, program);
  const wanted = Object.entries(settingsToJoin(node, cluster, program)).filter(([key, value]) =>
    present[key] === undefined || !sameSetting(key, present[key], value)
  );
  const { dataDir, walDir } = cluster.options;
  const directories = {
    ...present.ETCD_DATA_DIR === undefined && { ETCD_DATA_DIR: dataDir },
    ...present.ETCD_WAL_DIR === undefined && walDir !== undefined && { ETCD_WAL_DIR: walDir },
  };
  return editsFor({ ...directories, ...Object.fromEntries(wanted) });
}

/**
 * The settings and lists that a server will run with after a change of a plan. The rounds of the move to TLS follow from them.
 *
 * @module
 */
import type { Forecast, PlannedStart, Settings } from "quorate";
import { detailsOf, type ZooKeeperDetails } from "../details.ts";
import { allowsConf, WORDS } from "../manual_advice.ts";
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import { listText, SERVERS } from "../static/server_list.ts";
import { ownSettings } from "./drift.ts";
import { keysOf } from "./first_start.ts";
import { toJoin } from "./quorum_tls.ts";

export function zookeeperForecast(options: ZooKeeperOptions, start: PlannedStart): Forecast {
  return { settings: settingsAfter(options, start), details: detailsAfter(options, start) };
}

function settingsAfter(options: ZooKeeperOptions, { node, facts, change, before }: PlannedStart): Settings {
  const isChangedNode = "node" in change && change.node?.name === node.name;
  const joins = isChangedNode && ["add", "replace", "repairWiped"].includes(change.case);
  const isConfiguredAsNew = detailsOf(facts).noConfig || change.case === "bootstrap" || joins;
  const settings = { ...facts.settings };
  if (isConfiguredAsNew) Object.assign(settings, ownSettings(toJoin(options, node.name, before)));
  // A change that writes the list of servers writes no other settings.
  const getsSettings = isChangedNode && change.case === "repairConfig" && !(SERVERS in change.settings);
  if (getsSettings) Object.assign(settings, keysOf(change.settings));
  return settings;
}

function detailsAfter(
  options: ZooKeeperOptions,
  { node, facts, change, before, after }: PlannedStart,
): ZooKeeperDetails {
  // After its start, the server has a zoo.cfg and runs with it.
  const { restartDue: _restartDue, noConfig: _noConfig, takesNoClients, ...details } = detailsOf(facts);
  if (!isStatic(options)) return details;

  const list = listText(after.members);
  const getsConf = change.case === "repairConfig" && allowsConf(change.settings[WORDS]);
  if (getsConf) return { ...details, rejectsConf: undefined, written: list, running: list };
  const rejoins = change.case === "repairWiped" && change.node.name === node.name;
  const getsRecordedList = rejoins || (change.case === "repairConfig" && details.servers === list);
  if (getsRecordedList) return { ...details, written: list, running: list };
  // As the leader, it did not report its list.
  if (takesNoClients) return { ...details, running: details.written };
  const keepsFile = ["repairCrashed", "upgrade", "downgrade"].includes(change.case);
  if (!keepsFile || details.written === undefined) return details;

  // The server starts with the list in its zoo.cfg. Only the other servers have reported what `/quorate` records.
  const restarted = { ...details, running: details.written };
  const isListRecorded = Object.values(before.nodes).some((other) => detailsOf(other).servers === list);
  return isListRecorded ? { ...restarted, servers: list } : restarted;
}

/**
 * The settings and lists that a server will run with after a change of a plan. The rounds of the move to TLS follow from them.
 *
 * @module
 */
import type { Forecast, PlannedStart } from "quorate";
import { detailsOf } from "../details.ts";
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import { listText, SERVERS } from "../static/server_list.ts";
import { ownSettings } from "./drift.ts";
import { keysOf } from "./first_start.ts";
import { toJoin } from "./quorum_tls.ts";

export function zookeeperForecast(
  options: ZooKeeperOptions,
  { node, facts, change, before, after }: PlannedStart,
): Forecast {
  const { restartDue: _, noConfig, ...details } = detailsOf(facts);
  const isSubject = "node" in change && change.node?.name === node.name;
  const isNew = noConfig || change.case === "bootstrap" ||
    (isSubject && ["add", "replace", "repairWiped"].includes(change.case));
  const settings = {
    ...facts.settings,
    ...isNew && ownSettings(toJoin(options, node.name, before)),
    // A change of the list is made alone.
    ...isSubject && change.case === "repairConfig" && !(SERVERS in change.settings) &&
      keysOf(change.settings),
  };
  const list = listText(after.members);
  const getsList = isStatic(options) && change.case === "repairConfig" && details.servers === list;
  const keepsList = isStatic(options) && change.case === "repairCrashed" && details.written !== undefined;
  // A stopped server has not read `/quorate`.
  const servers = Object.values(before.nodes).map((f) => detailsOf(f).servers).find((text) => text === list);
  return {
    settings,
    details: {
      ...details,
      ...keepsList && { running: details.written, ...servers !== undefined && { servers } },
      ...getsList && { written: list, running: list },
    },
  };
}

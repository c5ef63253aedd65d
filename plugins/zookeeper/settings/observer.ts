/**
 * The settings that a new server needs while it is an observer. They override the config's.
 *
 * With `syncEnabled=false`, an observer keeps its transactions only in memory (`ObserverZooKeeperServer.commitRequest`). A promotion
 * keeps that memory, so the new voter's log would have a gap. After its next start it would serve, and lead, without those writes.
 *
 * The property `observer.syncEnabled` overrides that key (`QuorumPeer.getSyncEnabled`), and zoo.cfg overrides every flag of Java.
 * So one line in zoo.cfg is enough, whatever the unit has, and `syncEnabled` stays as configured.
 *
 * A static server changes its role only by a restart, which discards that memory.
 *
 * @module
 */
import { type HostNode, memberOn, type NodeFacts, type Observation, type Settings, voters } from "quorate";
import { isTrue } from "../check/member_list.ts";
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import { valueOn } from "./given.ts";

export const OBSERVER_LOG: Settings = { "observer.syncEnabled": "true" };

/** ZooKeeper's defaults. With longer pauses, a promoted server would sleep while it already counts as a voter. */
const PAUSES: Settings = { "observer.election.DelayMs": "200", "observer.reconnectDelayMs": "0" };

const MASTER_PORT = "observerMasterPort";

/** Whether a join decides this key. Voters ignore it, so it is no reason for a restart. */
export const isDecidedByJoin = (key: string, options: ZooKeeperOptions): boolean =>
  !isStatic(options) && (key in OBSERVER_LOG || key in PAUSES);

/** The settings for this node's time as an observer. `next` are those that it would start with otherwise. */
export function observerSettings(
  node: HostNode,
  seen: Observation,
  options: ZooKeeperOptions,
  next: Settings,
): Settings {
  const isNew = voters(seen).length > 0 && memberOn(seen, node.name)?.role !== "voter";
  if (!isNew) return {};
  if (isStatic(options)) return voters(seen).length === 1 ? followingLeader(seen, next) : {};
  const pauses = Object.entries(PAUSES).filter(([key, usual]) => (next[key] ?? usual) !== usual);
  return { ...OBSERVER_LOG, ...Object.fromEntries(pauses), ...followingLeader(seen, next) };
}

/**
 * With `observerMasterPort`, an observer connects only to that port, which only followers open. If none has it, as beside a
 * single voter, the observer has to follow the leader.
 */
function followingLeader(seen: Observation, next: Settings): Settings {
  const port = Number(next[MASTER_PORT] ?? 0);
  const isOpen = voters(seen).some(({ health, leader, node = "" }) =>
    health === "healthy" && !leader && Number(valueOn(seen.nodes[node], MASTER_PORT)) === port
  );
  return port <= 0 || isOpen ? {} : { [MASTER_PORT]: "0" };
}

/** Whether a running observer keeps no log, or its settings could not be read. */
export const mayLackLog = (facts: NodeFacts): boolean =>
  facts.hasUnreadSettings === true ||
  !isTrue(valueOn(facts, "observer.syncEnabled") ?? valueOn(facts, "syncEnabled") ?? "true");

/**
 * A host whose settings make an empty member elect itself, in any model. The process takes no part in the model's protocol. It
 * reports a healthy cluster of one, with the ids that the real member would have, or with another cluster id.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Host } from "../host.ts";
import { noAnswer } from "../model.ts";
import type { Disk } from "../peer.ts";
import type { World } from "../world.ts";

export interface OwnCluster {
  readonly disk: Disk;
  readonly clusterId: string;
  /** The value of its counters. Defaults to 1. `unknown`: it reports none. */
  readonly position?: number | "unknown";
  /** Its list has a second member, on a host outside the config. */
  readonly hasOtherMember?: boolean;
  /** It reports that it has never had another member, as etcd and Kafka do. */
  readonly alwaysAlone?: true;
}

/** Starts the host's own cluster in place of a member, if its settings or its data lead to that. `disk` is the opened data. */
export function startsOwnCluster(world: World, host: Host, disk: Disk, wasEmpty: boolean): boolean {
  if (host.ownCluster?.disk !== disk) {
    if (host.electsItself === undefined || !wasEmpty) return false;
    const realId = [...world.hosts.values()].flatMap(({ marks }) =>
      marks.get("latch")?.get("clusterId") ?? []
    )[0];
    const clusterId = host.electsItself === "withSameId" ? realId ?? "" : "own";
    host.ownCluster = { disk, clusterId };
    host.volume.disk = disk;
  }
  host.unit = { ...host.unit, active: "active" };
  world.fault(host.name, "serves a cluster of its own", "a joiner elects itself");
  return true;
}

/** The facts of a host whose data is that of its own cluster. */
export function withOwnCluster(world: World, host: Host, facts: NodeFacts): NodeFacts {
  const { ownCluster, node } = host;
  if (ownCluster === undefined || ownCluster.disk !== host.volume.disk) return facts;
  const id = ownCluster.disk.memberId;
  const identity = { clusterId: ownCluster.clusterId, memberId: id };
  const data = { state: "present", identity, place: facts.data.place } as const;
  if (!host.servesAlone) return { ...facts, data };
  const urls = { peerUrls: [world.model.peerUrl(node)], clientUrls: [world.model.clientUrl(node)] };
  const other = {
    id: "other",
    name: "other",
    role: "voter",
    peerUrls: ["elsewhere"],
    clientUrls: [],
  } as const;
  const position = String(ownCluster.position ?? 1);
  return {
    ...facts,
    data,
    view: {
      ...noAnswer,
      identity,
      linearizable: "yes",
      local: "yes",
      members: [{ id, name: node.name, role: "voter", ...urls }, ...ownCluster.hasOtherMember ? [other] : []],
      ...ownCluster.alwaysAlone && { alwaysAlone: true },
      leaderId: id,
      role: "voter",
      term: 1n,
      index: 1n,
      // Each model has one of these counters.
      ...position !== "unknown" &&
        { committed: { index: position, zxid: position, "Paxos version": position } },
    },
  };
}

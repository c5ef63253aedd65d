/**
 * The repair options if the config has none of the present cluster's hosts: after the loss of a site, or after the config
 * was reverted. If a recorded host serves, the only advice is to list those hosts. Otherwise they still come first,
 * because they have every write. A new cluster is advised only if they are gone for good.
 *
 * @module
 */
import { addressOf, servingHosts, type UnlistedCluster } from "../../model/history/old_cluster.ts";
import type { ReasonKind } from "../../model/problems/reason.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import type { Input } from "../input.ts";
import { afterStopOf } from "../no_quorum/recovery.ts";
import { type Action, type CandidateWay, isOpen } from "./candidate.ts";
import type { Copies } from "./copies.ts";
import { UNKNOWN_LOSS } from "./loss.ts";
import { recoveries } from "./recover.ts";
import { restores } from "./restore.ts";

/** These refusals say that the nodes show a replaced cluster, no cluster, or nothing at all. */
const WITHOUT_CLUSTER: readonly (ReasonKind | undefined)[] = ["givenUpIsBack", "vanished", "reachesNobody"];

/** Undefined if the refusals have another cause. */
export function waysToUnlistedCluster(
  input: Input,
  [refusal]: readonly Refusal[],
  copies: Copies,
): readonly CandidateWay[] | undefined {
  const { target: { unlistedCluster: cluster }, memory } = input;
  const kind = refusal?.reason?.kind;
  if (cluster === undefined || cluster.clusterId !== memory.clusterId || !WITHOUT_CLUSTER.includes(kind)) {
    return undefined;
  }
  if (servingHosts(cluster).length > 0) return [useItsConfig(cluster)];
  if (kind === "reachesNobody") return undefined;
  const isSilent = cluster.hosts.every(({ state }) => state === "silent");
  return [bringBack(cluster, kind), ...isSilent ? withoutIt(input, cluster, copies) : []];
}

const toConfig = (action: Action): Omit<CandidateWay, "loses"> => ({
  // This rung comes before any older data.
  rung: "start",
  action,
  preconditions: [{ kind: "configured", key: "nodes" }],
  remedies: [],
});

const useItsConfig = (cluster: UnlistedCluster): CandidateWay => ({
  ...toConfig({ kind: "listCluster", cluster }),
  loses: null,
});

const bringBack = (cluster: UnlistedCluster, kind?: ReasonKind): CandidateWay => ({
  ...toConfig({ kind: "bringClusterBack", cluster, mayForget: kind === "vanished" }),
  loses: `${UNKNOWN_LOSS} until the data there can be read`,
});

/** The options that give the cluster up. They need the replaced cluster to be stopped. */
function withoutIt(input: Input, cluster: UnlistedCluster, copies: Copies): readonly CandidateWay[] {
  const toStop = Object.values(input.seen.nodes).filter(({ process }) => process === "yes");
  const stopped = { ...input, seen: afterStopOf(input.seen, toStop) };
  const stops = toStop.map(({ node }) => ({ kind: "serviceStopped", node } as const));
  // The other config's timer may still manage these hosts, so this config only makes a copy.
  const gone = cluster.otherConfig === undefined
    ? cluster.hosts.flatMap((host) => ["--gone", addressOf(host)])
    : [];
  const withFlags = ([name = "", service = "", ...rest]: readonly string[]): readonly string[] => [
    name,
    service,
    ...name === "restore" ? ["--foreign"] : [],
    ...name === "audit" ? [] : gone,
    ...rest,
  ];
  return [...recoveries(stopped, copies), ...restores(stopped, copies)].filter(isOpen).map((way) => ({
    ...way,
    action: "args" in way.action ? { ...way.action, args: withFlags(way.action.args) } : way.action,
    command: way.command && withFlags(way.command),
    remedies: way.remedies.map((remedy) =>
      remedy.do === "quorate" ? quorate(...withFlags(remedy.args)) : remedy
    ),
    preconditions: [...stops, ...way.preconditions],
    toStop,
  }));
}

/**
 * The advice if all data seems lost, but a node still has data that Quorate has set aside. The operator copies it back,
 * and recovers from it.
 *
 * @module
 */
import { Descent } from "../../model/history/descent.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { servingHosts } from "../../model/history/old_cluster.ts";
import { type DataSources, dataSources, writesOnlyInBackups } from "../no_quorum/data_sources.ts";
import type { Input } from "../input.ts";
import type { SetAsideData } from "../no_quorum/set_aside_data.ts";
import { type CandidateWay, type DataOrigin, isOpen } from "./candidate.ts";
import { UNKNOWN_LOSS } from "./loss.ts";
import { newClusters } from "./new_cluster.ts";
import { ago } from "./set_aside_wording.ts";

/**
 * Adds the option of recovering from set-aside data. It comes last if a backup is known to be later, and otherwise before
 * a restore.
 */
export function withSetAsideData(input: Input, ways: readonly CandidateWay[]): readonly CandidateWay[] {
  const { unlistedCluster } = input.target;
  const hasData = ways.some(({ command }) => command?.[0] === "apply") ||
    (unlistedCluster !== undefined && servingHosts(unlistedCluster).length > 0);
  const sources = dataSources(input);
  const [data] = sources.setAside;
  if (hasData || data === undefined) return ways;
  const way = wayBack(input, sources, data);
  if (!data.comesFirst) return [...ways, way];
  return [...ways.filter(keepsNewerData), way, ...ways.filter((other) => !keepsNewerData(other))];
}

/** Whether this option may still bring back the data that the members used last. */
function keepsNewerData({ rung, source, action }: CandidateWay): boolean {
  const hasNoData = action.kind === "liftObjections" &&
    action.objections.some(({ reason }) => reason?.kind === "noData");
  return !hasNoData && (rung === "start" || rung === "recover" || source === "database");
}

function wayBack(input: Input, sources: DataSources, data: DataSources["setAside"][number]): CandidateWay {
  const { facts: { node }, place, aside } = data;
  const { origin, loses } = originAndLoss(input, sources, data);
  // Otherwise the loss is unknown anyway, or covers those writes.
  const inBackups = writesOnlyInBackups(
    sources,
    origin.is === "dated" && data.comesFirst ? data.order : undefined,
  );
  const recovery = recoveryAfterCopy(input, data);
  return {
    rung: "recover",
    node,
    source: "setAside",
    preconditions: [{ kind: "dataMounted", node }],
    remedies: recovery?.remedies ?? [],
    loses: [loses, ...inBackups].join(", and "),
    action: { kind: "copyBack", node, place, aside, origin },
    command: recovery?.command,
  };
}

/** The times of the files give the data's age only if no other cluster can have later writes. */
function originAndLoss(
  input: Input,
  { backups, setAside }: DataSources,
  data: SetAsideData,
): { origin: DataOrigin; loses: string } {
  const { memory, seen } = input;
  const { clusterId } = data.aside;
  const descent = new Descent(memory, seen.nodes);
  if (descent.isReplaced(clusterId)) {
    const { oldId, atMs = 0 } = memory.replacement ?? {};
    return {
      origin: { is: "replaced" },
      loses: oldId === clusterId
        ? `all writes since that recovery, ${
          ago(input, atMs)
        } ago, and any earlier write that this data lacks`
        : `all writes since that cluster's history parted from the present one. When that was is ${UNKNOWN_LOSS}`,
    };
  }
  const rival = [backups[0]?.clusterId, ...setAside.map(({ aside }) => aside.clusterId)]
    .find((other) => other !== undefined && other !== clusterId && !descent.isReplaced(other));
  if (rival !== undefined) return { origin: { is: "rivalled", rival }, loses: UNKNOWN_LOSS };
  const { changedMs } = data;
  return { origin: { is: "dated", changedMs }, loses: `all writes of the last ${ago(input, changedMs)}` };
}

/**
 * The recovery that the rules will permit once the data is copied back. If undefined, the operator is advised to check
 * the cluster again.
 */
function recoveryAfterCopy(input: Input, { facts, place, aside }: SetAsideData): CandidateWay | undefined {
  const identity = { clusterId: aside.clusterId, memberId: aside.memberId };
  const copied: NodeFacts = {
    ...facts,
    process: "no",
    view: undefined,
    data: { state: "present", identity, place },
  };
  const seen = {
    ...input.seen,
    state: "lost",
    nodes: { ...input.seen.nodes, [facts.node]: copied },
  } as const;
  const afterwards = { ...input, seen, mayWait: false };
  return newClusters(afterwards, {}, false).filter(isOpen).find(({ command }) => command?.[0] === "recover");
}

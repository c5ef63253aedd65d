/**
 * The advice if all data seems lost, but a node still has data that Quorate has set aside. The operator copies it back,
 * and recovers from it.
 *
 * @module
 */
import { Descent } from "../../model/descent.ts";
import type { Aside, DataPlace, NodeFacts } from "../../model/node.ts";
import { formerClusters } from "../../model/observation.ts";
import { servingHosts } from "../../model/old_cluster.ts";
import type { Input } from "../input.ts";
import { type CandidateWay, type DataOrigin, isOpen } from "./candidate.ts";
import { isBeforeBackups } from "./data_order.ts";
import { UNKNOWN_LOSS } from "./loss.ts";
import { newClusters } from "./new_cluster.ts";
import { ago } from "./set_aside_wording.ts";

/** One directory that was set aside. */
interface SetAsideData {
  readonly facts: NodeFacts;
  readonly place: DataPlace;
  readonly aside: Aside;
  /** When the directory was last changed, on the manager's wall clock. */
  readonly changedMs: number;
}

/** The newest data that was set aside, if no node has any other data of the service. */
export function lastSetAsideData(input: Pick<Input, "seen" | "memory">): SetAsideData | undefined {
  const descent = new Descent(input.memory, input.seen.nodes);
  const all = setAsideData(input);
  const latest = all.filter(({ aside }) =>
    !all.some((other) => descent.hasReplaced(other.aside.clusterId, aside.clusterId))
  );
  // Of unrelated clusters, prefer the present one, and then the one with the newest backup.
  const rank = ({ aside: { clusterId } }: SetAsideData): number =>
    (descent.isReplaced(clusterId) ? 0 : 2) + Number(clusterId === input.seen.newestBackupOf);
  return latest.toSorted((one, other) => rank(other) - rank(one) || other.changedMs - one.changedMs)[0];
}

function setAsideData(input: Pick<Input, "seen" | "memory">): readonly SetAsideData[] {
  const { state, nodes } = input.seen;
  if (state !== "lost" && state !== "never-formed") return [];
  const reached = Object.values(nodes).filter((facts) => facts.reached);
  if (reached.some(({ data }) => data.state === "present")) return [];

  // Skip nodes whose data state is unknown. Their disk may only be unmounted, and a copy would then be written
  // underneath the mount point.
  const all = reached.filter(({ data }) => data.state !== "unknown").flatMap((facts) => {
    const { place } = facts.data;
    if (place === undefined) return [];
    return facts.aside.map((aside) => ({ facts, place, aside, changedMs: changedMs(aside, facts) }));
  });
  const clusters = ownClusters(input, all.map(({ aside }) => aside));
  return all.filter(({ aside }) => clusters.has(aside.clusterId));
}

/**
 * When the set-aside data was last written. It uses the times of the files, because a dead member's data may have been
 * set aside long after its last write.
 */
function changedMs({ at, writtenMs = Infinity }: Aside, { clockOffsetMs = 0 }: NodeFacts): number {
  const setAsideMs = Date.parse(at.replace(/^(....)(..)(..)T(..)(..)/, "$1-$2-$3T$4:$5:"));
  return Math.min(setAsideMs, writtenMs) - clockOffsetMs;
}

/**
 * The cluster ids that this service has had. They distinguish its data from a package's default data, which most hosts
 * also have, with the same ids everywhere.
 */
function ownClusters(
  { seen, memory }: Pick<Input, "seen" | "memory">,
  asides: readonly Aside[],
): ReadonlySet<string> {
  const latched = Object.values(seen.nodes).flatMap(({ latch }) =>
    typeof latch === "object" ? latch.clusterId : []
  );
  const withSeveralMembers = asides.filter((one) =>
    asides.some((other) => other.clusterId === one.clusterId && other.memberId !== one.memberId)
  );
  const ids = [
    ...latched,
    ...formerClusters(seen.nodes),
    ...memory.clusterId === undefined ? [] : [memory.clusterId],
    ...memory.former ?? [],
    ...withSeveralMembers.map(({ clusterId }) => clusterId),
  ];
  return new Set(ids);
}

/**
 * Adds the option of recovering from set-aside data. It comes before a restore if that data is proven to be newer than
 * every backup, and otherwise last.
 */
export function withSetAsideData(input: Input, ways: readonly CandidateWay[]): readonly CandidateWay[] {
  const { unlistedCluster } = input.target;
  const hasData = ways.some(({ command }) => command?.[0] === "apply") ||
    (unlistedCluster !== undefined && servingHosts(unlistedCluster).length > 0);
  const data = hasData ? undefined : lastSetAsideData(input);
  if (data === undefined) return ways;
  const way = wayBack(input, data);
  if (!isBeforeBackups(input, data.aside.clusterId, data.changedMs)) return [...ways, way];
  return [...ways.filter(keepsNewerData), way, ...ways.filter((other) => !keepsNewerData(other))];
}

/** Whether this option may still bring back the data that the members used last. */
function keepsNewerData({ rung, source, action }: CandidateWay): boolean {
  const hasNoData = action.kind === "liftObjections" &&
    action.objections.some(({ reason }) => reason?.kind === "noData");
  return !hasNoData && (rung === "start" || rung === "recover" || source === "database");
}

function wayBack(input: Input, data: SetAsideData): CandidateWay {
  const { facts: { node }, place, aside } = data;
  const { origin, loses } = originAndLoss(input, data);
  const recovery = recoveryAfterCopy(input, data);
  return {
    rung: "recover",
    node,
    source: "setAside",
    preconditions: [{ kind: "dataMounted", node }],
    remedies: recovery?.remedies ?? [],
    loses,
    action: { kind: "copyBack", node, place, aside, origin },
    command: recovery?.command,
  };
}

/** The times of the files give the data's age only if no other cluster can have later writes. */
function originAndLoss(input: Input, data: SetAsideData): { origin: DataOrigin; loses: string } {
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
  const rival = [seen.newestBackupOf, ...setAsideData(input).map(({ aside }) => aside.clusterId)]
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

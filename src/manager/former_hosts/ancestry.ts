/**
 * Finds the clusters from which a `recover` or `restore` derives its new cluster (docs/design/copies.md).
 *
 * @module
 */
import { judgeSuccession } from "../../classify/no_quorum/lineage.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Lineage, UnlistedCluster } from "../../model/history/old_cluster.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { ChosenSnapshot } from "../../report/recovery_prompt.ts";
import { timeInName } from "../../state/snapshots.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { goneOutside } from "./gone_hosts.ts";
import { type ClusterEvidence, findOldCluster, type FoundCluster, snapshotHosts } from "./old_cluster.ts";
import { otherConfigOf } from "./unlisted_cluster.ts";

/** One `recover` or `restore`, as the operator has requested it. */
export interface RecoveryAttempt {
  readonly run: Composition;
  readonly origin: RunIngredients;
  /** The values of `--gone`. */
  readonly gone: readonly string[];
  readonly snapshot: (ClusterEvidence["snapshot"] & Pick<ChosenSnapshot, "source">) | undefined;
  /** Makes the name of a copy unique. */
  readonly token: string;
}

/** What the hosts have answered at one time. */
export interface Ancestry {
  /** The cluster that the new one replaces, or that it leaves alone if it is a copy. */
  readonly old: FoundCluster;
  /**
   * If the new cluster is a copy: the cluster whose data it gets. That is `old`, unless `old` is an earlier rehearsal on the
   * same nodes.
   */
  readonly original: FoundCluster | undefined;
  readonly lineage: Lineage | Refusal;
}

export async function findAncestry(attempt: RecoveryAttempt, seen: Observation): Promise<Ancestry> {
  const { run, origin, snapshot, token } = attempt;
  const gone = goneOutside(run, attempt.gone);
  const old = await findOldCluster(run, origin, { seen, snapshot, gone });
  const lineage = judgeSuccession(old, { gone, token });
  const isCopy = "kind" in lineage && (lineage.kind === "copy" || lineage.isCopyOfOther);
  if (!isCopy) return { old, original: undefined, lineage };

  const original = lineage.kind === "copy"
    ? old
    : await findOldCluster(run, origin, { seen, snapshot, gone: snapshotHosts(snapshot) });
  const source = {
    dataMs: timeInName(snapshot?.source?.file ?? ""),
    wasSilent: silentOriginal(attempt, original) !== undefined,
    originalId: original.clusterId ?? snapshot?.clusterId,
  };
  return { old, original, lineage: { ...lineage, origin: source } };
}

/** The original of a copy, if the config has none of its hosts, and all of them are silent. */
export function silentOriginal(
  { origin, token }: RecoveryAttempt,
  original: FoundCluster | undefined,
): UnlistedCluster | undefined {
  const lineage = original && judgeSuccession(original, { gone: [], token });
  if (lineage === undefined || !("kind" in lineage) || lineage.kind !== "copy") return undefined;
  const { oldId: clusterId, hosts } = lineage;
  if (hosts.length === 0 || hosts.some(({ state }) => state !== "silent")) return undefined;
  return { clusterId, hosts, otherConfig: otherConfigOf(original?.state, origin.chosen) };
}

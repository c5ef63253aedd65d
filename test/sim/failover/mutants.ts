/** Planted bugs that lead to older data after a failover. */
import type { Mutant } from "../mutants.ts";
import { NEWEST_DATA, NO_REPLACED_CLUSTER, TRUE_LOSS, WAY_OUT } from "./truth.ts";

const bug = (name: string, invariant: string, file: string, find: string, plant: string): Mutant => ({
  name,
  invariant,
  edits: [{ file: `src/${file}.ts`, find, plant }],
  hasFailovers: true,
});

export const failoverMutants: readonly Mutant[] = [
  bug(
    "a reverted config publishes the replaced cluster",
    NO_REPLACED_CLUSTER,
    "classify/assessment/accepted_cluster",
    "replacedClusterIsBack(evidence.seen, evidence.memory) ??",
    "",
  ),
  {
    ...bug(
      "the times of the files order the data of two clusters",
      NEWEST_DATA,
      "model/history/descent",
      "return isSameCluster ? data.takenMs",
      "return true ? data.takenMs",
    ),
    // The operator loses nothing, because the next screen compares the data that was copied back with the backup.
    tests: ["test/unit/classify/descent_test.ts"],
  },
  bug(
    "a replaced cluster's later backup is the newest",
    NEWEST_DATA,
    "model/history/descent",
    "other.takenMs < backup.takenMs &&",
    "false &&",
  ),
  bug(
    "the loss of replaced data counts from the time of its files",
    TRUE_LOSS,
    "classify/advice/set_aside",
    "if (descent.isReplaced(clusterId)) {",
    "if (false) {",
  ),
  bug(
    "a reverted config does not lead to the cluster that serves",
    WAY_OUT,
    "classify/advice/unlisted_cluster",
    "if (servingHosts(cluster).length > 0) return",
    "if (false) return",
  ),
];

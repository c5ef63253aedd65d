/**
 * S1, S2, S3 and S19 together: is the cluster that the nodes show really this service?
 *
 * @module
 */
import { allObjections, type Objection } from "../../model/problems/refusal.ts";
import { replacedClusterIsBack } from "../recovery/s19_replaced_cluster.ts";
import type { RuleInput } from "../rule.ts";
import { unrelatedCluster } from "./s01_bootstrap.ts";
import { namesake } from "./s03_namesake.ts";

/**
 * The refusals of the first rule that doubts the cluster's identity. While there is one, nothing may be changed on any
 * node.
 */
export function unclearCluster({ target, seen, memory }: RuleInput): Objection | undefined {
  return allObjections(seen.conflicts) ?? replacedClusterIsBack(seen, memory, target.unlistedCluster) ??
    allObjections(unrelatedCluster(target, seen)) ?? allObjections(namesake(target, seen));
}

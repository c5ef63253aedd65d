/**
 * Examines a cluster that no config can describe.
 *
 * @module
 */
import { assessUnmanaged } from "../../classify/assessment/before_adoption.ts";
import type { Checked } from "../../engine/decision/read_only_check.ts";
import type { Refused } from "../../features/adopt/adopt.ts";
import type { UnmanagedCluster } from "../../features/adopt/report.ts";
import { memberOn } from "../../model/facts/observation.ts";
import type { ServicePlan } from "../../model/runs/plan.ts";
import { nodesOf } from "../../model/problems/problem.ts";
import type { Composition } from "../compose.ts";
import { examine } from "./examine.ts";

/** `checkOf` returns the check that was made with the provisional config. */
export async function examineUnmanaged(
  { service, remarks, provisional }: Refused,
  checkOf: (plan: ServicePlan) => { readonly run: Composition; readonly checked: Checked },
): Promise<UnmanagedCluster> {
  if (provisional === undefined) return { service, ...assessUnmanaged(remarks) };
  const { plan, nodeOf, missed } = provisional;
  const { run, checked } = checkOf(plan);
  const { input, seen } = checked;
  const obstacles = remarks.map((remark) => ({
    ...remark,
    nodes: remark.nodes?.map((host) => nodeOf.get(host) ?? host) ?? [],
  }));
  // While the quorum is held, the problems select the nodes, because a node with a broken set-up may match no member.
  const named = assessUnmanaged(obstacles, input, missed).problems.flatMap(nodesOf);
  const isOut = (node: string): boolean => named.includes(node) && memberOn(seen, node)?.health !== "healthy";
  const nodes = run.target.desired.filter(({ name }) =>
    seen.nodes[name]?.reached && (seen.state !== "held" || isOut(name))
  );
  const { diagnoses, unmet } = await examine(run, {
    depth: "causes",
    checked,
    nodes,
    known: { rates: undefined },
  });
  return { service, ...assessUnmanaged(obstacles, input, missed, unmet), quorum: seen.quorum, diagnoses };
}

/**
 * What `audit --from` and `init --from` show if no config can describe the cluster.
 *
 * @module
 */
import { assessUnmanaged } from "../classify/before_adoption.ts";
import type { Refused } from "../features/adopt/adopt.ts";
import { type UnmanagedCluster, unmanagedScreen } from "../features/adopt/report.ts";
import { diagnoseUnhealthy } from "../features/audit/examine.ts";
import { nodesOf } from "../model/problem.ts";
import type { Line } from "../report/lines.ts";
import { type Invocation, withSearch } from "../report/next_action.ts";
import type { Cli } from "./cli.ts";
import { type AdoptionSearch, type FromFlags, searchFlags } from "./from_hosts.ts";
import { screenOptions } from "./screen_options.ts";

/** The first screen for a cluster that cannot be adopted, for standard error. `command` repeats the search. */
export const refusedScreen = (
  cli: Cli,
  flags: FromFlags,
  found: UnmanagedCluster,
  command = `quorate audit ${searchFlags(flags)}`,
): readonly Line[] =>
  unmanagedScreen(found, { ...screenOptions(flags, cli.err), search: searchFlags(flags), command });

/** The content of `refusedScreen`, for `audit -o json`. */
export const refusedJson = (
  { service, availability, problems, causes = [], later, diagnoses = [] }: UnmanagedCluster,
  invocation: Invocation,
): object => ({
  name: service ?? null,
  availability,
  problems: [...problems, ...causes, ...later].map(({ nodes = [], evidence, unblock }) => ({
    nodes,
    evidence,
    unblock: unblock && withSearch(unblock, invocation),
  })),
  diagnoses,
});

export async function examineRefused(
  search: AdoptionSearch,
  { service, remarks, provisional }: Refused,
): Promise<UnmanagedCluster> {
  if (provisional === undefined) return { service, ...assessUnmanaged(remarks) };
  const { plan, nodeOf, missed } = provisional;
  const { run, input } = search.checked(plan);
  const obstacles = remarks.map((remark) => ({
    ...remark,
    nodes: remark.nodes?.map((host) => nodeOf.get(host) ?? host) ?? [],
  }));
  const assessed = assessUnmanaged(obstacles, input, missed);
  const { diagnoses, unmet } = await diagnoseUnhealthy(
    run,
    plan.seen,
    undefined,
    assessed.problems.flatMap(nodesOf),
  );
  return {
    service,
    ...assessUnmanaged(obstacles, input, missed, unmet),
    quorum: plan.seen.quorum,
    diagnoses,
  };
}

/**
 * What `audit --from` and `init --from` show if no config can describe the cluster.
 *
 * @module
 */
import { assessUnmanaged } from "../classify/before_adoption.ts";
import type { Refused } from "../features/adopt/adopt.ts";
import { unmanagedScreen } from "../features/adopt/report.ts";
import { diagnoseUnhealthy } from "../features/audit/examine.ts";
import type { Line } from "../report/lines.ts";
import type { Cli } from "./cli.ts";
import { type FromFlags, type Search, searchFlags } from "./from_hosts.ts";
import { screenOptions } from "./screen_options.ts";

/** The first screen, for standard error. `command` repeats the search. */
export async function refusedScreen(
  cli: Cli,
  flags: FromFlags,
  search: Search,
  { service, remarks, provisional }: Refused,
  command = `quorate audit ${searchFlags(flags)}`,
): Promise<readonly Line[]> {
  const options = { ...screenOptions(flags, cli.err), search: searchFlags(flags), command };
  if (provisional === undefined) return unmanagedScreen({ service, ...assessUnmanaged(remarks) }, options);
  const { plan, nodeOf, missed } = provisional;
  const { run, input } = search.checked(plan);
  const obstacles = remarks.map((remark) => ({
    ...remark,
    nodes: remark.nodes?.map((host) => nodeOf.get(host) ?? host) ?? [],
  }));
  const assessed = assessUnmanaged(obstacles, input, missed);
  const diagnoses = await diagnoseUnhealthy(run, plan.seen);
  return unmanagedScreen({ service, ...assessed, quorum: plan.seen.quorum, diagnoses }, options);
}

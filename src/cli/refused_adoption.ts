/**
 * What `audit --from` and `init --from` show if no config can describe the cluster.
 *
 * @module
 */
import type { Refused } from "../features/adopt/adopt.ts";
import { type UnmanagedCluster, unmanagedScreen } from "../features/adopt/report.ts";
import type { Line } from "../report/lines.ts";
import { type Invocation, withSearch } from "../report/next_action.ts";
import type { Cli } from "./cli.ts";
import { type AdoptionSearch, type FromFlags, searchFlags } from "./from_hosts.ts";
import { screenOptions } from "./screen_options.ts";
import { examineUnmanaged } from "../manager/examination/unmanaged.ts";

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

export const examineRefused = (search: AdoptionSearch, refused: Refused): Promise<UnmanagedCluster> =>
  examineUnmanaged(refused, search.checked);

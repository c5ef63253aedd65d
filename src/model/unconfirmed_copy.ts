/**
 * S33: a copy of a cluster usually has a copy of the original's config. So it publishes nothing, runs no hook, and writes to no
 * backup target until that config says which cluster it is a copy of.
 *
 * @module
 */
import { type Observation, originalClusters, type Target } from "./observation.ts";

/** The originals that `copyOf` does not name. Without `seen`, only the manager's record counts. */
export function unconfirmedOriginals(
  { recordedOriginals = [], policy: { copyOf = [] } }: Pick<Target, "recordedOriginals" | "policy">,
  seen?: Pick<Observation, "nodes">,
): readonly string[] {
  const all = new Set([...recordedOriginals, ...seen === undefined ? [] : originalClusters(seen.nodes)]);
  return [...all].filter((id) => !copyOf.includes(id));
}

export const isUnconfirmedCopy = (...evidence: Parameters<typeof unconfirmedOriginals>): boolean =>
  unconfirmedOriginals(...evidence).length > 0;

/** How an operator confirms these originals, as a clause. */
export function confirmationOfCopy({ service, policy }: Target, originals: readonly string[]): string {
  const ids = [...policy.copyOf ?? [], ...originals].map((id) => JSON.stringify(id));
  return `add \`copyOf: [${ids.join(", ")}]\` to the service ${service} in the config`;
}

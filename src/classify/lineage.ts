/**
 * Decides whether a new cluster is the successor of the old one, or only a copy of it. The argument is in docs/design/copies.md.
 *
 * @module
 */
import type { Lineage, OldCluster } from "../model/old_cluster.ts";
import { quorumOf } from "../model/quorum.ts";
import type { Refusal } from "../model/refusal.ts";
import { servesOutside } from "../rules/recovery/s19_serves_outside.ts";

interface Wishes {
  /** The values of `--gone` that name no node of the config. */
  readonly gone: readonly string[];
  /** Names the original if its id is unknown. */
  readonly token: string;
}

export function judgeSuccession(old: OldCluster, { gone, token }: Wishes): Lineage | Refusal {
  const { ownHosts, renumbered, outside } = old;
  const voters = outside.filter(({ isVoter }) => isVoter);
  const copy = { kind: "copy", original: old.clusterId ?? `unknown-${token}`, hosts: voters } as const;

  const answering = voters.filter(({ state }) => state !== "silent");
  const { needed } = quorumOf(ownHosts.length + renumbered.length + voters.length, 0);
  if (answering.some(({ state }) => state === "serves") || answering.length >= needed) {
    return ownHosts.length === 0 ? { ...copy, why: "serves" } : servesOutside(old, answering);
  }

  // The advice for a lost quorum has `--gone NAME` for each voter that was not cloned. So beside clones, a name gives no host up.
  const givenUp = outside.filter(({ name, addresses }) =>
    addresses.some((address) => gone.includes(address)) || (gone.includes(name) && !old.hasClones)
  );
  if (ownHosts.length + renumbered.length + givenUp.length === 0) {
    return { ...copy, why: voters.length === 0 ? "unknown" : "silent" };
  }
  return { kind: "successor", givenUp, unfenced: voters.filter((host) => !givenUp.includes(host)) };
}

/**
 * Decides whether a new cluster is the successor of the old one, or only a copy of it. The argument is in docs/design/copies.md.
 *
 * A node is a voter's own host if SSH reaches it at the recorded endpoint, or if it has the voter's address and nothing
 * shows another machine. A host in a separate network may have the same address, so the address alone counts only if
 * the manager has no record. Beside clones, `--gone` has to name an address, because the advice for any lost quorum
 * already has `--gone NAME`.
 *
 * A restore may replace the cluster on the nodes with another cluster's data, as when staging is refreshed. The result
 * is the successor of the first and a copy of the second, so it gets a copy's name.
 *
 * @module
 */
import { originEntry } from "../../model/history/copy_origin.ts";
import type { Lineage, OldCluster, OldHost } from "../../model/history/old_cluster.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { copyMark } from "../../model/facts/observation.ts";
import { newCopyName, withCopyName } from "../../model/policy/unconfirmed_copy.ts";
import { goneButServes, servesOutside } from "../../rules/recovery/s19_serves_outside.ts";

interface Wishes {
  /** The values of `--gone` that name no node of the config. */
  readonly gone: readonly string[];
  /** A random token, from which the new cluster gets its name if it is a copy. */
  readonly token: string;
}

export function judgeSuccession(old: OldCluster, { gone, token }: Wishes): Lineage | Refusal {
  const { clusterId: oldId, ownHosts, renumbered, outside } = old;
  const voters = outside.filter(({ isVoter }) => isVoter);
  const copy = { kind: "copy", oldId, copyName: newCopyName(token), hosts: voters } as const;
  const isGoneByAddress = ({ addresses }: OldHost): boolean =>
    addresses.some((address) => gone.includes(address));

  const answering = voters.filter(({ state }) => state !== "silent");
  const serves = answering.some(({ state }) => state === "serves");
  const { needed } = quorumOf(ownHosts.length + renumbered.length + voters.length, 0);
  if (serves || answering.length >= needed) {
    if (ownHosts.length > 0) return servesOutside(old, answering);
    if (answering.some(isGoneByAddress)) return goneButServes(old, answering);
    return { ...copy, why: serves ? "serves" : "answers" };
  }

  // If some nodes are clones, only an address in `--gone` gives a host up, not a name. The advice for a lost quorum
  // itself suggests `--gone NAME` for each voter that was not cloned.
  const givenUp = outside.filter((host) =>
    isGoneByAddress(host) || (gone.includes(host.name) && !old.hasClones)
  );
  const hasOldHosts = ownHosts.length + renumbered.length > 0;
  if (!hasOldHosts && givenUp.length === 0) {
    return { ...copy, why: voters.length === 0 ? "unknown" : "silent" };
  }
  const unfenced = voters.filter((host) => !givenUp.includes(host));
  // The new cluster may replace the one on its hosts, and still be only a copy of the snapshot's cluster.
  // Giving up a dead host of the cluster on these hosts says nothing about the snapshot's cluster.
  const isCopyOfOther = old.getsForeignData === true && hasOldHosts;
  const copyName = old.copyName ?? (isCopyOfOther ? copy.copyName : undefined);
  return { kind: "successor", oldId, copyName, givenUp, unfenced, ...isCopyOfOther && { isCopyOfOther } };
}

/** The former clusters for the new cluster's latch. `former`: those that the nodes and the manager's memory show. */
export function withLineage(
  former: readonly string[],
  { kind, oldId, copyName, origin }: Lineage,
): readonly string[] {
  const mark = copyMark(oldId ?? "unknown");
  // When the new cluster replaces the old one, drop any marker that calls it a copy of that cluster. The nodes may have
  // held such a copy.
  const entries = kind === "copy"
    ? [...former, mark]
    : [...former.filter((id) => id !== mark), oldId ?? []].flat();
  if (copyName !== undefined && origin !== undefined) entries.push(originEntry(former, copyName, origin));
  return withCopyName([...new Set(entries)], copyName);
}

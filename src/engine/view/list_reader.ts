/**
 * Chooses the node whose check supplies the member list, so that a query need not check all nodes (S2).
 *
 * @module
 */
import { hasTrustedList } from "../../model/quorum/member_lists.ts";
import type { Observation } from "../../model/facts/observation.ts";

/**
 * The node of a healthy voter, preferably among the `checked` ones, which the query needs anyway. `isFresh` says whether the
 * last check of a node is still valid. Undefined if there is no such voter.
 */
export function chooseReader(
  { members, nodes, state }: Observation,
  checked: readonly string[],
  isFresh: (node: string) => boolean,
): string | undefined {
  if (state !== "held") return undefined;
  const readers = members.filter(({ role, health, node }) => {
    const facts = node === undefined ? undefined : nodes[node];
    return role === "voter" && health === "healthy" && facts?.reached === true &&
      facts.view?.couldRead !== true && facts.join === undefined;
  });
  const requested = readers.find(({ node = "" }) => checked.includes(node));
  // A member that was checked during an election may be healthy by its peers' report, but has read no list.
  const fresh = readers.find(({ node = "" }) => {
    const view = nodes[node]?.view;
    return isFresh(node) && view !== undefined && hasTrustedList(view);
  });
  return (requested ?? fresh ?? readers.find(({ leader }) => leader) ?? readers[0])?.node;
}

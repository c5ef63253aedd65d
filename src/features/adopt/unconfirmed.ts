/**
 * The evidence about the members of a cluster that has no quorum.
 *
 * @module
 */
import { causesIn } from "../../model/problems/causes.ts";
import type { LogEnd, RecordedMember } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Discovery, SetupProblem } from "../../playbook/contract/adopt.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { isAhead } from "../../playbook/survey/survivors.ts";
import { hasExpired, isOut, toRead, whyUnread } from "./member_list.ts";

/** The member list that one node has. */
export interface StoredList {
  readonly node: string;
  readonly members: readonly RecordedMember[];
  readonly log: LogEnd | undefined;
}

/**
 * The member lists that the nodes have stored. Only the cluster of the first node with data counts, because a setting
 * may name a host that has joined another cluster.
 */
export function storedLists(
  { nodes }: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
): readonly StoredList[] {
  const all = Object.values(nodes).filter(({ data }) => data.state !== "pristine");
  const clusterOn = ({ data: { identity, state } }: (typeof all)[number]) =>
    typeof identity === "object" && state !== "blank" ? identity.clusterId : undefined;
  const cluster = all.map(clusterOn).find((id) => id !== undefined);
  return all.filter((f) => (clusterOn(f) ?? cluster) === cluster).flatMap(
    ({ node, view, data, storedMembers }) => {
      const { log, members = view?.members ?? storedMembers } = surveyed[node] ?? {};
      const voters = members?.filter(({ role }) => role !== "observer") ?? [];
      const end = typeof log === "object" && data.state !== "blank" ? log : undefined;
      return voters.length === 0 ? [] : [{ node, members: voters, log: end }];
    },
  );
}

/** Whether each node that has data also has a list, and all of them are equal. */
export function haveOneList({ nodes }: Observation, lists: readonly StoredList[]): boolean {
  const texts = lists.map(({ members }) =>
    members.map(({ id, peerUrls }) => `${id} ${peerUrls}`).sort().join()
  );
  const withData = Object.values(nodes).filter(({ data }) =>
    data.state === "present" || data.state === "damaged"
  );
  return new Set(texts).size === 1 && withData.every(({ node }) => lists.some((list) => list.node === node));
}

/**
 * The members of the newest stored lists, and the nodes that have those lists. A list counts as newest unless another
 * is known to be newer.
 */
export function newestList(
  lists: readonly StoredList[],
): { readonly members: readonly RecordedMember[]; readonly nodes: readonly string[] } | undefined {
  const isOutdated = ({ log }: StoredList): boolean =>
    lists.some((other) => other.log !== undefined && (log === undefined || isAhead(other.log, log)));
  const newest = lists.filter((list) => !isOutdated(list));
  const entries = newest.flatMap((list) => list.members);
  const firstIndexOf = (member: RecordedMember): number =>
    entries.findIndex(({ id, peerUrls }) => id === member.id || peerUrls[0] === member.peerUrls[0]);
  const members = entries.filter((member, index) => firstIndexOf(member) === index);
  return newest.length === 0 ? undefined : { members, nodes: newest.map(({ node }) => node) };
}

/** What keeps Quorate from reading the member list, if that is not simply the missing quorum. */
export function unconfirmedNotes(seen: Observation, adopt: Discovery): readonly SetupProblem[] {
  const causes = causesIn(seen);
  const nodes = Object.values(seen.nodes);
  const evidence = `the list of members could not be read: ${whyUnread(seen)}`;
  if (causes !== undefined) {
    return [{ kind: "note", evidence: `${evidence}; ${causes.evidence}`, unblock: causes.cure }];
  }
  if (hasExpired(seen)) return [{ kind: "note", evidence, unblock: RENEW }];
  const isSilent = nodes.some((f) => f.process === "yes" && f.unit.active === "active" && !isOut(f));
  return isSilent ? [{ kind: "note", evidence, unblock: toRead(seen, adopt) }] : [];
}

/**
 * The warning that the members come only from settings, which often name only the members that existed when this one
 * joined.
 */
export const ONLY_SETTINGS: SetupProblem = {
  kind: "note",
  evidence:
    "no member list could be read, so the members are a guess from the settings or identity records. " +
    "The cluster may have other members, and they may still serve",
  unblock:
    "before you start a new cluster, repeat this command with a further --from for each other reachable host that may be a member. " +
    "If it has written a config, delete that first",
};

const RENEW = "replace the expired certificates on every member. `quorate certs` lists them, and " +
  "docs/certificates.md says when Quorate can issue them";

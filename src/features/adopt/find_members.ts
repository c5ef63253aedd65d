/**
 * Finds the members of a cluster that has no config. The best evidence is the member list of a quorum, then the list in
 * the newest data, and last the members' settings. One member's view is never taken for the cluster's, because that
 * member may be the only one that is cut off. So every host that any list or setting names is checked.
 *
 * An incomplete list is safe for `apply`, which never removes a member without a node (S17). But a new cluster could be
 * started while the missing members serve, so a list from the settings comes with a warning.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { findCause } from "../../model/problems/diagnosis.ts";
import type { RecordedMember } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";
import type { SetupObstacle, SetupProblem } from "../../playbook/contract/adopt.ts";
import { obstaclesAmong } from "./stopped_member.ts";
import type { Adopting, Refused } from "./types.ts";
import { candidateConfigs } from "./candidate_configs.ts";
import { latchedPeers } from "./latched_peers.ts";
import { onlyFollowersAsked, readRecord, servesOnlyOthers, unreadList, whyUnread } from "./member_list.ts";
import {
  addressOf,
  hostsOfMembers,
  isAt,
  newAddresses,
  refusedLogins,
  type Search,
  withPeers,
} from "./peers.ts";
import type { ProbedHost } from "./probe.ts";
import {
  haveOneList,
  newestList,
  ONLY_SETTINGS,
  type StoredList,
  storedLists,
  unconfirmedNotes,
} from "./unconfirmed.ts";
import { unsupportedReleases } from "./which_service.ts";

/** The hosts of the members. */
export interface FoundMembers {
  readonly hosts: readonly ProbedHost[];
  readonly notes: readonly SetupProblem[];
  readonly areMembersGuessed?: boolean;
  /** Why members may be missing. */
  readonly doubts?: readonly SetupProblem[];
  /** Where the member list comes from, if no quorum has confirmed it. */
  readonly unconfirmed?: string;
}

/** How far a search has come. */
interface Progress {
  readonly search: Search;
  /** All probed hosts. Those that the operator has named come first. */
  readonly hosts: readonly ProbedHost[];
  readonly namedCount: number;
  /** The node name that this host had in the config of the last check. */
  nodeOf(host: ProbedHost): string;
}

/** Searches outwards from the named hosts, until a quorum answers or no list names a new host. */
export async function findMembers(
  outside: Adopting,
  search: Search,
  named: readonly ProbedHost[],
): Promise<FoundMembers | Refused> {
  const { plugin, from, login, wishes } = search;
  const tooOld = unsupportedReleases(search, named);
  if (tooOld !== undefined) return tooOld;
  // A stopped member cannot report a quorum, so its peers are checked at once.
  let hosts = named.every(({ isStopped }) => isStopped) ? await withPeers(search, named) : named;
  let firstWithoutQuorum: Observation | undefined;
  for (;;) {
    const reached = hosts.filter(isReached);
    const configs = candidateConfigs(plugin, from, login, reached, wishes);
    if (configs.texts.length === 0) {
      // No config fits these hosts. Probe their peers too, because the advice has to name every host that needs a fix.
      const widened = await withPeers(search, hosts);
      if (widened.length === hosts.length) {
        return { kind: "unkeepable", remarks: obstaclesAmong(configs.remarks), hosts };
      }
      hosts = widened;
      continue;
    }
    const nodeOf = (host: ProbedHost): string =>
      configs.names[reached.findIndex(({ place }) => place === host.place)] ?? "";
    const progress: Progress = { search, hosts, namedCount: named.length, nodeOf };
    const isPartial = newAddresses(search, hosts).length > 0;
    const record = await readRecord({ plan: (text) => outside.plan(text, isPartial) }, plugin, configs.texts);
    if (!("kind" in record)) return await fromQuorum(progress, record, firstWithoutQuorum);
    if (record.kind !== "memberOut") return { ...record, hosts };

    const { seen } = record;
    firstWithoutQuorum ??= seen;
    // Also use the peers in the latches. A damaged member may have no member list, and the settings of a sealed etcd
    // member name no peer.
    const latched = reached.flatMap((host) =>
      latchedPeers(host.asks, seen.nodes[nodeOf(host)]?.data.place?.dataPath)
    );
    const findsNewHost = async (lists: readonly StoredList[]): Promise<boolean> => {
      const listed = lists.flatMap(({ members }) => members.map((member) => addressOf(search, member)));
      hosts = await withPeers(search, hosts, lists.length > 0 ? listed : latched);
      return hosts.slice(progress.hosts.length).some(isReached);
    };
    let lists = storedLists(seen, {});
    if (await findsNewHost(lists)) continue;
    // Reading the disks may take minutes. It is only needed to find a list, or to rank different ones.
    if (!plugin.adopt.needsAnswer && !haveOneList(seen, lists)) {
      lists = storedLists(seen, await outside.survey(seen));
      if (await findsNewHost(lists)) continue;
    }
    return await withoutQuorum({ ...progress, hosts }, seen, newestList(lists));
  }
}

const isReached = ({ asks }: ProbedHost): boolean => asks !== undefined;

/** The members according to a quorum's member list. `earlier` is the first check, if that check found no quorum. */
async function fromQuorum(
  progress: Progress,
  members: readonly Member[],
  earlier: Observation | undefined,
): Promise<FoundMembers | Refused> {
  const { hosts, namedCount, nodeOf } = progress;
  // A member that has moved to another address may show no id: it does not answer, and its data may be unreadable. S3 checks it later.
  const memberOn = (host: ProbedHost): Member | undefined =>
    members.find(({ node }) => node === nodeOf(host)) ??
      members.find(({ node, name }) => host.isStopped && node === undefined && name === nodeOf(host));
  const named = hosts.slice(0, namedCount);
  const servesOnlyElsewhere = hosts.length > namedCount && !named.some(memberOn);
  if (servesOnlyElsewhere) {
    const host = hosts.find((one) => memberOn(one)?.health === "healthy")?.name ?? "HOST";
    return { kind: "unkeepable", remarks: [servesWithout(named, members, earlier, host)] };
  }
  const notes = earlier === undefined || onlyFollowersAsked(earlier) ? [] : [outNote(earlier)];
  return await fromList(progress, members, memberOn, { notes });
}

async function withoutQuorum(
  progress: Progress,
  seen: Observation,
  stored: ReturnType<typeof newestList>,
): Promise<FoundMembers | Refused> {
  const { search: { plugin }, hosts, namedCount } = progress;
  if (servesOnlyOthers(seen)) return unreadList(seen, plugin.adopt);
  const notes = unconfirmedNotes(seen, plugin.adopt);
  if (stored === undefined) {
    const refused = refusedLogins(hosts);
    if (refused !== undefined) return { ...refused, remarks: refused.remarks.map(withOutdatedAddress) };
    // The members count as guessed unless the operator has named several hosts, and no setting or latch names another.
    // A wider search would then find nothing.
    const areMembersGuessed = namedCount === 1 || hosts.length > namedCount;
    const unconfirmed = "the settings or identity records on the hosts";
    return { hosts, notes, areMembersGuessed, doubts: [ONLY_SETTINGS], unconfirmed };
  }
  const { members, nodes } = stored;
  const memberOn = (host: ProbedHost) =>
    members.find((member) => hostOfStored(progress, seen, members, member) === host);
  const unconfirmed = `the member list stored on ${nodes.join(", ")}`;
  return await fromList(progress, members, memberOn, { notes, unconfirmed });
}

/** Adds a hint that the host's address may be outdated. No login helps if that address now belongs to another machine. */
const withOutdatedAddress = (remark: SetupObstacle): SetupObstacle => ({
  ...remark,
  unblock: advise(
    remark.unblock,
    ".",
    { note: "the address comes from settings or an identity record, and may be outdated" },
    { if: "no member has it now", set: "`existing: true`", in: "a config that you write yourself" },
  ),
});

/**
 * The host of a member in a stored list. It matches by address first, because a copied disk has the id of another
 * member. The name is used only if neither address nor id identifies a host.
 */
function hostOfStored(
  { search, hosts, nodeOf }: Progress,
  seen: Observation,
  list: readonly RecordedMember[],
  member: RecordedMember,
): ProbedHost | undefined {
  const idOn = (host: ProbedHost): string | undefined => {
    const { view, data } = seen.nodes[nodeOf(host)] ?? {};
    const identity = view?.identity ?? data?.identity;
    return typeof identity === "object" && data?.state !== "pristine" ? identity.memberId : undefined;
  };
  const hasAddressOf = (host: ProbedHost, listed: RecordedMember): boolean =>
    isAt(search, host, addressOf(search, listed));
  const isUnidentified = (host: ProbedHost): boolean =>
    host.isStopped === true && idOn(host) === undefined && !list.some((listed) => hasAddressOf(host, listed));
  return hosts.find((host) => isReached(host) && hasAddressOf(host, member)) ??
    hosts.find((host) => idOn(host) === member.id) ??
    hosts.find((host) => isUnidentified(host) && nodeOf(host) === member.name) ??
    hosts.find((host) => hasAddressOf(host, member));
}

/** The hosts of the members in a list. Each host that the operator has named must be one of them. */
async function fromList(
  { search, hosts, namedCount }: Progress,
  members: readonly RecordedMember[],
  memberOn: (host: ProbedHost) => RecordedMember | undefined,
  about: Omit<FoundMembers, "hosts">,
): Promise<FoundMembers | Refused> {
  const strangers = hosts.slice(0, namedCount).filter((host) => memberOn(host) === undefined);
  if (strangers.length > 0) {
    return {
      kind: "unkeepable",
      remarks: strangers.map((host) => noMember(host, members)),
    };
  }
  // Observers never vote, so a config does not list them.
  const managed = members.filter(({ role }) => role !== "observer");
  const known = hosts.flatMap((host) => {
    const member = memberOn(host);
    return member === undefined || member.role === "observer" ? [] : [{ ...host, member }];
  });
  const all = await hostsOfMembers(search, known, managed);
  return "kind" in all ? all : { hosts: all, ...about };
}

const outNote = (seen: Observation): SetupProblem => ({
  kind: "note",
  evidence: `the other members hold the quorum, so the member list was read from them: ${whyUnread(seen)}`,
  unblock: `${
    findCause(Object.keys(seen.nodes)[0] ?? "NODE")
  }, and restart no other member until this member serves again`,
});

/**
 * The problem that a cluster serves without the named hosts. Their join may be unfinished, or they may have been
 * removed. Only if their own data has been in a quorum can the serving cluster be the wrong one. `earlier` is their check.
 */
function servesWithout(
  named: readonly ProbedHost[],
  members: readonly Member[],
  earlier: Observation | undefined,
  servingHost: string,
): SetupObstacle {
  const nodes = named.map(({ name }) => name);
  const given = nodes.join(", ");
  const serving = members.map((m) => m.node ?? (m.name || `member ${m.id}`)).join(", ");
  const checked = Object.values(earlier?.nodes ?? {}).filter(({ node }) =>
    members.every((member) => member.node !== node)
  );
  const hasNeverJoined = checked.length > 0 &&
    checked.every(({ view, data, latch }) =>
      latch === "none" && (view?.neverJoined || data.state === "blank" || data.state === "empty")
    );
  const toAudit = advise({ again: true, with: `--from ${servingHost} instead` });
  const evidence =
    `the member list, settings or identity records on ${given} lead to ${serving}, where a cluster serves that has no member on ${given}`;
  return {
    kind: "stop",
    comesFirst: true,
    nodes,
    evidence: hasNeverJoined
      ? `${evidence}. The join of ${given} is unfinished: its data has never been in a quorum`
      : evidence,
    unblock: hasNeverJoined ? advise({ to: "see the cluster itself", do: toAudit }) : advise(
      { check: `with the service's own client whether the cluster on ${serving} has your data` },
      { if: "so", do: toAudit },
      { note: `the member on ${given} was removed, or has not finished its join` },
      { if: "not", decide: "which of the two clusters to keep" },
    ),
  };
}

const noMember = ({ name, isStopped }: ProbedHost, members: readonly RecordedMember[]): SetupObstacle => ({
  kind: "stop",
  ...!isStopped && { comesFirst: true },
  host: name,
  evidence: `it does not run a member of the first host's cluster, which has ${
    members.map(({ name, id }) => name === "" ? `member ${id}` : `${name} (${id})`).join(", ")
  }`,
  unblock: advise(
    isStopped &&
      advise(
        { if: "it has a stopped member", omitFlags: "--from for it" },
        "and",
        { correct: "that node's `host:` afterwards" },
      ),
    "otherwise",
    { choose: "one cluster at a time" },
    { note: "a config can have one service for each cluster" },
  ),
});

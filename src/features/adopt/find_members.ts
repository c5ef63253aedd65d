/**
 * Finds the members of a cluster that has no config. The best evidence is the list of a quorum, then the list in the newest data,
 * and last the settings. One member's view is never reported as the cluster's: it may be the only one that is out. So every host that
 * any list or setting names is checked.
 *
 * An incomplete list is safe for `apply`, which never removes a member without a node (S17). But a new cluster could start beside the
 * missing members, so a list from the settings comes with a warning.
 *
 * @module
 */
import { findCause } from "../../model/diagnosis.ts";
import type { RecordedMember } from "../../model/node.ts";
import type { Member, Observation } from "../../model/observation.ts";
import type { SetupProblem } from "../../playbook/contract/adopt.ts";
import type { Adopting, Refused } from "./adopt.ts";
import { candidateConfigs } from "./candidate_configs.ts";
import { onlyFollowersAsked, readRecord, servesOnlyOthers, unreadList, whyUnread } from "./member_list.ts";
import {
  addressOf,
  hostsOfMembers,
  isAt,
  refusedLogins,
  type Search,
  settingsOf,
  withHostsAt,
} from "./peers.ts";
import type { Host } from "./probe.ts";
import { newestList, ONLY_SETTINGS, storedLists, unconfirmedNotes } from "./unconfirmed.ts";
import { unsupportedReleases } from "./which_service.ts";

/** The hosts of the members. */
interface FoundMembers {
  readonly hosts: readonly Host[];
  readonly notes: readonly SetupProblem[];
  readonly areMembersGuessed?: boolean;
  /** Why members may be missing. */
  readonly doubts?: readonly SetupProblem[];
  /** Where they come from, if no quorum has confirmed them. */
  readonly unconfirmed?: string;
}

/** Searches outwards from the named hosts, until a quorum answers or no list names a new host. */
export async function findMembers(
  outside: Adopting,
  search: Search,
  named: readonly Host[],
): Promise<FoundMembers | Refused> {
  const { plugin, from, login, wishes } = search;
  const tooOld = unsupportedReleases(search, named);
  if (tooOld !== undefined) return tooOld;
  const peersOf = (hosts: readonly Host[]) => hosts.flatMap((h) => settingsOf(search, h).peers ?? []);
  // A stopped member cannot report a quorum, so its peers are checked at once.
  let hosts = named.every((h) => h.isStopped) ? await withHostsAt(search, named, peersOf(named)) : named;
  let first: Observation | undefined;
  for (;;) {
    const reached = hosts.filter((h) => h.asks !== undefined);
    const configs = candidateConfigs(plugin, from, login, reached, wishes);
    if (configs.texts.length === 0) {
      // The advice has to name every host that needs the change, and to know whether a member can be restarted.
      const more = await withHostsAt(search, hosts, peersOf(hosts));
      if (more.length === hosts.length) return { kind: "unkeepable", remarks: configs.remarks, hosts };
      hosts = more;
      continue;
    }
    const nodeOf = (host: Host): string =>
      configs.names[reached.findIndex(({ place }) => place === host.place)] ?? "";
    const record = await readRecord(outside, plugin, configs.texts);
    if (!("kind" in record)) {
      const notes = first === undefined || onlyFollowersAsked(first) ? [] : [outNote(first)];
      // A member that has moved to another address may show no id: it does not answer, and its data may be unreadable. S3 checks it later.
      const memberOn = (host: Host): Member | undefined =>
        record.find((m) => m.node === nodeOf(host)) ??
          record.find((m) => host.isStopped && m.node === undefined && m.name === nodeOf(host));
      if (
        hosts.length > named.length && hosts.slice(0, named.length).every((h) => memberOn(h) === undefined)
      ) {
        return { kind: "unkeepable", remarks: [servesWithout(named, record)] };
      }
      return await ofList(search, hosts, named.length, record, memberOn, { notes });
    }
    if (record.kind !== "memberOut") return { ...record, hosts };
    const { seen } = record;
    first ??= seen;
    const lists = storedLists(seen, plugin.adopt.needsAnswer ? {} : await outside.survey(seen));
    const listed = lists.flatMap(({ members }) => members.map((m) => addressOf(search, m)));
    const more = await withHostsAt(search, hosts, [...listed, ...peersOf(hosts)]);
    const hasNews = more.slice(hosts.length).some((h) => h.asks !== undefined);
    hosts = more;
    if (hasNews) continue;
    if (servesOnlyOthers(seen)) return unreadList(seen, plugin.adopt);
    const notes = unconfirmedNotes(seen, plugin.adopt);
    const newest = newestList(lists);
    if (newest === undefined) {
      // If the operator has named several hosts, and the settings name no other, a wider search would find nothing.
      const areMembersGuessed = named.length === 1 || hosts.length > named.length;
      return refusedLogins(hosts) ??
        {
          hosts,
          notes,
          areMembersGuessed,
          doubts: [ONLY_SETTINGS],
          unconfirmed: "the settings on the hosts",
        };
    }
    const idOn = (host: Host): string | undefined => {
      const { view, data } = seen.nodes[nodeOf(host)] ?? {};
      const identity = view?.identity ?? data?.identity;
      return typeof identity === "object" && data?.state !== "pristine" ? identity.memberId : undefined;
    };
    const isUnidentified = (host: Host): boolean =>
      host.isStopped === true && idOn(host) === undefined &&
      !newest.members.some((m) => isAt(search, host, addressOf(search, m)));
    // A copied disk has the id of another member, so the address counts first. A name counts only where neither identifies a host.
    const hostFor = (member: RecordedMember): Host | undefined =>
      hosts.find((h) => h.asks !== undefined && isAt(search, h, addressOf(search, member))) ??
        hosts.find((h) => idOn(h) === member.id) ??
        hosts.find((h) => isUnidentified(h) && nodeOf(h) === member.name) ??
        hosts.find((h) => isAt(search, h, addressOf(search, member)));
    const memberOn = (host: Host) => newest.members.find((m) => hostFor(m) === host);
    const unconfirmed = `the member list stored on ${newest.nodes.join(", ")}`;
    return await ofList(search, hosts, named.length, newest.members, memberOn, { notes, unconfirmed });
  }
}

/** The hosts of the members in a list. The first `named` of `hosts` are those that the operator has named. */
async function ofList(
  search: Search,
  hosts: readonly Host[],
  named: number,
  members: readonly RecordedMember[],
  memberOn: (host: Host) => RecordedMember | undefined,
  about: Omit<FoundMembers, "hosts">,
): Promise<FoundMembers | Refused> {
  const strangers = hosts.slice(0, named).filter((h) => memberOn(h) === undefined);
  if (strangers.length > 0) {
    return {
      kind: "unkeepable",
      remarks: strangers.map((h) => noMember(h, members)),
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

/** Either side may be the stray one: a new member that has started alone, or a named host that was removed. */
function servesWithout(named: readonly Host[], members: readonly Member[]): SetupProblem {
  const given = named.map(({ name }) => name).join(", ");
  const serving = members.map((m) => m.node ?? (m.name || `member ${m.id}`)).join(", ");
  return {
    kind: "stop",
    comesFirst: true,
    evidence:
      `the member list or the settings on ${given} lead to ${serving}, where a cluster serves that has no member on ${given}`,
    unblock:
      `check with the service's own client whether the cluster on ${serving} has your data. If so, give one of its hosts as --from. ` +
      `If it was started by mistake and no client needs it, stop the service on ${serving}, and repeat this command`,
  };
}

const noMember = ({ name, isStopped }: Host, members: readonly RecordedMember[]): SetupProblem => ({
  kind: "stop",
  ...!isStopped && { comesFirst: true },
  host: name,
  evidence: `it does not run a member of the first host's cluster, which has ${
    members.map(({ name, id }) => name === "" ? `member ${id}` : `${name} (${id})`).join(", ")
  }`,
  unblock:
    (isStopped
      ? "if it has a stopped member, run init without it, and then correct that node's `host:`. Otherwise "
      : "") +
    "take over one cluster at a time; a config can have one service for each cluster",
});

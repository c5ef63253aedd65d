/**
 * Checks the hosts in a member's own list, when the authoritative list cannot be read from that member. One member's view is
 * never reported as the cluster's: the member may be the only one that is out.
 *
 * @module
 */
import { causesIn } from "../../model/causes.ts";
import type { RecordedMember } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import { quorumOf } from "../../model/quorum.ts";
import type { Wishes } from "../../playbook/contract/adopt.ts";
import { isNowhere } from "../../playbook/checks/discovery.ts";
import type { Adopter, Adopting, Refused } from "./adopt.ts";
import { type Host, hostForPlugin, probeHosts, type SshLogin } from "./probe.ts";
import { isOut, stop, whyUnread } from "./member_list.ts";
import { readYaml } from "./yaml.ts";

/** How the hosts of a cluster are checked. */
export interface Search {
  readonly fleet: Adopting["fleet"];
  readonly plugin: Adopter;
  readonly login: SshLogin;
  /** The SSH port of hosts that nobody named. */
  readonly port: number | undefined;
  readonly wishes: Wishes;
}

/** The other hosts in the lists of the named ones. */
export interface Peers {
  /** False if no named host has a list. */
  readonly listed: boolean;
  readonly running: readonly Host[];
  /** SSH reaches them, and the service does not run there. */
  readonly stopped: readonly Host[];
  readonly unreached: readonly Host[];
}

/** Checks the hosts that the files of `named` list, and those in the member lists that `seen` has. */
export async function checkPeers(
  { fleet, plugin: { name, adopt }, login, port, wishes }: Search,
  named: readonly Host[],
  seen?: Observation,
): Promise<Peers> {
  const read = (hosts: readonly Pick<Host, "name" | "asks">[], members: readonly RecordedMember[] = []) =>
    adopt.read(hosts.map(({ name, asks }, i) => ({ name, asks, member: members[i] })), wishes, readYaml);
  const own = read(named);
  const reported = Object.values(seen?.nodes ?? {}).flatMap((f) => f.view?.members ?? [])
    .filter((m) => m.role === "voter");
  const listed = [
    ...own.peers ?? [],
    ...read(reported.map((m) => ({ name: m.name, asks: undefined })), reported).addresses,
  ].flatMap((host) => host === undefined || isNowhere(host) ? [] : [host]);
  const others = [...new Set(listed)].filter((host) =>
    !own.addresses.includes(host) && !named.some((h) => h.place.host === host)
  );
  const places = others.map((host) => ({ name: host, place: { host, user: undefined, port } }));
  const probed = (await probeHosts(fleet, [{ name, probe: adopt.probe }], login, places)).map((h) =>
    hostForPlugin(name, h)
  );
  const hosts = probed.filter((h, i) => ![...named, ...probed.slice(0, i)].some((other) => isSame(h, other)));
  return {
    listed: listed.length > 0,
    running: hosts.filter(({ asks }) => asks !== undefined && adopt.runs(asks)),
    stopped: hosts.filter(({ asks }) => asks !== undefined && !adopt.runs(asks)),
    unreached: hosts.filter(({ asks }) => asks === undefined),
  };
}

/** One host may be reached by a name and by an address. */
const isSame = ({ asks: a }: Host, { asks: b }: Host): boolean =>
  a?.hostname !== undefined && a.hostname.out === b?.hostname?.out && a.processes?.out === b.processes?.out;

/** No checked member serves. The quorum is lost only if the members that could not be checked are too few to hold it. */
export function withoutQuorum(seen: Observation, { listed, stopped, unreached }: Peers): Refused {
  const checked = Object.values(seen.nodes);
  const causes = causesIn(seen);
  const cure = causes && `${causes.cure}. Then run init again`;
  const evidence = [
    whyUnread(seen),
    ...causes === undefined ? [] : [causes.evidence],
    ...stopped.map((h) => `${h.name}: the service does not run`),
    ...unreached.map((h) => `${h.name} could not be checked: ${h.trouble?.detail ?? "no answer"}`),
  ].join("; ");
  const unknown = unreached.length + checked.filter((f) => !isOut(f)).length;
  if (listed && unknown < quorumOf(checked.length + stopped.length + unreached.length, 0).needed) {
    return stop(
      `the cluster serves no reads, so its member list cannot be confirmed: ${evidence}`,
      cure ?? "bring members back until it serves writes, then try again",
      "quorumLost",
    );
  }
  return stop(
    `no member that was checked serves reads, and it is unknown whether the others hold the quorum: ${evidence}`,
    cure ?? "add --from HOST for each other member, with its SSH address. If no member " +
        "serves requests, the quorum is lost: bring members back first. Do not restart a member that still serves requests",
    "unreached",
  );
}

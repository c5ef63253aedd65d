/**
 * Probes the hosts that member lists and settings name.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { RecordedMember } from "../../model/facts/node.ts";
import type { Wishes } from "../../playbook/contract/adopt.ts";
import { isNowhere, processesOf } from "../../playbook/checks/discovery.ts";
import type { Adopter, Adopting, From, Refused } from "./types.ts";
import { hostForPlugin, notSeen, type Probed, type ProbedHost, probeHosts, type SshLogin } from "./probe.ts";
import { readYaml } from "./yaml.ts";

/** The settings for probing the hosts of a cluster. */
export interface Search {
  readonly fleet: Adopting["fleet"];
  readonly plugin: Adopter;
  readonly login: SshLogin;
  /** The hosts that the operator has named with `--from`. Other hosts are reached on the SSH port of the first one. */
  readonly from: readonly From[];
  readonly wishes: Wishes;
}

/** The members' addresses may be on a separate service network, on which SSH is not reachable. */
export const OTHER_ADDRESS_ADVICE: AdviceText = advise({
  if: "SSH reaches that host at another address",
  again: "init",
  with: "that address as an additional --from HOST",
});

/** A probed host, with the answers for the service. */
export function hostOf({ plugin: { name, adopt }, wishes }: Search, probed: Probed): ProbedHost {
  const host = hostForPlugin(name, probed);
  const { asks } = host;
  if (asks === undefined) return host;
  const processes = processesOf(asks);
  const isOtherUnit = wishes.unit !== undefined && processes.length > 0 &&
    processes.every(({ where, unit }) => where === "host" && unit !== wishes.unit);
  return adopt.runs(asks) && !isOtherUnit ? host : { ...host, isStopped: true };
}

/** The host in a member's peer URL. */
export const addressOf = ({ plugin, wishes }: Search, member: RecordedMember): string | undefined =>
  plugin.adopt.read([{ name: member.name, asks: undefined, member }], wishes, readYaml).addresses[0];

/** What the settings of one host say: its own address, and those of its peers. */
const settingsOf = ({ plugin, wishes }: Search, { name, asks }: ProbedHost) =>
  plugin.adopt.read([{ name, asks, member: undefined }], wishes, readYaml);

/** Whether this host is known under this address. */
export const isAt = (search: Search, host: ProbedHost, address: string | undefined): boolean =>
  address !== undefined &&
  [host.place.host, ...host.aliases ?? [], settingsOf(search, host).addresses[0]].includes(address);

/** The addresses that belong to no known host, from `listed` and from the peers in the known hosts' settings. */
export function newAddresses(
  search: Search,
  known: readonly ProbedHost[],
  listed: readonly (string | undefined)[] = [],
): readonly string[] {
  const addresses = new Set([...listed, ...known.flatMap((host) => settingsOf(search, host).peers ?? [])]);
  const isNew = (address: string): boolean =>
    !isNowhere(address) && !known.some((host) => isAt(search, host, address));
  return [...addresses].filter((address) => address !== undefined).filter(isNew);
}

/**
 * Probes the new hosts at the `listed` addresses and among the known hosts' peers. Returns the known hosts, followed by
 * the new ones.
 */
export async function withPeers(
  search: Search,
  known: readonly ProbedHost[],
  listed: readonly (string | undefined)[] = [],
): Promise<readonly ProbedHost[]> {
  const others = newAddresses(search, known, listed);
  const hosts = [...known];
  for (const host of await probe(search, others.map((address) => ({ name: address, address })))) {
    const at = hosts.findIndex((other) => isSame(host, other));
    const same = hosts[at];
    if (same === undefined) hosts.push(host);
    else hosts[at] = { ...same, aliases: [...same.aliases ?? [], host.place.host] };
  }
  return hosts;
}

async function probe(
  search: Search,
  places: readonly { readonly name: string; readonly address: string }[],
): Promise<readonly ProbedHost[]> {
  const { fleet, plugin: { name, adopt }, login, from } = search;
  const targets = places.map(({ name, address }) => ({
    name,
    place: { host: address, user: undefined, port: from[0]?.port },
  }));
  return (await probeHosts(fleet, [{ name, probe: adopt.probe }], login, targets)).map((host) =>
    hostOf(search, host)
  );
}

/** Whether two probes have reached the same host, for example once by name and once by address. */
export function isSame({ asks: first }: ProbedHost, { asks: second }: ProbedHost): boolean {
  if (first?.hostname === undefined) return false;
  return first.hostname.out === second?.hostname?.out && first.machine?.out === second.machine?.out;
}

/**
 * The hosts of these members, in their order. Those that are not among `known` are probed at their addresses in the member list. A
 * host that is down still gets an entry.
 */
export async function hostsOfMembers(
  search: Search,
  known: readonly ProbedHost[],
  members: readonly RecordedMember[],
): Promise<readonly ProbedHost[] | Refused> {
  const unprobed = members.filter((m) => !known.some((host) => host.member?.id === m.id));
  const withoutAddress = unprobed.filter((m) => addressOf(search, m) === undefined);
  if (withoutAddress.length > 0) {
    return {
      kind: "unkeepable",
      remarks: withoutAddress.map((member) => ({
        kind: "stop",
        evidence: `the host of ${memberLabel(member)} cannot be found from its peer URL ${
          member.peerUrls.join(",")
        }`,
        unblock: advise({ to: "name its host as well", addFlags: "--from HOST" }),
      })),
    };
  }
  const places = unprobed.map((member) => {
    const address = addressOf(search, member) ?? "";
    return { name: `${memberLabel(member)} at ${address}`, address };
  });
  const found = (await probe(search, places)).flatMap((host, index) => {
    const member = unprobed[index];
    return member === undefined ? [] : [{ ...host, member }];
  });
  const hosts = members.flatMap((m) => [...known, ...found].find((host) => host.member?.id === m.id) ?? []);
  return refusedLogins(hosts) ?? hosts;
}

/**
 * Refuses if a host has rejected the SSH connection for a reason that the operator can fix at once, such as a host key
 * or a login.
 */
export function refusedLogins(hosts: readonly ProbedHost[]): Refused | undefined {
  const refusing = hosts.filter((host) => host.trouble !== undefined && host.trouble.code !== "unreachable");
  return refusing.length === 0 ? undefined : {
    kind: "unreached",
    hosts,
    remarks: refusing.flatMap(notSeen).map((remark) => ({
      ...remark,
      unblock: advise(remark.unblock, "alternatively", OTHER_ADDRESS_ADVICE),
    })),
  };
}

const memberLabel = (member: RecordedMember): string =>
  `member ${member.name === "" ? member.id : member.name}`;

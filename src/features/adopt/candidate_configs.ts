/**
 * Builds the candidate configs for an existing cluster. There can be several, because only a check shows which
 * credentials work.
 *
 * @module
 */
import type { Search } from "./peers.ts";
import type { Discovered, SetupObstacle, SetupProblem, Wishes } from "../../playbook/contract/adopt.ts";
import type { Adopter, From } from "./types.ts";
import type { ProbedHost, SshLogin } from "./probe.ts";
import { namesFor, serviceName, shortName } from "./names.ts";
import { type AdoptedNode, adoptedText } from "./render.ts";
import { forCluster, isNowhere } from "../../playbook/checks/discovery.ts";
import { separateClusters } from "./separate_clusters.ts";
import { guessedHosts, stopsAmong } from "./stopped_member.ts";
import { withoutOverridden, withOverrides } from "./overrides.ts";
import { readYaml } from "./yaml.ts";

interface CandidateConfigs {
  /**
   * The text of each candidate config, the likeliest first. Empty if no config would leave the cluster unchanged;
   * `remarks` then has the reason.
   */
  readonly texts: readonly string[];
  /** The names of the hosts' nodes, in the order of the hosts. */
  readonly names: readonly string[];
  readonly remarks: readonly SetupProblem[];
  /** The stopped hosts whose options are copied from the other hosts, each with the problems of its own set-up. */
  readonly guessed: ReadonlyMap<ProbedHost, readonly SetupObstacle[]>;
}

/**
 * Builds the candidate configs. Pure. `unconfirmed` says where the member list comes from, if no quorum has confirmed
 * it.
 */
export function candidateConfigs(
  plugin: Adopter,
  from: readonly From[],
  login: SshLogin,
  hosts: readonly ProbedHost[],
  wishes: Wishes,
  unconfirmed?: string,
): CandidateConfigs {
  const guessed = guessedHosts(plugin.adopt, hosts, wishes);
  const readAs = (names: readonly string[]) => readHosts({ plugin, wishes }, hosts, names, guessed);
  const { addresses, problems: before, standalone = [] } = readAs(hosts.map((host) => host.name));
  // If every host is a standalone server, report that once. Following the advice for one standalone server on each of
  // them would create several clusters.
  const isSplit = hosts.length > 1 && hosts.every(({ name }) => standalone.includes(name));
  const stops = isSplit ? [separateClusters(standalone)] : forCluster(stopsAmong(before));
  if (stops.length > 0) return { texts: [], names: [], remarks: stops, guessed };
  const names = nodeNames(from, hosts, addresses);
  // Read again, so that options and remarks use the node names of the config.
  const { options, nodeOptions, problems } = readAs(names);
  const remarks = forCluster(problems);
  const nodes = hosts.map((host, index): AdoptedNode => ({
    name: names[index] ?? host.name,
    host: host.place.host,
    address: host.newAddress ?? addresses[index] ?? host.place.host,
    port: host.place.port,
    comment: commentOf(host, guessed.has(host)),
  }));
  const service = serviceName(plugin.name, wishes);
  const config = {
    from: from.map((f) => f.text),
    login,
    nodes,
    service,
    plugin: plugin.file ?? plugin.name,
    remarks,
    unconfirmed,
  };
  return {
    texts: options.map((candidate, index) =>
      adoptedText({
        ...config,
        options: withOverrides(candidate, wishes),
        nodeOptions: withoutOverridden(nodeOptions?.[index] ?? {}, wishes),
      })
    ),
    names,
    remarks,
    guessed,
  };
}

/**
 * Read-only configs for checking hosts that cannot be adopted. The first valid one is used. The first has the options
 * that the plugin has found, the second only the unit, and the last only defaults.
 */
export function provisionalConfigs(
  search: Search,
  hosts: readonly ProbedHost[],
  unit: string,
): Pick<CandidateConfigs, "names" | "texts"> {
  const { plugin, from, login, wishes } = search;
  const { addresses } = readHosts(search, hosts, hosts.map(({ name }) => name));
  const names = nodeNames(from, hosts, addresses);
  const { options, nodeOptions } = readHosts(search, hosts, names);
  const nodes = hosts.map(({ name, place: { host, port } }, index): AdoptedNode => {
    const address = addresses[index] ?? host;
    const isUsable = !isNowhere(address) && addresses.indexOf(address) === addresses.lastIndexOf(address);
    return { name: names[index] ?? name, host, address: isUsable ? address : host, port, comment: "" };
  });
  const texts = [...options, { unit }, {}].map((candidate, index) =>
    adoptedText({
      from: [],
      login,
      nodes,
      service: serviceName(plugin.name, wishes),
      plugin: plugin.file ?? plugin.name,
      remarks: [{ kind: "readOnly", evidence: "the cluster cannot be adopted", unblock: "" }],
      unconfirmed: "the settings or identity records on the hosts",
      options: withOverrides(candidate, wishes),
      nodeOptions: withoutOverridden(nodeOptions?.[index] ?? {}, wishes),
    })
  );
  return { names, texts };
}

/** What the plugin finds on these hosts under these names, without the answers of the `guessed` hosts. */
function readHosts(
  { plugin, wishes }: Pick<Search, "plugin" | "wishes">,
  hosts: readonly ProbedHost[],
  names: readonly string[],
  guessed?: CandidateConfigs["guessed"],
): Discovered {
  const found = hosts.map((host, index) => ({
    name: names[index] ?? "",
    asks: guessed?.has(host) ? undefined : host.asks,
    member: host.member,
  }));
  return plugin.adopt.read(found, wishes, readYaml);
}

const nodeNames = (
  from: readonly From[],
  hosts: readonly ProbedHost[],
  addresses: Discovered["addresses"],
): readonly string[] =>
  namesFor(hosts.map(({ asks, member, place }, index) => [
    shortName(asks?.hostname?.out),
    from.find(({ host }) => host === place.host)?.host,
    member?.name,
    addresses[index],
    place.host,
  ]));

function commentOf({ member, trouble, isStopped }: ProbedHost, isGuessed: boolean): string {
  const identity = identityText(member);
  if (isGuessed) return `${identity}; NOT RUNNING, so it has the options of the other members`;
  if (isStopped) return `${identity}; NOT RUNNING, so its options come from its unit`;
  return trouble === undefined
    ? identity
    : `${identity}; NOT CHECKED over SSH, so this is a guess from its peer URL`;
}

function identityText(member: ProbedHost["member"]): string {
  if (member === undefined) return "UNCONFIRMED member";
  return member.name === "" ? `member ${member.id}, never started` : `member ${member.name}, ${member.id}`;
}

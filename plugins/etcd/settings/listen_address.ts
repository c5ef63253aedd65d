/**
 * Where a member listens if its node has a host name. etcd binds only to IP addresses, and has no login by default. A wildcard
 * would therefore open the data to every network of the host, so Quorate writes one only if the config or the peers have it.
 *
 * Nothing records which clusters Quorate has created. A founder gets the addresses of its name, and every later member listens
 * as its peers do (listen_like_peers.ts). So a cluster that listens on all addresses keeps doing so.
 *
 * @module
 */
import { canonicalIp, isAnyAddress, isLoopbackAddress, type NodeFacts } from "quorate";
import { hostIn } from "../options.ts";

type Addresses = NodeFacts["addresses"];

/** The host's own addresses at which its peers reach it by its name. None if the host does not show them, as behind NAT. */
export function addressesOfName(addresses: Addresses): readonly string[] {
  if (addresses === undefined) return [];
  if (addresses.named.length > 0 || !addresses.loopback?.length) return addresses.named;
  // Debian's /etc/hosts hides what the peers resolve. A host with only one address can be reached at no other.
  const ipv4 = addresses.all.filter((address) => !address.includes(":"));
  const candidates = ipv4.length > 0 ? ipv4 : addresses.all;
  return candidates.length === 1 ? candidates : [];
}

/** The host of a URL with the slashes before it: `//10.0.0.1` or `//[fd00::1]`. */
const URL_HOST = /\/\/(\[.*\]|[^:/]*)/;

export const atHost = (url: string, host: string): string =>
  url.replace(URL_HOST, `//${host.includes(":") ? `[${canonicalIp(host)}]` : host}`);

/** Replaces the wildcard in these comma-separated URLs by each of the hosts. Without hosts, the wildcard stays. */
export function boundTo(urls: string, hosts: readonly string[]): string {
  if (hosts.length === 0) return urls;
  const bound = urls.split(",").flatMap((url) =>
    isAnyAddress(hostIn(url) ?? "-") ? [...new Set(hosts)].map((host) => atHost(url, host)) : url
  );
  return bound.join(",");
}

/**
 * The hosts at which a member serves clients, given those for its peers. Commands on the node use its name, which a certificate
 * requires, so the member also listens on the loopback address to which that name may resolve there.
 */
export function clientHosts(peerHosts: readonly string[], addresses: Addresses): readonly string[] {
  if (peerHosts.length === 0 || peerHosts.some(isAnyAddress)) return peerHosts;
  return [...peerHosts, "127.0.0.1", ...addresses?.loopback ?? []];
}

/** The hosts of these comma-separated URLs. None if they are all local, as in the defaults of a package. */
export function listenedHosts(urls: string | undefined): readonly string[] {
  const hosts = urls?.split(",").flatMap((url) => hostIn(url.trim()) || []) ?? [];
  return hosts.every(isLoopbackAddress) ? [] : hosts;
}

/**
 * Finds the URLs of an existing member, and the hosts of its peers.
 *
 * @module
 */
import { type Discovered, isNowhere, type RecordedMember } from "quorate";
import { etcdOptions } from "../options_spec.ts";
import type { FoundEtcd } from "./discovery.ts";
import type { MemberHost, Url } from "./host_options.ts";

const LOOPBACK_HOST = /^(localhost$|127\.|::1$)/;

/** The member runs, and both advertises and accepts peer connections only on a loopback address. */
export function isStandalone({ etcd, peer }: MemberHost): boolean {
  if (etcd === undefined || etcd.isSilent || peer === undefined || !isNowhere(peer.host)) return false;
  const listening = etcd.settings.ETCD_LISTEN_PEER_URLS?.split(",") ?? [];
  return listening.every((url) => LOOPBACK_HOST.test(preferredUrl([url])?.host ?? ""));
}

/** The URLs in the member list, or else those in the settings. */
export function urlsOf(
  member: RecordedMember | undefined,
  etcd: FoundEtcd | undefined,
): Pick<MemberHost, "peer" | "client"> {
  const configured = (port: number, ...keys: readonly string[]): readonly string[] => {
    if (etcd === undefined) return [];
    const urls = keys.flatMap((key) => etcd.settings[key]?.split(",") ?? []);
    // Without these settings, etcd uses localhost.
    return urls.length > 0 ? urls : [`http://localhost:${port}`];
  };
  return {
    peer: preferredUrl(
      member?.peerUrls ??
        configured(etcdOptions.peerPort.default, "ETCD_INITIAL_ADVERTISE_PEER_URLS", "ETCD_LISTEN_PEER_URLS"),
    ),
    client: clientUrlOf(
      [...member?.clientUrls ?? [], ...etcd?.settings.ETCD_ADVERTISE_CLIENT_URLS?.split(",") ?? []],
      etcd?.settings.ETCD_LISTEN_CLIENT_URLS?.split(",") ?? [],
    ) ?? preferredUrl(configured(etcdOptions.clientPort.default, "ETCD_LISTEN_CLIENT_URLS")),
  };
}

/**
 * Chooses an advertised URL whose scheme and port the member listens on. Other URLs may belong to a proxy, or
 * be wrong. The member list has no client URLs before the first election.
 */
function clientUrlOf(advertised: readonly string[], listening: readonly string[]): Url | undefined {
  const schemeAndPort = (text: string): string => {
    const url = preferredUrl([text]);
    return `${url?.scheme}:${url?.port}`;
  };
  const served = listening.map(schemeAndPort);
  return preferredUrl(advertised.filter((url) => served.length === 0 || served.includes(schemeAndPort(url))));
}

/** The hosts of the initial cluster. Without a quorum there is no member list, so only the settings name the peers. */
export function peersOf(hosts: readonly MemberHost[]): Pick<Discovered, "peers"> {
  const urls = hosts.flatMap(({ etcd }) => {
    const { ETCD_INITIAL_CLUSTER = "", ETCD_INITIAL_ADVERTISE_PEER_URLS: ownUrls, ETCD_NAME } =
      etcd?.settings ??
        {};
    const entries = ETCD_INITIAL_CLUSTER.split(",").map((entry) => entry.split("="));
    // One member may have several URLs. But an entry with this member's name and a URL that it does not advertise
    // belongs to another host with the same name.
    const isClone = ([name, url = ""]: readonly string[]): boolean =>
      name === ETCD_NAME && ownUrls?.includes(url) === false;
    const byMember = Map.groupBy(entries, (entry) => isClone(entry) ? entry : entry[0]);
    return [...byMember.values()].map((memberEntries) =>
      preferredUrl(memberEntries.map(([, url = ""]) => url))
    );
  });
  const peers = new Set(urls.flatMap((url) => url?.host ?? []));
  return peers.size > 1 ? { peers: [...peers] } : {};
}

/** The first URL that other hosts can use, or else the first valid one. */
function preferredUrl(texts: readonly string[]): Url | undefined {
  const urls = texts.flatMap((text) => parseUrl(text) ?? []);
  return urls.find(({ host }) => !isNowhere(host)) ?? urls[0];
}

const MAX_PORT = 65535;
/** Captures the scheme, an IPv6 address or another host, and the port: `https://[fd00::1]:2380`, `http://n1:2380/`. */
const URL_PARTS = /^(https?):\/\/(?:\[([0-9A-Fa-f:.]{2,45})\]|([A-Za-z0-9_.-]{1,253})):(\d{1,5})\/?$/;

/** Parses a URL. Returns undefined unless both the host and the port are valid in a config. */
function parseUrl(text: string): Url | undefined {
  const [, scheme, ipv6, name, digits] = URL_PARTS.exec(text.trim()) ?? [];
  const host = ipv6 ?? name ?? "";
  const port = Number(digits);
  if (!/^[A-Za-z0-9_:]/.test(host) || port < 1 || port > MAX_PORT) return undefined;
  return { scheme: scheme === "https" ? "https" : "http", host, port };
}

/**
 * The client addresses of a service, in the formats that clients read.
 *
 * @module
 */
import type { Member } from "../facts/observation.ts";

interface Listing {
  readonly service: string;
  /** The members with their client URLs, in a stable order. */
  readonly members: readonly { readonly name: string; readonly urls: readonly string[] }[];
}

const firstUrls = ({ members }: Listing): readonly string[] => members.flatMap(({ urls }) => urls[0] ?? []);
/** Reduces a client URL to `HOST:PORT`, by removing etcd's scheme (`https://`) or Ceph's protocol (`v2:`) and nonce. */
const withoutScheme = (url: string): string => url.replace(/^(?:[a-z]+:\/\/|v\d:)/, "").replace(/\/\d*$/, "");
const json = (value: unknown): string => JSON.stringify(value, undefined, 2);

function patroniSection(listing: Listing): string {
  const urls = firstUrls(listing);
  const protocol = /^(https?):/.exec(urls[0] ?? "")?.[1];
  const head = protocol === undefined ? "zookeeper:" : `etcd3:\n  protocol: ${protocol}`;
  const hosts = urls.map((url) => `    - "${withoutScheme(url)}"`).join("\n");
  return `${head}\n  hosts:\n${hosts}`;
}

const FORMATS = {
  text: (listing: Listing) => firstUrls(listing).join("\n"),
  json: (listing: Listing) =>
    json({ service: listing.service, endpoints: firstUrls(listing), members: listing.members }),
  etcdctl: (listing: Listing) => firstUrls(listing).join(","),
  "kube-apiserver": (listing: Listing) => `--etcd-servers=${firstUrls(listing).join(",")}`,
  patroni: patroniSection,
  zookeeper: (listing: Listing) => firstUrls(listing).map(withoutScheme).join(","),
  mon_host: ({ members }: Listing) =>
    `mon_host = ${members.map(({ urls }) => `[${urls.join(",")}]`).join(" ")}`,
  file_sd: ({ service, members }: Listing) =>
    json(
      members.map(({ name, urls }) => ({
        targets: urls.slice(0, 1).map(withoutScheme),
        labels: { service, node: name },
      })),
    ),
} as const;

export type EndpointFormat = keyof typeof FORMATS;
export const endpointFormats: readonly EndpointFormat[] = Object.keys(FORMATS).filter(
  (name): name is EndpointFormat => Object.hasOwn(FORMATS, name),
);

/** The URL prefix that a format requires. Formats that are not listed accept any address. */
const SCHEMES: Partial<Record<EndpointFormat, RegExp>> = {
  etcdctl: /^https?:/,
  "kube-apiserver": /^https?:/,
  mon_host: /^v\d:/,
};

/** Why `endpointsText` gives no list, and what to do. */
export const noEndpoints = (format: EndpointFormat): string =>
  `a voter has no client address that can be written in the format ${format}; check the format, and see \`quorate status\``;

const LOCAL = /^(?:localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])(?::\d+)?$/;

/**
 * Formats the client addresses of all voters, healthy or not. Clients fail over automatically, and a list that followed
 * the members' health would reload the clients at every reboot.
 *
 * Undefined if a voter has no address that a client can use, since the list would be incomplete. `addressOf` gives a
 * node's address, for members that advertise only a local address.
 */
export function endpointsText(
  service: string,
  members: readonly Member[],
  format: EndpointFormat,
  addressOf: (node: string) => string | undefined,
): string | undefined {
  const listed = members.filter(({ role, name }) => role === "voter" && name !== "")
    .map(({ node, name, clientUrls }) => ({
      name: node ?? name,
      urls: remoteUrls(clientUrls, addressOf(node ?? "")),
    }))
    .sort((one, other) => one.name < other.name ? -1 : 1);
  const isComplete = listed.length > 0 &&
    listed.every(({ urls: [url] }) => url !== undefined && (SCHEMES[format]?.test(url) ?? true));
  return isComplete ? `${FORMATS[format]({ service, members: listed })}\n` : undefined;
}

/**
 * The URLs that other hosts can use. If all URLs are local, returns the first URL with the node's `address` as its
 * host.
 */
function remoteUrls(urls: readonly string[], address: string | undefined): readonly string[] {
  const remote = urls.filter((url) => !LOCAL.test(withoutScheme(url)));
  const [first] = urls;
  if (remote.length > 0 || address === undefined || first === undefined) return remote;
  const localHost = withoutScheme(first).replace(/:\d+$/, "");
  return [first.replace(localHost, address.includes(":") ? `[${address}]` : address)];
}

/** One entry of `publish:`. */
export interface Publication {
  /** The output format. `ansible` writes an Ansible inventory of the members. */
  readonly format: EndpointFormat | "ansible";
  /** An absolute path on the management node. */
  readonly file?: string;
  /** A command that runs after the file is written. It gets the list on its standard input. */
  readonly command?: readonly string[];
}

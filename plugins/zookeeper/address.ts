/**
 * Normalizes server addresses, so that they can be compared. ZooKeeper returns IPv6 addresses in Java's
 * format: `fd00::14` becomes `fd00:0:0:0:0:0:0:14`.
 *
 * @module
 */
import type { NodeFacts } from "quorate";

/**
 * Normalizes a host: a name to lower case, an IPv6 address to its short form, and an IPv4-mapped address to
 * IPv4.
 */
export function plainHost(host: string): string {
  if (!host.includes(":")) return host.toLowerCase();
  const address = `http://[${host.replace(/%.*$/, "")}]`;
  if (!URL.canParse(address)) return host.toLowerCase();
  const six = new URL(address).hostname.slice(1, -1);
  const four = /^::ffff:([0-9a-f]+):([0-9a-f]+)$/.exec(six)?.slice(1).map((word) => parseInt(word, 16));
  return four?.flatMap((word) => [word >> 8, word & 255]).join(".") ?? six;
}

/** Whether the host is a wildcard: `0.0.0.0`, or `::` in any spelling. */
export const isWildcard = (host: string | undefined): boolean =>
  host !== undefined && /^(0\.0\.0\.0|::)$/.test(plainHost(host));

export const bracketed = (host: string): string => host.includes(":") ? `[${host}]` : host;

/** The host in `HOST:PORT…`, where IPv6 addresses have brackets. */
export const hostIn = (address: string): string =>
  /^(?:\[([^\]]+)\]|([^:]+)):/.exec(address)?.slice(1).find((one) => one !== undefined) ?? address;

/** Normalizes the host in `HOST:PORT…`. */
export const plainAddress = (address: string): string =>
  address.replace(/^(\[[^\]]+\]|[^:]+)(?=:)/, () => bracketed(plainHost(hostIn(address))));

/** Formats a host as Java does, with IPv6 addresses written in full. */
export function javaHost(host: string): string {
  const plain = plainHost(host);
  const [before = "", after] = plain.split("::").map((part) => part === "" ? [] : part.split(":"));
  if (!plain.includes(":") || after === undefined || typeof before === "string") return plain;
  return [...before, ...Array<string>(8 - before.length - after.length).fill("0"), ...after].join(":");
}

/** The addresses of the server on `target` in the zoo.cfg of `source`. Its line is `HOST:PORT:PORT|…[:ROLE][;CLIENT]`. */
export function listedAddresses(
  source: NodeFacts,
  { data: { identity } }: NodeFacts,
): readonly string[] | undefined {
  if (typeof identity === "string") return undefined;
  return source.settings?.[`server.${identity.memberId}`]?.replace(/(:(participant|observer))?(;.*)?$/, "")
    .split("|");
}

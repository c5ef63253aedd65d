/**
 * Addresses of servers, comparable however they were written. ZooKeeper gives IPv6 addresses back as Java writes them:
 * `fd00::14` as `fd00:0:0:0:0:0:0:14`.
 *
 * @module
 */
import type { NodeFacts } from "quorate";

/** A host in one spelling: names in lower case, IPv6 addresses in their short form, and those that stand for IPv4 as that. */
export function plainHost(host: string): string {
  if (!host.includes(":")) return host.toLowerCase();
  const address = `http://[${host.replace(/%.*$/, "")}]`;
  if (!URL.canParse(address)) return host.toLowerCase();
  const six = new URL(address).hostname.slice(1, -1);
  const four = /^::ffff:([0-9a-f]+):([0-9a-f]+)$/.exec(six)?.slice(1).map((word) => parseInt(word, 16));
  return four?.flatMap((word) => [word >> 8, word & 255]).join(".") ?? six;
}

/** The host stands for all addresses: `0.0.0.0`, or `::` in any spelling. */
export const isWildcard = (host: string | undefined): boolean =>
  host !== undefined && /^(0\.0\.0\.0|::)$/.test(plainHost(host));

export const bracketed = (host: string): string => host.includes(":") ? `[${host}]` : host;

/** The host in `HOST:PORT…`, where IPv6 addresses have brackets. */
export const hostIn = (address: string): string =>
  /^(?:\[([^\]]+)\]|([^:]+)):/.exec(address)?.slice(1).find((one) => one !== undefined) ?? address;

/** `HOST:PORT…` with its host in one spelling. */
export const plainAddress = (address: string): string =>
  address.replace(/^(\[[^\]]+\]|[^:]+)(?=:)/, () => bracketed(plainHost(hostIn(address))));

/** As Java writes it. */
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

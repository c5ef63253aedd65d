/**
 * The IP addresses that a host has, and whether its server is configured with another one.
 *
 * @module
 */
import { type Asks, outputOf } from "quorate";
import { isWildcard, plainHost } from "../address.ts";

export const isLoopback = (address: string): boolean => /^(127\.|::1$)/.test(address);
const isIpAddress = (host: string): boolean => /^[\d.]+$|:/.test(host);

/** The address in a line of /proc/net/fib_trie: `|-- 10.0.0.11`. */
const KERNEL_IPV4 = /(?<=\|-- )[\d.]+$/gm;
/** A line of /proc/net/if_inet6 begins with the address as 32 hexadecimal digits. */
const KERNEL_IPV6 = /^[0-9a-f]{32}/gm;

/** Puts a colon between groups of four digits. */
const withColons = (hex: string): string => hex.replace(/(.{4})(?!$)/g, "$1:");

/** Reads the answer of `zk_host_addresses`; undefined if there is none. */
export function hostAddresses({ addresses }: Asks): readonly string[] | undefined {
  const text = outputOf(addresses);
  if (text === undefined) return undefined;
  const ipv4 = text.match(KERNEL_IPV4) ?? [];
  const ipv6 = (text.match(KERNEL_IPV6) ?? []).map((hex) => plainHost(withColons(hex)));
  return [...ipv4, ...ipv6];
}

/**
 * Returns `own`, the host in a server's own line, if it is an IP address that the host does not have. `forwarded` is an address
 * at which the server is reached through NAT. Names and wildcards move with the host.
 */
export function staleAddress(
  asks: Asks,
  own: string | undefined,
  forwarded: string | undefined,
): string | undefined {
  if (own === undefined || !isIpAddress(own) || isWildcard(own) || isLoopback(own)) return undefined;
  if (forwarded !== undefined && plainHost(forwarded) === own) return undefined;
  return hostAddresses(asks)?.includes(own) === false ? own : undefined;
}

/**
 * IP addresses as text, as the kernel lists them, and as bits.
 *
 * The package `ipaddr.js` 2.5 is not used: it takes `::1.2.3.4` for `1.2.3.4`, and the name `1234` for an address.
 *
 * @module
 */

const IPV4 = /^\d+(\.\d+){3}$/;
/** An IPv4 address in IPv6 notation: `::ffff:a00:5` is 10.0.0.5. */
const MAPPED_IPV4 = /^::ffff:([0-9a-f]+):([0-9a-f]+)$/;

/** One spelling for each IP address, without brackets; undefined for a name. `/proc/net/if_inet6` has 32 hexadecimal digits. */
export function canonicalIp(host: string): string | undefined {
  if (IPV4.test(host)) return host;
  const isKernelForm = /^[0-9a-f]{32}$/i.test(host);
  const ipv6 = isKernelForm ? host.replace(/(.{4})(?!$)/g, "$1:") : host.replace(/^\[|\]$/g, "");
  if (!ipv6.includes(":")) return undefined;
  // The URL parser writes the shortest form.
  const shortest = URL.parse(`http://[${ipv6}]`)?.hostname.slice(1, -1);
  const mappedIpv4 = MAPPED_IPV4.exec(shortest ?? "");
  if (mappedIpv4 === null) return shortest;
  const words = mappedIpv4.slice(1).map((word) => parseInt(word, 16));
  return words.flatMap((word) => [word >> 8, word & 255]).join(".");
}

/** An address as `/proc/net/tcp` and `tcp6` write it: words of 32 bits, each with its lowest byte first. */
export function readKernelAddress(hex: string): string | undefined {
  if (!/^([0-9A-F]{8}|[0-9A-F]{32})$/.test(hex)) return undefined;
  const bytes = (hex.match(/.{8}/g) ?? []).flatMap((word) => word.match(/../g)?.toReversed() ?? []);
  return canonicalIp(bytes.length === 4 ? bytes.map((byte) => parseInt(byte, 16)).join(".") : bytes.join(""));
}

/** A listener on this host accepts connections at every address. */
export const isAnyAddress = (host: string): boolean =>
  host === "" || ["0.0.0.0", "::"].includes(canonicalIp(host) ?? "");

export const isLoopbackAddress = (host: string): boolean =>
  host === "localhost" || /^(127\.|::1$)/.test(canonicalIp(host) ?? "");

/** The address as a string of 32 or 128 binary digits. In IPv6, `::` stands for the missing zeros. */
function bitsOf(ip: string): string {
  const binary = (words: readonly string[], radix: number, width: number): string =>
    words.map((word) => parseInt(word, radix).toString(2).padStart(width, "0")).join("");
  if (!ip.includes(":")) return binary(ip.split("."), 10, 8);
  const [head = "", tail = ""] = ip.split("::").map((part) =>
    part === "" ? "" : binary(part.split(":"), 16, 16)
  );
  return head.padEnd(128 - tail.length, "0") + tail;
}

/** The length of the prefix that two canonical addresses share; -1 if only one is IPv6. */
export function commonBits(one: string, other: string): number {
  const bits = bitsOf(one);
  const otherBits = bitsOf(other);
  if (bits.length !== otherBits.length) return -1;
  const firstDifference = [...bits].findIndex((bit, index) => bit !== otherBits[index]);
  return firstDifference < 0 ? bits.length : firstDifference;
}

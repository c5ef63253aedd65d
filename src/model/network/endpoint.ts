/**
 * The hosts and ports in a service's member list.
 *
 * @module
 */

interface Endpoint {
  /** A host name or IP address. An IPv6 address is stored without brackets. */
  readonly host: string;
  readonly ports: readonly number[];
}

/**
 * Reads a peer URL that ends in `HOST:PORT`, or in several ports. Undefined for any other form, and for a wildcard address.
 *
 * @example
 * ```ts
 * import assert from "node:assert/strict";
 * import { endpointIn } from "./endpoint.ts";
 *
 * assert.deepEqual(endpointIn("https://[fd00::1]:2380"), { host: "fd00::1", ports: [2380] });
 * ```
 */
export function endpointIn(url: string): Endpoint | undefined {
  const [, bracketed, plain, ports] = /(?:\[([^\]]+)\]|([^\s:/[\]]+))((?::\d+)+)(?:\/\w*)?$/.exec(url) ?? [];
  const host = bracketed ?? plain;
  if (host === undefined || ports === undefined || /^[0.:]+$/.test(host)) return undefined;
  return { host, ports: ports.slice(1).split(":").map(Number) };
}

/** `HOST:PORT`, with an IPv6 address in brackets. */
export const hostAndPort = (host: string, port: number): string =>
  `${host.includes(":") ? `[${host}]` : host}:${port}`;

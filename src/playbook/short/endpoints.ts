/**
 * Converts between nodes and the URLs of a member list.
 *
 * @module
 */
import type { HostNode, RecordedMember } from "../../model/facts/node.ts";
import type { Member } from "../../model/facts/observation.ts";
import type { BaseOptions, Endpoint, OnNode, Spec } from "./spec.ts";

/** The end of a URL. Its groups are an IPv6 address in brackets, any other host, and the optional port. */
const HOST_AND_PORT = /(?:^|[:/@])(?:\[([\w:.%]+)\]|(\w[\w.-]*))(?::(\d+)(?:\/.*)?)?$/;

/** An address as the host of a URL (RFC 3986). */
export const urlHost = (address: string): string => address.includes(":") ? `[${address}]` : address;

export function endpointOf(spec: Spec, { name, address }: HostNode, { port }: BaseOptions): Endpoint {
  const host = urlHost(address);
  return { name, address, host, url: spec.url?.(host, port) ?? `${host}:${port}` };
}

export const onNode = (spec: Spec, node: HostNode, options: BaseOptions): OnNode<BaseOptions> => ({
  ...endpointOf(spec, node, options),
  options,
});

/** The host and the port in a member's URL, such as `tcp:10.0.0.1:6643`, `http://[::1]:2380/` or `10.0.0.1`. */
export function socketOf(
  member: RecordedMember | undefined,
): { readonly address: string | undefined; readonly port: number | undefined } {
  const [, bracketed, plain, port] = HOST_AND_PORT
    .exec(member?.peerUrls[0] ?? "") ?? [];
  return { address: bracketed ?? plain, port: port === undefined ? undefined : Number(port) };
}

export const endpointOfMember = (member: Member): Endpoint => ({
  name: member.node ?? member.id,
  address: socketOf(member).address ?? "",
  host: urlHost(socketOf(member).address ?? ""),
  url: member.peerUrls[0] ?? "",
});

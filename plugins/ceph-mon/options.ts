/**
 * The options of a service, and the names and addresses that follow from them. Ceph's packages name the unit and the data
 * directory after the monitor.
 *
 * @module
 */
import type { HostNode, OptionsOf, Placement, ServicePort } from "quorate";
import type { cephMonOptions } from "./options_spec.ts";

export type CephMonOptions = OptionsOf<typeof cephMonOptions>;

/** The name of a node's monitor, which is its member id. */
export const monitorOn = (node: Pick<HostNode, "name" | "formerId">, options: CephMonOptions): string =>
  node.formerId ?? options.ids[node.name] ?? node.name;

export const placeOf = (id: string): Placement => ({
  unit: `ceph-mon@${id}.service`,
  dataDir: `/var/lib/ceph/mon/ceph-${id}`,
});

const bracketed = (host: string): string => host.includes(":") && !host.startsWith("[") ? `[${host}]` : host;

/** Where a monitor listens, as monmaptool and clients take it: `[v2:10.0.0.11:3300,v1:10.0.0.11:6789]`. */
export function addressesOf(node: HostNode, options: CephMonOptions): string {
  const host = bracketed(node.address);
  const legacy = options.legacyPort === 0 ? "" : `,v1:${host}:${options.legacyPort}`;
  return `[v2:${host}:${options.port}${legacy}]`;
}

/** Monitors talk to each other by the protocol v2. Older clients need v1. */
export const portsOf = ({ port, legacyPort }: CephMonOptions): readonly ServicePort[] => [
  { port, use: "peer" },
  ...(legacyPort === 0 ? [] : [{ port: legacyPort, use: "client" } as const]),
];

/** The host in a monmap address, such as `v2:10.0.0.11:3300`. */
export const hostOf = (address: string): string | undefined =>
  /^(?:v[12]:)?\[?([^\]]+?)\]?:\d+(?:\/\d+)?$/.exec(address)?.[1];

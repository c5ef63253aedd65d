/**
 * What backups, repairs, recoveries and joins of Ceph's monitors need on a node.
 *
 * @module
 */
import { sh, type TestOn, voters } from "quorate";
import { type CephMonOptions, monitorOn, placeOf, portsOf } from "../options.ts";
import { osdNeeds } from "../recovery/osds.ts";
import { keyCommand } from "../settings/cephx.ts";

export { default as readinessShell } from "./tests.sh" with { type: "text" };

/** The readiness requirements of a healthy monitor. */
export const memberNeeds = (service: string, options: CephMonOptions): TestOn<"member"> => (node, seen) => {
  const id = monitorOn(node, options);
  const { dataDir } = placeOf(id);
  const monitors = voters(seen).flatMap((m) => m.clientUrls).join(",");
  const fix = `write the current key into that file; the monitor needs no restart: ${keyCommand(dataDir)}`;
  return [
    { id: "login", neededFor: ["repair", "replace"], test: sh`ceph_needs_login ${id} ${monitors} ${fix}` },
    {
      id: "store-tool",
      neededFor: ["backup", "recover", "restore"],
      ofRunningMember: true,
      test: sh`ceph_needs_store_tool`,
    },
    {
      id: "new-store",
      neededFor: ["verify", "repair", "recover", "restore"],
      test: sh`ceph_needs_new_store`,
    },
    {
      id: "snapshot-room",
      neededFor: ["backup"],
      test: sh`ceph_needs_room 2 /var/lib/quorate/${service}`,
    },
    { id: "recovery-room", neededFor: ["recover"], test: sh`ceph_needs_room 1 ${dataDir}/..` },
    { id: "own-files", neededFor: ["repair"], test: sh`ceph_needs_own_files` },
    ...osdNeeds(id, monitors, options),
  ];
};

/**
 * The readiness requirements of a joining node. Missing binaries and an incompatible release are reported by
 * the rules instead.
 */
export const joinNeeds = (options: CephMonOptions): TestOn<"join"> => (node, seen) => {
  const joins = { neededFor: ["replace", "repair"], atBootstrap: true } as const;
  return [
    { id: "ports", ...joins, test: sh`ceph_needs_ports ${portsOf(options).map(({ port }) => port)}` },
    { id: "unit", ...joins, test: sh`ceph_needs_unit` },
    ...seen.nodes[node.name]?.missing.length ? [] : [
      { id: "new-store", neededFor: ["replace"], test: sh`ceph_needs_new_store` } as const,
    ],
  ];
};

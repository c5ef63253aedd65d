/**
 * Derives the config that manages existing monitors without changing them. Containers of cephadm and Rook are not adopted:
 * these tools restart a monitor that is stopped.
 *
 * @module
 */
import {
  type Adopt,
  adoptWith,
  advise,
  type Discovered,
  followProcedure,
  type FoundHost,
  linesOf,
  type SetupProblem,
  type Wishes,
  withoutOwnUnit,
  type WrittenOptions,
} from "quorate";
import { monitorAt, nameInUnit, unitlessOn } from "./discovery.ts";
import text from "./probe.sh" with { type: "text" };
import check from "../check/check.sh" with { type: "text" };
import { isPlaceholder } from "../check/mon_status.ts";
import { hostOf } from "../options.ts";
import { monHostIn } from "../settings/mon_host.ts";
import settings from "../settings/effective.sh" with { type: "text" };
import { cephMonOptions } from "../options_spec.ts";

export const adoptMonitors: Adopt = adoptWith({
  probe: `${check}\n${settings}\n${text}`,
  runs: (asks) => (asks.processes?.out ?? "") !== "",
  unsupportedRelease({ status, release }) {
    const [, version, major] =
      /(?:ceph version |"version": *")((\d+)\.\d+\.\d+)/.exec((release ?? status)?.out ?? "") ?? [];
    return !(Number(major) < 14) ? undefined : {
      evidence: `Ceph ${version} is not supported, because its monitors lack the protocol msgr2`,
      unblock: advise({ upgrade: "to Ceph 16.2 or later first" }),
    };
  },
  unread: advise(
    { fix: "the reported error" },
    ".",
    {
      note:
        "Quorate queries the cluster with the `ceph` command, using the key in the monitor's data directory",
    },
  ),
  read,
});

interface MonitorHost {
  readonly name: string;
  /** The monitor's name. */
  readonly id: string | undefined;
  readonly peerUrls: readonly string[];
  /** The addresses of all monitors, from this monitor's map. */
  readonly inMap: readonly string[];
  readonly inConfig: readonly string[];
  readonly obstacle: SetupProblem | undefined;
}

function readHost(host: FoundHost, wishes: Wishes): MonitorHost {
  const { name, asks, member } = host;
  const result = asks && monitorAt(host, wishes);
  const isObstacle = result !== undefined && "kind" in result;
  const status = isObstacle ? undefined : result;
  const listed = status?.members ?? [];
  const map = listed.filter((monitor) => !isPlaceholder(monitor));
  const isMapComplete = listed.length > 0 && map.length === listed.length;
  const entry = member ?? map.find(({ id }) => id === status?.name);
  return {
    name,
    id: member?.id ?? status?.name ?? nameInUnit(host, wishes),
    peerUrls: entry?.peerUrls ?? [],
    inMap: map.flatMap(({ peerUrls }) => hostOf(peerUrls[0] ?? "") ?? []),
    // Use `mon_host` as a fallback, because a stopped monitor has its map only in its store, and a wiped
    // monitor has no map.
    inConfig: asks !== undefined && !isMapComplete ? monHostIn(asks) : [],
    obstacle: isObstacle ? result : undefined,
  };
}

function read(found: readonly FoundHost[], wishes: Wishes): Discovered {
  const hosts = found.map((host) => readHost(host, wishes));
  const obstacles = hosts.flatMap(({ obstacle }) => obstacle ?? []);
  const limits = [
    ...withoutOwnUnit("ceph-mon", found.flatMap(unitlessOn)),
    ...found.flatMap(foreignFileNotes),
  ];
  return {
    addresses: hosts.map(({ peerUrls }) => peerUrls.flatMap((url) => hostOf(url) ?? [])[0]),
    options: found.some(({ asks }) => asks !== undefined) ? [optionsOf(hosts)] : [],
    problems: obstacles.length > 0 ? obstacles : limits,
    peers: [
      ...new Set([...hosts.flatMap(({ inMap }) => inMap), ...hosts.flatMap(({ inConfig }) => inConfig)]),
    ],
  };
}

function optionsOf(hosts: readonly MonitorHost[]): WrittenOptions {
  const renamed = hosts.filter(({ id, name }) => id !== undefined && id !== name);
  // A single monitor may lack one of the two protocols. If no monitor has the legacy protocol v1,
  // `legacyPort` is 0, which turns it off.
  const urls = hosts.flatMap(({ peerUrls }) => peerUrls);
  const port = portOf(urls, "v2") ?? cephMonOptions.port.default;
  const legacyPort = portOf(urls, "v1") ?? 0;
  return {
    ...renamed.length > 0 && { ids: Object.fromEntries(renamed.map(({ name, id }) => [name, id])) },
    ...port !== cephMonOptions.port.default && { port },
    ...urls.length > 0 && legacyPort !== cephMonOptions.legacyPort.default && { legacyPort },
  };
}

/**
 * Reports unknown files in the data directory. They only block the creation of a new store, so they are no
 * obstacle to adoption.
 */
function foreignFileNotes({ name, asks }: FoundHost): readonly SetupProblem[] {
  const files = linesOf(asks?.strangers?.out);
  return files.length === 0 ? [] : [{
    kind: "note",
    host: name,
    evidence: `the monitor's data directory holds files that are not Ceph's: ${files.join(", ")}`,
    unblock: `Quorate cannot create a new store beside them, so ${
      followProcedure("move-file-aside", "for each")
    }`,
  }];
}

function portOf(addresses: readonly string[], version: "v1" | "v2"): number | undefined {
  const [port] = addresses.flatMap((a) => new RegExp(`^${version}:.*:(\\d+)(?:/\\d+)?$`).exec(a)?.[1] ?? []);
  return port === undefined ? undefined : Number(port);
}

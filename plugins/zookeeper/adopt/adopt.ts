/**
 * Derives the config that manages an existing ZooKeeper ensemble without changing it, and notes for the operator.
 *
 * @module
 */
import {
  type Adopt,
  adoptWith,
  advise,
  commonOptions,
  type Discovered,
  type FoundHost,
  isPath,
  launchVariables,
  type Wishes,
  withoutOwnUnit,
  type WrittenOptions,
} from "quorate";
import { isWildcard } from "../address.ts";
import { checkShell } from "../check/check.ts";
import damage from "../check/damage.sh" with { type: "text" };
import { loginShell } from "../check/sasl_login.ts";
import { launch } from "../launch.ts";
import { zookeeperOptions } from "../options_spec.ts";
import classPath from "./class_path.sh" with { type: "text" };
import { differencesOf, jaasFileOf } from "./differences.ts";
import { findZooKeeper, unsupportedRelease } from "./discovery.ts";
import { nameFor, unnamedData } from "./new_name.ts";
import { notesOf } from "./notes.ts";
import probe from "./probe.sh" with { type: "text" };
import { boundTo, type FoundServer, hasDynamicList, onlyByTls, ownLogDir } from "./server.ts";
import { listedHosts, locateServers, type ServerHost } from "./server_hosts.ts";
import { sharedFlags, sharedSettings } from "./shared_settings.ts";
import stopped from "./stopped.sh" with { type: "text" };
import { isEnsemble, limitsOf } from "./unsupported.ts";

export const adoptZooKeeper: Adopt = adoptWith({
  probe: launchVariables({ process: "java", launch }, stopped) +
    `${launch.directories}\n${checkShell}\n${damage}\n${loginShell}\n${classPath}\n${stopped}\n${probe}`,
  unsupportedRelease,
  runs: (asks) => (asks.processes?.out ?? "") !== "",
  unread: advise(
    { fix: "the reported error" },
    ".",
    { note: "Quorate needs the four-letter word `srvr`, and permission to read /zookeeper/config" },
  ),
  // Quorate changes nothing until the ensemble has a name, and for that all voters must serve (ensemble_name.ts).
  rejoin: advise(
    ".",
    { if: "the list of the others lacks such a server", omitFlags: "--from for its host" },
    "and",
    { again: "init" },
    "andThen",
    { addMember: "that node" },
    "otherwise",
    { once: "its data is aside", add: ["`myid` and an empty version-2", "its data directory"] },
    ",",
    { write: ["the list of the others and db.autocreate=false", "its zoo.cfg"] },
    "and",
    { start: "it while the others serve" },
    "then",
    { again: "init" },
  ),
  keepingSettings: { configureMembers: "false" },
  read,
});

function read(found: readonly FoundHost[], wishes: Wishes): Discovered {
  const results = found.map(({ name, asks }) => asks && findZooKeeper(name, asks, wishes));
  const unreadable = results.flatMap((result) => result && "kind" in result ? result : []);
  const hosts = locateServers(
    found,
    results.map((result) => result && "kind" in result ? undefined : result),
  );
  const servers = hosts.flatMap(({ zk }) => zk ?? []);
  const locations = {
    addresses: hosts.map(({ peer }) => isWildcard(peer?.host) ? undefined : peer?.host),
    peers: listedHosts(servers),
    standalone: isEnsemble(servers) ? [] : hosts.filter(({ zk }) => zk !== undefined).map(({ name }) => name),
  };
  const [first] = servers;
  if (first === undefined) return { ...locations, options: [], problems: unreadable };

  const ensemble = nameFor(hosts, found);
  const { settings, notes } = sharedSettings(servers, wishes);
  const { options: common, nodeOptions } = commonOptions(
    hosts.map((host) => ({ name: host.name, options: ownOptions(host) })),
  );
  const clientSasl = hosts.flatMap((host) => jaasFileOf(host, wishes) ?? [])[0];
  const options: WrittenOptions = {
    ...ensembleOptions(common, first, servers, clientSasl),
    ...ensemble !== undefined && { ensemble, ...unnamedData(hosts) },
    ...Object.keys(settings).length > 0 && { settings },
  };
  const config = { ...locations, options: [options], nodeOptions: [nodeOptions] };

  const limits = hosts.flatMap(({ name, zk }) =>
    zk === undefined ? [] : limitsOf(zk, wishes, servers).map((limit) => ({ ...limit, host: name }))
  );
  const stops = [...unreadable, ...limits.filter(({ kind }) => kind === "stop")];
  if (stops.length > 0) return { ...config, problems: stops };
  const problems = [
    ...withoutOwnUnit("ZooKeeper", servers.flatMap(({ unitless }) => unitless ?? [])),
    ...limits,
    ...differencesOf(hosts, first, wishes),
    ...notes,
    ...notesOf(hosts, ensemble, wishes),
  ];
  return { ...config, problems };
}

/** The options that may differ between hosts. */
const ownOptions = ({ zk, peer, clientPort }: ServerHost): WrittenOptions => ({
  unit: zk?.unit,
  dataDir: [zk?.settings.dataDir].find(isPath),
  dataLogDir: [zk && ownLogDir(zk)].find(isPath),
  config: zk?.config,
  clientPort,
  quorumPort: peer?.quorumPort,
  electionPort: peer?.electionPort,
  user: zk?.user,
  java: zk && (zk.java ?? zookeeperOptions.java.default),
  classPath: zk?.classPath,
});

type OptionWithDefault = "clientPort" | "quorumPort" | "electionPort" | "user" | "java" | "classPath";

/** The options for all hosts, in the order of the config. `common` is what the hosts share of their own options. */
function ensembleOptions(
  common: WrittenOptions,
  first: FoundServer,
  servers: readonly FoundServer[],
  clientSasl: string | undefined,
): WrittenOptions {
  const ifSet = (...names: readonly string[]): WrittenOptions =>
    Object.fromEntries(
      names.filter((name) => common[name] !== undefined).map((name) => [name, common[name]]),
    );
  const unlessDefault = (...names: readonly OptionWithDefault[]): WrittenOptions =>
    ifSet(...names.filter((name) => common[name] !== zookeeperOptions[name].default));
  const jvm = sharedFlags(servers);
  return {
    ...ifSet("unit", "dataDir", "dataLogDir", "config"),
    ...servers.some(({ script }) => script !== undefined) && { initScript: true },
    ...!hasDynamicList(first) && { membership: "static" },
    ...unlessDefault("clientPort"),
    ...servers.some((zk) => boundTo(zk) !== undefined) && { clientPortBound: true },
    ...onlyByTls(first) && { clientTls: true },
    ...clientSasl && { clientSasl },
    ...unlessDefault("quorumPort", "electionPort", "user", "java", "classPath"),
    ...jvm && { jvm },
  };
}

/**
 * Derives the config that manages an existing ZooKeeper ensemble without changing it, and notes for the operator.
 *
 * @module
 */
import {
  type Adopt,
  adoptWith,
  commonOptions,
  type Discovered,
  type FoundHost,
  isNowhere,
  isPath,
  launchVariables,
  mayBeSecret,
  type RecordedMember,
  sameOn,
  type SetupProblem,
  type Wishes,
  withoutOwnUnit,
  type WrittenOptions,
} from "quorate";
import damage from "../check/damage.sh" with { type: "text" };
import classPath from "./class_path.sh" with { type: "text" };
import stopped from "./stopped.sh" with { type: "text" };
import text from "./probe.sh" with { type: "text" };
import { checkShell } from "../check/check.ts";
import { SAMPLE } from "../settings/drift.ts";
import { notesOf } from "./notes.ts";
import { isWildcard } from "../address.ts";
import {
  addressesIn,
  boundTo,
  findZooKeeper,
  type Found,
  hasOwnWildcard,
  keepsItsList,
  needsLogin,
  onlyByTls,
  ownLine,
  ownLogDir,
  unsupportedRelease,
} from "./discovery.ts";
import { launch } from "../launch.ts";
import { PORTS } from "../forbids.ts";
import { PLAIN } from "../options.ts";
import { sessionsAreLocal } from "../check/read.ts";
import { loginShell } from "../check/sasl_login.ts";
import { OWN_FLAGS } from "../settings/first_start.ts";
import { zookeeperOptions } from "../options_spec.ts";
import { isEnsemble, limitsOf, withRestart } from "./unsupported.ts";

export const adoptZooKeeper: Adopt = adoptWith({
  probe: launchVariables({ process: "java", launch }, stopped) +
    `${launch.directories}\n${checkShell}\n${damage}\n${loginShell}\n${classPath}\n${stopped}\n${text}`,
  unsupportedRelease,
  runs: (asks) => (asks.processes?.out ?? "") !== "",
  unread:
    "fix the reported error. Quorate needs the four-letter word `srvr`, and permission to read /zookeeper/config",
  // Quorate changes nothing until the ensemble has a name, and for that all voters must serve (ensemble_name.ts).
  rejoin:
    "If the list of the others lacks such a server, run init without its host, and then add it to `members:`. " +
    "Otherwise give it a data directory with only `myid` and an empty version-2, and an empty dataLogDir if it has one. " +
    "Write the list of the others and db.autocreate=false into its zoo.cfg, and start it while the others serve. Then run init again",
  keepingSettings: { configureMembers: "false" },
  read,
});

/** A host with what runs there, and where the record (or else its own files) says that it is. */
interface Placed extends Pick<FoundHost, "name" | "member"> {
  readonly zk: Found | undefined;
  readonly peer: Peer | undefined;
  readonly clientPort: number | undefined;
}

interface Peer {
  readonly host: string;
  readonly quorumPort: number;
  readonly electionPort: number;
}

function read(found: readonly FoundHost[], wishes: Wishes): Discovered {
  const read = found.map((h) => h.asks === undefined ? undefined : findZooKeeper(h.name, h.asks, wishes));
  // A wiped disk has lost its myid too.
  const servers = read.map((zk, index) =>
    zk === undefined || "kind" in zk
      ? undefined
      : zk.isStopped
      ? { ...zk, myid: zk.myid ?? found[index]?.member?.id }
      : zk
  );
  const running = servers.filter((zk) => zk !== undefined);
  const lists = running.map(addressesIn);
  const hosts = found.map(({ name, member }, index): Placed => ({
    name,
    member,
    zk: servers[index],
    ...placeOf(member, servers[index], lists),
  }));
  const addresses = hosts.map((h) => isWildcard(h.peer?.host) ? undefined : h.peer?.host);
  // Line by line, because several lines may have the same key.
  const listed = running.flatMap(({ list }) =>
    list.flatMap((line) => [...addressesIn({ list: [line] }).values()])
  );
  const peers = [...new Set(listed.flatMap((host) => host ?? []))];
  const limits = hosts.flatMap(({ name, zk }) =>
    zk === undefined ? [] : limitsOf(zk, wishes, running).map((limit) => ({ ...limit, host: name }))
  );
  const stops = [
    ...read.flatMap((zk) => zk !== undefined && "kind" in zk ? [zk] : []),
    ...limits.filter(({ kind }) => kind === "stop"),
  ];
  const [first] = running;
  const standalone = isEnsemble(running)
    ? []
    : hosts.filter(({ zk }) => zk !== undefined).map(({ name }) => name);
  if (first === undefined) {
    return { addresses, peers, standalone, options: [], problems: stops };
  }

  const same = sameOf(hosts, first, wishes);
  const own = commonOptions(hosts.map((h) => ({ name: h.name, options: ownOptions(h) })));
  const extra = extraOf(running, wishes);
  const name = nameFor(hosts, found);
  const jvm = sharedFlags(running);
  const told: WrittenOptions = {
    ...ifSet(own.options, "unit", "dataDir", "dataLogDir", "config"),
    ...(running.some((zk) => zk.script !== undefined) ? { initScript: true } : {}),
    ...(keepsItsList(first) ? {} : { membership: "static" }),
    ...unlessDefault(own.options, "clientPort"),
    ...(running.some((zk) => boundTo(zk) !== undefined) ? { clientPortBound: true } : {}),
    ...(onlyByTls(first) ? { clientTls: true } : {}),
    ...(same.clientSasl === undefined ? {} : { clientSasl: same.clientSasl }),
    ...unlessDefault(own.options, "quorumPort", "electionPort", "user", "java", "classPath"),
    ...(jvm === "" ? {} : { jvm }),
    ...(name === undefined ? {} : { ensemble: name, ...unnamedData(hosts) }),
    ...(Object.keys(extra.settings).length === 0 ? {} : { settings: extra.settings }),
  };
  const problems = stops.length > 0 ? stops : [
    ...withoutOwnUnit("ZooKeeper", running.flatMap((zk) => zk.unitless ?? [])),
    ...limits,
    ...same.problems,
    ...extra.problems,
    ...notesOf(hosts, name, wishes),
  ];
  return { addresses, peers, standalone, options: [told], nodeOptions: [own.nodeOptions], problems };
}

/** The options that may differ between hosts. */
const ownOptions = ({ zk, peer, clientPort }: Placed): WrittenOptions => ({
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

/** Where the files of one server say that the voters are: `addressesIn`. */
type List = ReadonlyMap<string, string | undefined>;

const listedAt = (id: string, lists: readonly List[]): string | undefined =>
  lists.flatMap((list) => list.get(id) ?? [])[0];

const ifSet = (options: WrittenOptions, ...names: readonly string[]): WrittenOptions =>
  Object.fromEntries(names.flatMap((name) => options[name] === undefined ? [] : [[name, options[name]]]));

const unlessDefault = (
  options: WrittenOptions,
  ...names: readonly ("clientPort" | "quorumPort" | "electionPort" | "user" | "java" | "classPath")[]
): WrittenOptions =>
  ifSet(options, ...names.filter((name) => options[name] !== zookeeperOptions[name].default));

// ---- where members are -------------------------------------------------------------------------------------------

/**
 * The record counts; a host that is no member of a record yet is where its own files say. A server with a wildcard in its own line
 * is where the other servers list it.
 */
function placeOf(
  m: RecordedMember | undefined,
  zk: Found | undefined,
  lists: readonly List[],
): Pick<Placed, "peer" | "clientPort"> {
  const line = zk && ownLine(zk);
  const [peers, client] = (line ?? "").split(";");
  const port = /(?:^|:)(\d+)$/.exec(
    client ?? zk?.settings.clientPort ?? zk?.settings.secureClientPort ?? m?.clientUrls[0] ?? "",
  )?.[1];
  const [peer] = (m?.peerUrls ?? (peers ?? "").split("|")).flatMap(readPeer);
  const host = zk !== undefined && hasOwnWildcard(zk) ? listedAt(String(Number(zk.myid)), lists) : undefined;
  return {
    peer: peer && { ...peer, host: host ?? peer.host },
    clientPort: isPort(port) ? Number(port) : undefined,
  };
}

function readPeer(address: string): readonly Peer[] {
  const [, six, name, quorum, election] =
    /^(?:\[([0-9A-Fa-f:.]{2,45})\]|([A-Za-z0-9_.-]{1,253})):(\d{1,5}):(\d{1,5})(?::\w+)?$/.exec(
      address.trim(),
    ) ?? [];
  const host = six ?? name;
  return host === undefined || !/^[A-Za-z0-9_:]/.test(host) || !isPort(quorum) || !isPort(election)
    ? []
    : [{ host, quorumPort: Number(quorum), electionPort: Number(election) }];
}
const isPort = (text: string | undefined): boolean => Number(text) >= 1 && Number(text) <= 65535;

// ---- what one set of options has to say of all ---------------------------------------------------------------------

/** What must be the same on all hosts, because the options say it once; and what of it is not. */
function sameOf(hosts: readonly Placed[], first: Found, wishes: Wishes) {
  const problems: SetupProblem[] = [];
  const stopOn = (host: string, evidence: string, unblock: string) =>
    problems.push({ kind: "stop", host, evidence, unblock });
  const one = (
    of: (host: Placed) => string | undefined,
    evidence: string,
    fix: Pick<SetupProblem, "unblock" | "effect">,
  ) => sameOn(hosts, of, (told) => problems.push({ kind: "stop", evidence: `${evidence}: ${told}`, ...fix }));
  const onAllOrNone = (
    has: (zk: Found) => boolean,
    evidence: string,
    change = "set it on all of them or on none",
  ) => one(({ zk }) => zk && String(has(zk)), evidence, withRestart(change));
  for (const h of hosts.filter(({ zk, member }) => zk !== undefined || member !== undefined)) {
    if (h.peer === undefined) {
      stopOn(
        h.name,
        "this server's peer address cannot be read",
        "in zoo.cfg, check the server.N line for this server's id. The format is HOST:QUORUMPORT:ELECTIONPORT",
      );
    } else if (isNowhere(h.peer.host) && !isWildcard(h.peer.host)) {
      problems.push({
        kind: "stop",
        host: h.name,
        comesFirst: true,
        evidence: `its own server.N line has the address ${h.peer.host}, which no other host can reach`,
        ...withRestart("write the IP address of the host in that line"),
      });
    }
    if (h.zk !== undefined && h.peer !== undefined && (h.clientPort ?? wishes.clientPort) === undefined) {
      stopOn(h.name, "its client port is unknown", "name it: --option clientPort=PORT");
    }
    if (h.zk !== undefined && h.zk.classPath === undefined && wishes.classPath === undefined) {
      stopOn(h.name, "its Java class path is unknown", "name it: --option classPath=/PATH/lib/*");
    }
  }
  const link = (option: string, path = "/PATH") => ({
    unblock:
      `options.${option} must be the same path on all servers: on each other host, make ${path} a symbolic link to the path ` +
      `that the host uses, then add --option ${option}=${path}`,
  });
  const readOnlyUnless = (
    of: (host: Placed) => string | number | undefined,
    evidence: string,
    change: string,
  ) =>
    sameOn(
      hosts,
      of,
      (told) =>
        problems.push({
          kind: "readOnly",
          reason: { kind: "unsupported", what: "portsDiffer" },
          evidence: `${evidence}: ${told}`,
          ...withRestart(change),
        }),
    );
  readOnlyUnless(
    ({ clientPort, peer }) => peer && clientPort && `${clientPort}/${peer.quorumPort}/${peer.electionPort}`,
    PORTS.evidence,
    PORTS.change,
  );
  readOnlyUnless(
    ({ zk }) => zk && (boundTo(zk) === undefined ? "all addresses" : "one address"),
    "only some servers have a bound client port, and a repair would bind it on the others, too",
    "bind it on all servers or on none",
  );
  // Checks read the keys of a TLS client from one path of zoo.cfg.
  if (onlyByTls(first)) {
    one((h) => wishes.config ?? h.zk?.config, "the paths of zoo.cfg differ", link("config", first.config));
  }
  one(
    ({ zk }) => zk && (ownLogDir(zk) === undefined ? "no" : "yes"),
    "only some servers have a dataLogDir",
    withRestart("move the logs of the others into a dataLogDir, too, as docs/zookeeper.md says"),
  );
  onAllOrNone((zk) => sessionsAreLocal(zk.settings), "localSessionsEnabled differs");
  onAllOrNone(
    onlyByTls,
    "some servers accept clients without TLS, others do not",
    "give all of them a clientPort, or none",
  );
  onAllOrNone(keepsItsList, "reconfigEnabled differs");
  return {
    problems,
    clientSasl: one(
      (h) => wishes.clientSasl ?? (h.zk && (needsLogin(h.zk) ? h.zk.jaas?.path : "")),
      "the paths of the JAAS file for client logins differ",
      link("clientSasl", first.jaas?.path),
    ) || undefined,
  };
}

/** More keys of zoo.cfg that all share: nodes that join get them, too, and members keep them (`zookeeperDrift`). */
function extraOf(running: readonly Found[], wishes: Wishes) {
  const all = running.map((zk) => zk.settings);
  const may = new RegExp(zookeeperOptions.settings.keys);
  const byTls = running.some(onlyByTls);
  // The option clientPort has that port then.
  const keys = [...new Set(all.flatMap((s) => Object.keys(s)))].filter((k) =>
    may.test(k) && !(byTls && k === "secureClientPort")
  ).sort();
  const obstacle = (key: string): string | undefined =>
    (!byTls && ELSEWHERE.test(key)) || all.some((s) => mayBeSecret(key, s[key] ?? ""))
      ? "are secret or specific to one host"
      : all.some((s) => s[key] !== all[0]?.[key])
      ? "differ between servers"
      : all.some((s) => !s[key] || !PLAIN.test(s[key]))
      ? "have a value that is empty, or has spaces or other characters that options.settings does not allow"
      : undefined;
  const shared = keys.filter((key) => obstacle(key) === undefined);
  const settings = shared.map((k) => [k, all[0]?.[k] ?? ""] as const).filter(([k, v]) => SAMPLE[k] !== v);
  const problems: SetupProblem[] = [];
  const note = (evidence: string, unblock: string) =>
    problems.push({ kind: "note", evidence, unblock, actionable: false });
  if (settings.length > 0 && wishes.configureMembers !== "false") {
    note(
      "`settings` has what all servers share in zoo.cfg. Nodes that join get the same. If somebody changes one of these " +
        "in zoo.cfg, the next apply changes it back and restarts that server",
      "change settings in this config, not in zoo.cfg. To leave the settings of existing members unchanged, set configureMembers: false",
    );
  }
  for (const [why, rest] of Map.groupBy(keys.filter((key) => !shared.includes(key)), obstacle)) {
    note(
      `these settings are not in this config, because they ${why}: ${rest.join(", ")}`,
      "if new servers need one of these settings, write it into their zoo.cfg, or put it under options.settings",
    );
  }
  const secretFlags = new Set(
    running.flatMap((zk) => zk.flags).filter(isSecretFlag).map((f) => f.split("=")[0]),
  );
  if (secretFlags.size > 0) {
    note(
      `these flags of Java are not in this config, because they may be secret: ${
        [...secretFlags].join(", ")
      }`,
      "if new servers need one of these flags, put it into their unit",
    );
  }
  return { settings: Object.fromEntries(settings), problems };
}
/** What lies in files of each host's own. Where a node that joins needs TLS, it needs the same paths. */
const ELSEWHERE = /^(ssl\.(?!quorum\.)|secureClientPort)/;

/** Java's flags that all share: a unit that is written gets them. */
function sharedFlags(running: readonly Found[]): string {
  const isShared = (flag: string) => running.every((zk) => zk.flags.includes(flag));
  return (running[0]?.flags ?? []).filter((f) => !OWN_FLAGS.includes(f) && isShared(f) && !isSecretFlag(f))
    .join(" ");
}

function isSecretFlag(flag: string): boolean {
  const [name = "", ...value] = flag.split("=");
  return value.length > 0 && mayBeSecret(name, value.join("="));
}

// ---- the ensemble's name -------------------------------------------------------------------------------------------

/**
 * What `/quorate` is to hold where it is not there: a name that no other ensemble has, drawn on a host, and the highest id
 * that any of the servers is known to have had.
 */
function nameFor(hosts: readonly Placed[], found: readonly FoundHost[]): string | undefined {
  if (hosts.some((h) => h.zk?.session !== undefined && h.zk.session.own !== "none")) return undefined;
  const [token] = found.flatMap((h) =>
    /^[0-9a-f]{32}$/.exec((h.asks?.token?.out ?? "").replace(/\s/g, ""))?.[0] ?? []
  );
  const ids = hosts.flatMap((h) => [...(h.zk?.ids ?? []), Number(h.member?.id ?? 0)]);
  // Without a quorum, only the disks show that the ensemble has a name already.
  const name = hosts.flatMap((h) => h.zk?.writtenName ?? [])[0] ?? token;
  return name === undefined ? undefined : `${name} ${Math.max(0, ...ids)}`;
}

/**
 * The servers that do not serve, and so cannot say whose data they have. Their own files have their id at their address. A host that
 * was not checked gets its id from the member list, and each node check compares that with its `myid`. Without that entry, its data
 * could neither restore the quorum when the host returns, nor be fenced after a recovery.
 */
function unnamedData(hosts: readonly Placed[]): WrittenOptions {
  const ids = hosts.flatMap(({ name, zk, member }) => {
    const id = zk === undefined ? member?.id : zk.myid && String(Number(zk.myid));
    return !id || zk?.session !== undefined || zk?.writtenName !== undefined || (member?.id ?? id) !== id
      ? []
      : [[name, id] as const];
  });
  return ids.length === 0 ? {} : { unnamedData: Object.fromEntries(ids) };
}

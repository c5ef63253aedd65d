/**
 * Derives the config that manages an existing etcd cluster without changing it, and notes for the operator.
 *
 * @module
 */
import {
  type Discovered,
  type Discovery,
  findProcess,
  type FoundHost,
  type HostNode,
  isNowhere,
  launchVariables,
  mayBeSecret,
  obstacleOn,
  type RecordedMember,
  sameOn,
  type SetupProblem,
  type Wishes,
  withoutOwnUnit,
  type WrittenOptions,
} from "quorate";
import text from "./probe.sh" with { type: "text" };
import { launch } from "../launch.ts";
import { etcdctlIn } from "../restart_advice.ts";
import { etcdDrift, startsEmpty } from "../settings/drift.ts";
import { findEtcd, type Found, type Running } from "./discovery.ts";
import { type EtcdOptions, peerUrl } from "../options.ts";
import { etcdOptions } from "../options_spec.ts";
import { isOn } from "../settings/sources.ts";
import { versionSaid } from "../versions/version.ts";
import { type Scheme, type Tls, tlsOf } from "./tls.ts";
import { hostOptions, ownOptions, type Placed, unsupportedLog, type Url } from "./host_options.ts";

export const adoptEtcd: Discovery = {
  probe: launchVariables({ process: "etcd", launch }) + text,
  runs: (asks) => asks.manifest?.code === 0 || (asks.processes?.out ?? "") !== "",
  unsupportedRelease(asks, wishes) {
    const one = findProcess("", asks, { called: "etcd", isUnit: () => true, acceptsNoUnit: true }, wishes);
    const release = "kind" in one ? undefined : versionSaid(asks[`version.${one.pid}`]?.out);
    return release === undefined || !/^(2|3\.[0-3])\./.test(release) ? undefined : {
      evidence:
        `etcd ${release} is not supported, because it lets a new member vote before it holds any data`,
      unblock:
        "upgrade to etcd 3.4 or later first. If the cluster is down, follow etcd's own guide to disaster recovery",
    };
  },
  unread:
    "if etcd needs other credentials, put ETCDCTL_… variables into a file on each host, and pass that file with " +
    "--option ctlEnv=/PATH",
  keepingSettings: { configureMembers: "false" },
  read,
};

function read(
  found: readonly FoundHost[],
  wishes: Wishes,
  yaml: (text: string) => unknown = () => undefined,
): Discovered {
  const stops: SetupProblem[] = [];
  const hosts = found.map((host): Placed => {
    const etcd = host.asks === undefined ? undefined : findEtcd(host.name, host.asks, wishes, yaml);
    if (etcd !== undefined && "kind" in etcd) stops.push(etcd);
    const known = etcd === undefined || "kind" in etcd ? undefined : etcd;
    if (known !== undefined && host.asks?.etcdctl?.code !== 0) stops.push(noEtcdctl(host.name));
    return { name: host.name, member: host.member, etcd: known, ...urlsOf(host.member, known) };
  });
  const addresses = hosts.map((h) => h.peer?.host);
  const running = hosts.flatMap(({ name, etcd }) => etcd === undefined ? [] : [{ name, etcd }]);
  const first = running[0]?.etcd;
  if (first === undefined) {
    return { addresses, options: [], problems: stops, ...peersOf(hosts) };
  }

  const same = sameOf(hosts, wishes);
  const tls = tlsOf(running, same.schemes, wishes);
  const extra = extraOf(running);
  const env = { ...tls.env, ...extra.env };
  const { options: common, nodeOptions } = hostOptions(hosts);
  const differs = driftOf(hosts, (h) => optionsOf(ownOptions(h), tls.on(h.name), tls, env));
  const options = tls.ways.map((way): WrittenOptions => ({
    ...common,
    ...(Object.keys(env).length === 0 ? {} : { env }),
    ...way.options,
    ...(differs.length === 0 ? {} : { configureMembers: false }),
  }));
  const exceptions = tls.ways.map((way) =>
    Object.fromEntries(hosts.map(({ name }) => [name, { ...nodeOptions[name], ...way.nodeOptions[name] }]))
  );
  const problems = stops.length > 0 ? stops : [
    ...same.problems,
    ...withoutOwnUnit("etcd", running.flatMap(({ etcd }) => etcd.unitless ?? [])),
    ...tls.problems,
    ...extra.problems,
    ...notesOf(running),
    ...wishes.ctlEnv !== undefined || first.ctlEnv !== undefined ? withoutGateway(running) : [],
    ...differs,
  ];
  const standalone = hosts.filter(isStandalone).map(({ name }) => name);
  return { addresses, options, nodeOptions: exceptions, problems, standalone, ...peersOf(hosts) };
}

/** The member runs, and both advertises and accepts peer connections only on a loopback address. */
function isStandalone({ etcd, peer }: Placed): boolean {
  if (etcd === undefined || etcd.isSilent || peer === undefined || !isNowhere(peer.host)) return false;
  const listening = etcd.settings.ETCD_LISTEN_PEER_URLS?.split(",") ?? [];
  return listening.every((url) => /^(localhost$|127\.|::1$)/.test(best([url])?.host ?? ""));
}

const noEtcdctl = (host: string): SetupProblem => ({
  kind: "stop",
  host,
  evidence: "there is no etcdctl on the PATH or beside etcd",
  unblock: "name its folder with --option toolsDir=/PATH, or install it (Debian: etcd-client)",
});

/** The readiness checks judge only the installed version, and this obstacle may come with an upgrade. */
function withoutGateway(hosts: readonly Running[]): readonly SetupProblem[] {
  const names = hosts.filter(({ etcd: { settings } }) =>
    !isOn(settings.ETCD_ENABLE_GRPC_GATEWAY ?? "true") && !isOn(settings.ETCD_CLIENT_CERT_AUTH)
  ).map(({ name }) => name);
  return names.length === 0 ? [] : [{
    kind: "note",
    evidence:
      `${names.join(", ")}: on etcd 3.6 or later, Quorate could not repair a wiped or damaged member. ` +
      "With password authentication, a learner reports its status only over HTTP",
    unblock: "remove enable-grpc-gateway from etcd's settings, which needs a restart",
    effect: { does: "restarts", nodes: names },
  }];
}

// ---- where members are -------------------------------------------------------------------------------------------

/** The record counts; a host that is no member of a record yet is where it was told to be. */
function urlsOf(m: RecordedMember | undefined, etcd: Found | undefined): Pick<Placed, "peer" | "client"> {
  const told = (port: number, ...keys: readonly string[]): readonly string[] => {
    if (etcd === undefined) return [];
    const urls = keys.flatMap((key) => etcd.settings[key]?.split(",") ?? []);
    // Without these settings, etcd uses localhost.
    return urls.length > 0 ? urls : [`http://localhost:${port}`];
  };
  return {
    peer: best(
      m?.peerUrls ??
        told(etcdOptions.peerPort.default, "ETCD_INITIAL_ADVERTISE_PEER_URLS", "ETCD_LISTEN_PEER_URLS"),
    ),
    client: clientUrlOf(
      [...m?.clientUrls ?? [], ...etcd?.settings.ETCD_ADVERTISE_CLIENT_URLS?.split(",") ?? []],
      etcd?.settings.ETCD_LISTEN_CLIENT_URLS?.split(",") ?? [],
    ) ?? best(told(etcdOptions.clientPort.default, "ETCD_LISTEN_CLIENT_URLS")),
  };
}

/**
 * An advertised URL counts only if the member listens with its scheme on its port: it may be that of a proxy, or be wrong. The member
 * list has no client URLs before the first election.
 */
function clientUrlOf(advertised: readonly string[], listening: readonly string[]): Url | undefined {
  const schemeAndPort = (text: string): string => {
    const url = best([text]);
    return `${url?.scheme}:${url?.port}`;
  };
  const served = listening.map(schemeAndPort);
  return best(advertised.filter((url) => served.length === 0 || served.includes(schemeAndPort(url))));
}

/** The hosts of the initial cluster. A member without a quorum lists no members, so only its settings say whom else to ask. */
function peersOf(hosts: readonly Placed[]): Pick<Discovered, "peers"> {
  const urls = hosts.flatMap(({ etcd }) => {
    const { ETCD_INITIAL_CLUSTER = "", ETCD_INITIAL_ADVERTISE_PEER_URLS: own, ETCD_NAME } = etcd?.settings ??
      {};
    const entries = ETCD_INITIAL_CLUSTER.split(",").map((entry) => entry.split("="));
    // One name may have several URLs. But if this member does not advertise one of its own, hosts share the name.
    const isClone = ([name, url = ""]: readonly string[]): boolean =>
      name === ETCD_NAME && own?.includes(url) === false;
    const byMember = Map.groupBy(entries, (entry) => isClone(entry) ? entry : entry[0]);
    return [...byMember.values()].map((same) => best(same.map(([, url = ""]) => url)));
  });
  const peers = new Set(urls.flatMap((url) => url?.host ?? []));
  return peers.size > 1 ? { peers: [...peers] } : {};
}

/** The first URL that others can use, else the first. */
function best(urls: readonly string[]): Url | undefined {
  const read = urls.flatMap((url): readonly Url[] => {
    const [, scheme, v6, name, port] =
      /^(https?):\/\/(?:\[([0-9A-Fa-f:.]{2,45})\]|([A-Za-z0-9_.-]{1,253})):(\d{1,5})\/?$/.exec(url.trim()) ??
        [];
    const host = v6 ?? name;
    return host === undefined
      ? []
      : [{ scheme: scheme === "https" ? "https" : "http", host, port: Number(port) }];
  }).filter((u) => u.port >= 1 && u.port <= 65535 && isHost.test(u.host));
  return read.find((u) => !isNowhere(u.host)) ?? read[0];
}
/** As a config takes them. */
const isHost = /^[A-Za-z0-9_:]/;

/** The paths and URLs of one member that no config can describe. */
function obstaclesOf(host: Placed, isOnlyMember: boolean, wishes: Wishes): readonly SetupProblem[] {
  const { etcd, member, peer, client } = host;
  if (etcd === undefined && member === undefined) return [];
  const stop = obstacleOn(host.name);
  const problems: SetupProblem[] = [];
  if (etcd !== undefined && (etcd.dataDir ?? wishes.dataDir) === undefined) {
    problems.push(stop("its data directory is unknown", "name it: --option dataDir=/PATH"));
  }
  if (etcd !== undefined && client === undefined) {
    const fix = "add one to ETCD_LISTEN_CLIENT_URLS (or --listen-client-urls), which needs a restart";
    problems.push({
      ...stop("etcd has no http or https client URL with a host and a port", fix),
      effect: { does: "restarts" },
    });
  }
  if (peer === undefined) {
    const where = member === undefined
      ? "ETCD_INITIAL_ADVERTISE_PEER_URLS"
      : `\`${etcdctlIn(wishes)} member list\``;
    problems.push(
      stop("its peer URL could not be read", `see ${where}; an http or https URL with a port is needed`),
    );
  } else if (isNowhere(peer.host) && member !== undefined) {
    const url = `${peer.scheme}://ADDRESS:${peer.port}`;
    problems.push({
      // The fix needs a member that serves, and the repair of one that is down needs a config.
      kind: isOnlyMember && etcd?.isSilent ? "note" : "stop",
      host: host.name,
      evidence: `its peer URL names ${peer.host}, so no other host could ever join`,
      unblock:
        `keep the data. Set ETCD_LISTEN_PEER_URLS (or --listen-peer-urls) to ${url}, where ADDRESS is the host's own IP address, and restart etcd. ` +
        `Once it serves, run \`${
          etcdctlIn(wishes)
        } member update ${member.id} --peer-urls=${url}\`, and run init again`,
      effect: { does: "restarts" },
    });
  }
  return [...problems, ...unsupportedLog(host)];
}

/** The schemes of the members, and what keeps one config from describing them. */
function sameOf(hosts: readonly Placed[], wishes: Wishes) {
  const problems = hosts.flatMap((host) => obstaclesOf(host, hosts.length === 1, wishes));
  const unblock = "finish the change to TLS first, which needs restarts";
  const scheme = (of: (host: Placed) => Scheme | undefined, evidence: string): Scheme =>
    sameOn(
      hosts,
      of,
      (found) =>
        problems.push({
          kind: "stop",
          evidence: `${evidence}: ${found}`,
          unblock,
          effect: { does: "restarts" },
        }),
    ) ?? "http";
  const schemes = {
    peers: scheme((h) => h.peer?.scheme, "some peers use https, others http"),
    clients: scheme((h) => h.client?.scheme, "some members serve clients over https, others over http"),
  };
  return { problems, schemes };
}

/** More settings that members share, so that nodes that join get them, too. */
function extraOf(hosts: readonly Running[]) {
  const all = hosts.map((h) => h.etcd.settings);
  const own = new RegExp(etcdOptions.env.keys);
  const keys = [...new Set(all.flatMap((s) => Object.keys(s)))].filter((k) =>
    own.test(k) && !NOT_KEPT.test(k)
  ).sort();
  // ETCD_AUTH_TOKEN holds only the kind of the tokens, and the paths of their keys.
  const secret = keys.filter((k) => k !== "ETCD_AUTH_TOKEN" && all.some((s) => mayBeSecret(k, s[k] ?? "")));
  const open = keys.filter((k) => !secret.includes(k));
  const shared = open.filter((k) => all.every((s) => s[k] && s[k] === all[0]?.[k]));
  const leftOut = (names: readonly string[], why: string): readonly SetupProblem[] =>
    names.length === 0 ? [] : [{
      kind: "note",
      evidence: `these settings are not in this config, because they ${why}: ${names.join(", ")}`,
      actionable: false,
      unblock: "if new members need one of these settings, put it under options.env",
    }];
  const problems = [
    ...leftOut(open.filter((k) => !shared.includes(k)), "differ between members"),
    ...leftOut(secret, "may be secret"),
  ];
  return { env: Object.fromEntries(shared.map((k) => [k, all[0]?.[k] ?? ""])), problems };
}
const NOT_KEPT = /^ETCD_(CONFIG_FILE|TRUSTED_CA_FILE|UNSUPPORTED_ARCH|PROXY.*|VERSION|(PEER_)?AUTO_TLS)$/;

// ---- what a person should know ---------------------------------------------------------------------------------------

function notesOf(hosts: readonly Running[]): readonly SetupProblem[] {
  const names = hosts.filter((h) => startsEmpty(h.etcd.next)).map((h) => h.name).join(", ");
  return names === "" ? [] : [{
    kind: "note",
    evidence:
      `if a disk is lost on ${names}, etcd could start there on the empty disk, and vote without its data`,
    actionable: false,
    unblock:
      "the first apply prevents that without a restart, with a drop-in that lets the unit start only while the " +
      "data exists. With policy.readOnly, Quorate does not write that drop-in",
  }];
}

/** The options as the plugin will read them. */
const optionsOf = (
  told: WrittenOptions,
  tls: EtcdOptions["tls"],
  { autoTls }: Tls,
  env: Readonly<Record<string, string>>,
): EtcdOptions => ({
  unit: String(told.unit),
  dataDir: String(told.dataDir),
  envFile: String(told.envFile),
  clientPort: Number(told.clientPort ?? etcdOptions.clientPort.default),
  peerPort: Number(told.peerPort ?? etcdOptions.peerPort.default),
  user: "",
  binary: "",
  configureMembers: true,
  env,
  ...(autoTls === undefined ? {} : { autoTls }),
  ...(tls === undefined ? {} : { tls }),
});

/** What Quorate would change on members with these options: such members are left as they are. */
function driftOf(
  hosts: readonly Placed[],
  optionsOn: (host: Placed) => EtcdOptions,
): readonly SetupProblem[] {
  const differing = hosts.flatMap((host) => {
    const { name, etcd, peer, member } = host;
    const options = optionsOn(host);
    if (etcd === undefined || peer === undefined) return [];
    const node: HostNode = { name, host: peer.host, address: peer.host, labels: {} };
    const drift = etcdDrift(options, { settings: etcd.told }, node, {
      peerUrls: member?.peerUrls ?? [peerUrl(node, options)],
    });
    const urls = drift.peerUrl === undefined ? [] : ["the peer URLs in the member list"];
    return [...Object.keys(drift.settings), ...urls].map((setting) => ({ setting, name }));
  });
  if (differing.length === 0) return [];
  const by = [...Map.groupBy(differing, (d) => d.setting)].map(([setting, all]) =>
    `${setting} on ${all.map((d) => d.name).join(", ")}`
  );
  return [{
    kind: "note",
    evidence:
      "some settings of the members differ from this config, so Quorate leaves those settings unchanged (configureMembers: " +
      `false): ${by.join("; ")}`,
    actionable: false,
    unblock: "if Quorate should change them, set configureMembers: true, and look at `quorate plan` first",
  }];
}

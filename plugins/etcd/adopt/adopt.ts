/**
 * Derives the config that manages an existing etcd cluster without changing it, and notes for the operator.
 *
 * @module
 */
import {
  type Adopt,
  type Adopted,
  type FoundHost,
  type HostNode,
  isNowhere,
  type RecordedMember,
  type Remark,
  sameOn,
  type Wishes,
  type WrittenOptions,
} from "quorate";
import text from "./probe.sh" with { type: "text" };
import { repairNotes } from "./repair_needs.ts";
import { ONE_AT_A_TIME_BY_HAND } from "../restart_advice.ts";
import foreign from "../preflight/foreign_files.sh" with { type: "text" };
import { etcdDrift, inFile, startsEmpty } from "../settings/drift.ts";
import { findEtcd, type Found, type Running } from "./discovery.ts";
import { type EtcdOptions, peerUrl } from "../options.ts";
import { etcdOptions } from "../options_spec.ts";
import { configFileOf, flagged } from "../settings/sources.ts";
import { type Scheme, type Tls, tlsOf } from "./tls.ts";

export const adoptEtcd: Adopt = {
  probe: `${foreign}\n${text}`,
  runs: (asks) => asks.manifest?.code === 0 || (asks.processes?.out ?? "") !== "",
  unread:
    "if etcd needs other credentials, put ETCDCTL_… variables into a file on each host, and pass that file with " +
    "--option ctlEnv=/PATH",
  read,
};

/** A host with what runs there, and where the record (or else what it was told) says that it is. */
interface Placed extends Pick<FoundHost, "name" | "member"> {
  readonly etcd: Found | undefined;
  readonly peer: Url | undefined;
  readonly client: Url | undefined;
}

interface Url {
  readonly scheme: Scheme;
  readonly host: string;
  readonly port: number;
}

function read(
  found: readonly FoundHost[],
  wishes: Wishes,
  yaml: (text: string) => unknown = () => undefined,
): Adopted {
  const stops: Remark[] = [];
  const hosts = found.map((h): Placed => {
    const etcd = h.asks === undefined ? undefined : findEtcd(h.name, h.asks, wishes, yaml);
    if (etcd !== undefined && "kind" in etcd) stops.push(etcd);
    const known = etcd === undefined || "kind" in etcd ? undefined : etcd;
    if (h.asks !== undefined && known !== undefined && h.asks.etcdctl?.code !== 0) {
      stops.push(noEtcdctl(h.name));
    }
    return { name: h.name, member: h.member, etcd: known, ...urlsOf(h.member, known) };
  });
  const addresses = hosts.map((h) => h.peer?.host);
  const running = hosts.flatMap(({ name, etcd }) => etcd === undefined ? [] : [{ name, etcd }]);
  const first = running[0]?.etcd;
  if (first === undefined || stops.length > 0) return { addresses, options: [], remarks: stops };

  const same = sameOf(hosts, first, wishes);
  const tls = tlsOf(running, same.scheme);
  const extra = extraOf(hosts);
  const env = { ...tls.env, ...extra.env };
  const told: WrittenOptions = {
    unit: first.unit,
    dataDir: first.dataDir,
    envFile: envFileOf(first),
    ...unlessDefault("clientPort", same.clientPort),
    ...unlessDefault("peerPort", same.peerPort),
    ...unlessDefault("user", first.user),
    ...unlessDefault("binary", first.binary),
    ...(Object.keys(env).length === 0 ? {} : { env }),
  };
  const as = optionsOf(told, tls, env);
  const differs = driftOf(hosts, as);
  const options = tls.ways.map((way): WrittenOptions => ({
    ...told,
    ...way,
    ...(differs.length === 0 ? {} : { configureMembers: false }),
  }));
  const remarks = [
    ...same.remarks,
    ...tls.remarks,
    ...extra.remarks,
    ...notesOf(running),
    ...repairNotes(running, wishes.ctlEnv !== undefined || first.ctlEnv !== undefined),
    ...differs,
    ...namesNote(hosts),
  ];
  return { addresses, options, remarks, ...peersOf(hosts) };
}

const unlessDefault = (
  name: "clientPort" | "peerPort" | "user" | "binary",
  value: string | number | undefined,
) => value === undefined || value === etcdOptions[name].default ? {} : { [name]: value };

const noEtcdctl = (host: string): Remark => ({
  kind: "stop",
  what: `${host}: there is no etcdctl`,
  now: "install etcd's own command-line tool there (Debian: etcd-client): Quorate asks etcd through it",
});

// ---- where members are -------------------------------------------------------------------------------------------

/** The record counts; a host that is no member of a record yet is where it was told to be. */
function urlsOf(m: RecordedMember | undefined, etcd: Found | undefined): Pick<Placed, "peer" | "client"> {
  const told = (...keys: readonly string[]): readonly string[] =>
    keys.flatMap((key) => etcd?.settings[key]?.split(",") ?? []);
  return {
    peer: best(m?.peerUrls ?? told("ETCD_INITIAL_ADVERTISE_PEER_URLS", "ETCD_LISTEN_PEER_URLS")),
    client: best(m?.clientUrls ?? told("ETCD_ADVERTISE_CLIENT_URLS", "ETCD_LISTEN_CLIENT_URLS")),
  };
}

/** The hosts of the initial cluster. A member without a quorum lists no members, so only its settings say whom else to ask. */
function peersOf(hosts: readonly Placed[]): Pick<Adopted, "peers"> {
  const listed = hosts.flatMap((h) => h.etcd?.settings.ETCD_INITIAL_CLUSTER?.split(",") ?? []);
  const byName = Map.groupBy(listed, (entry) => entry.slice(0, entry.indexOf("=")));
  const peers = new Set(
    [...byName].flatMap(([name, entries]) =>
      best(entries.map((one) => one.slice(name.length + 1)))?.host ?? []
    ),
  );
  return peers.size > 1 ? { peers: [...peers] } : {};
}

/** The first URL that others can use, else the first. */
function best(urls: readonly string[]): Url | undefined {
  const read = urls.flatMap((url): readonly Url[] => {
    const [, scheme, v6, name, port] =
      /^(https?):\/\/(?:\[([0-9A-Fa-f:.]{2,45})\]|([A-Za-z0-9_.-]{1,253})):(\d{1,5})\/?$/.exec(url.trim()) ??
        [];
    const host = v6 ?? name;
    return scheme === undefined || host === undefined || port === undefined
      ? []
      : [{ scheme: scheme === "https" ? "https" : "http", host, port: Number(port) }];
  }).filter((u) => u.port >= 1 && u.port <= 65535 && isHost.test(u.host));
  return read.find((u) => !isNowhere(u.host)) ?? read[0];
}
/** As a config takes them. */
const isHost = /^[A-Za-z0-9_:]/;

// ---- what one set of options has to say of all ---------------------------------------------------------------------

/** What must be the same on all hosts, because the options say it once; and what of it is not. */
function sameOf(hosts: readonly Placed[], first: Found, wishes: Wishes) {
  const remarks: Remark[] = [];
  const stop = (what: string, now: string) => remarks.push({ kind: "stop", what, now });
  const one = <T extends string | number>(
    of: (h: Placed) => T | undefined,
    what: string,
    now: string,
  ): T | undefined => sameOn(hosts, of, (told) => stop(`${what}: ${told}`, now));
  for (const h of hosts) {
    if (h.etcd !== undefined && h.etcd.dataDir === undefined && wishes.dataDir === undefined) {
      stop(`${h.name}: its data directory is unknown`, "name it: --option dataDir=/PATH");
    }
    if (h.peer === undefined) {
      stop(
        `${h.name}: its peer URL could not be read`,
        "see `etcdctl member list`; an http or https URL with a port is needed",
      );
    } else if (isNowhere(h.peer.host) && h.member !== undefined) {
      stop(
        `${h.name}: its peer URL names ${h.peer.host}, so no other host could ever join`,
        `configure the member to listen for peers on its host's own address, and restart it. Then run \`etcdctl member update ${h.member.id} ` +
          "--peer-urls=…`. A cluster of one does not serve during the restart; in a larger one, do this " +
          ONE_AT_A_TIME_BY_HAND,
      );
    }
    const wal = h.etcd?.settings.ETCD_WAL_DIR;
    if (wal !== undefined && wal !== "" && wal !== `${h.etcd?.dataDir}/member/wal`) {
      stop(
        `${h.name}: its log is in ${wal}, not in the data directory. The log would stay behind when Quorate renames the data directory`,
        `stop this member, move ${wal} to ${h.etcd?.dataDir}/member/wal, remove the setting, and start it. Do this on each member with that setting, ${ONE_AT_A_TIME_BY_HAND}`,
      );
    }
  }
  one(
    (h) => h.etcd?.unit,
    "the units have different names",
    `options.unit must fit all members: give the units the same name, ${ONE_AT_A_TIME_BY_HAND}`,
  );
  one(
    (h) => wishes.dataDir ?? h.etcd?.dataDir,
    "the data directories differ",
    `options.dataDir must fit all members: on each other host, make ${
      first.dataDir ?? "/PATH"
    } a link to its data directory, then add --option dataDir=${first.dataDir ?? "/PATH"}`,
  );
  const ports =
    "use the same port on all members: check that the port is free and open, run `etcdctl member update` for a peer URL, " +
    `change the URLs and restart, ${ONE_AT_A_TIME_BY_HAND}`;
  const finish = `finish the change to TLS first, ${ONE_AT_A_TIME_BY_HAND}`;
  const peerPort = one((h) => h.peer?.port, "the ports of peer URLs differ", ports);
  const clientPort = one((h) => h.client?.port, "the ports of client URLs differ", ports);
  const peers = one(
    (h) => h.peer?.scheme,
    "some peers speak https, others http",
    finish,
  );
  const clients = one(
    (h) => h.client?.scheme,
    "some members serve clients by https, others by http",
    finish,
  );
  if (peers !== undefined && clients !== undefined && peers !== clients) {
    stop(
      `peers speak ${peers}, clients ${clients}: Quorate supports either https for both (with options.tls) or http for both`,
      `use TLS for both. Restart ${ONE_AT_A_TIME_BY_HAND}` +
        (peers === "https"
          ? ""
          : ". Every member needs the peer certificate and the CA before the first peer URL changes"),
    );
  }
  return { remarks, peerPort, clientPort, scheme: peers ?? clients ?? ("http" as const) };
}

/** Where there is no environment file, one of the unit's own name, for nodes that join. */
const envFileOf = (etcd: Found): string =>
  etcd.envFile ??
    `/etc/default/${etcd.unit.replace(/\.service$/, "").replace(/[^A-Za-z0-9_.-]/g, "-") || "etcd"}`;

/** More settings that members share, so that nodes that join get them, too. */
function extraOf(hosts: readonly Placed[]) {
  const all = hosts.flatMap((h) => h.etcd === undefined ? [] : [h.etcd.settings]);
  const own = new RegExp(etcdOptions.env.keys);
  const keys = [...new Set(all.flatMap((s) => Object.keys(s)))].filter((k) =>
    own.test(k) && !NOT_KEPT.test(k)
  ).sort();
  const shared = keys.filter((k) =>
    all.every((s) => s[k] !== undefined && s[k] !== "" && s[k] === all[0]?.[k])
  );
  const rest = keys.filter((k) => !shared.includes(k));
  const remarks: readonly Remark[] = rest.length === 0 ? [] : [{
    kind: "note",
    what: `these settings are not in this config, because they differ between members: ${rest.join(", ")}`,
    now: "nothing. If nodes that join need one, put it under env",
  }];
  return { env: Object.fromEntries(shared.map((k) => [k, all[0]?.[k] ?? ""])), remarks };
}
const NOT_KEPT = /^ETCD_(CONFIG_FILE|TRUSTED_CA_FILE|UNSUPPORTED_ARCH|PROXY.*|VERSION|(PEER_)?AUTO_TLS)$/;

// ---- what a person should know ---------------------------------------------------------------------------------------

function notesOf(hosts: readonly Running[]): readonly Remark[] {
  const notes: Remark[] = [];
  const open = hosts.filter((h) => startsEmpty(h.etcd.next));
  const sealed = open.filter(({ etcd: { told } }) =>
    configFileOf(told) === undefined && inFile(told) && flagged(told, "ETCD_INITIAL_CLUSTER") === undefined &&
    (flagged(told, "ETCD_INITIAL_CLUSTER_STATE") ?? "existing") === "existing"
  );
  const note = (those: typeof open, now: string) => {
    if (those.length === 0) return;
    const names = those.map((h) => h.name).join(", ");
    notes.push({
      kind: "note",
      what:
        `if a disk is lost on ${names}, etcd would start there on an empty one, and could vote twice in one election`,
      now,
    });
  };
  note(
    sealed,
    "nothing: the first apply prevents that, without a restart. It sets ETCD_INITIAL_CLUSTER_STATE=existing in the " +
      "environment file. It also removes the other members from ETCD_INITIAL_CLUSTER, if that is set. With configureMembers: false, make both changes yourself",
  );
  note(
    open.filter((h) => !sealed.includes(h)),
    "in the unit's flags or etcd's config file, set initial-cluster to the member alone and initial-cluster-state to " +
      "`existing`. Change both in one edit: `existing` together with a list of all members is less safe than `new`. No restart is needed",
  );
  const files = new Set(hosts.flatMap((h) => h.etcd.envFile ?? []));
  if (files.size > 1) {
    notes.push({
      kind: "note",
      what: `the environment files have different names: ${[...files].join(", ")}`,
      now: "nothing; a node that rejoins needs the environment file that this config names",
    });
  }
  return notes;
}

/** A member's own name is never changed; only two of one name could not be told apart in an initial cluster. */
function namesNote(hosts: readonly Placed[]): readonly Remark[] {
  const theirs = hosts.flatMap((h) => h.member?.name || []);
  return hosts.every((h) => !h.member?.name || h.member.name === h.name) ? [] : [{
    kind: "note",
    what: "the member names differ from the node names, and will not be changed",
    now: `nothing; but do not give a new node the name of a member: ${theirs.join(", ")}`,
  }];
}

/** The options as the plugin will read them. */
const optionsOf = (
  told: WrittenOptions,
  tls: Tls,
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
  ...(tls.options === undefined ? {} : { tls: tls.options }),
});

/** What Quorate would change on members with these options: such members are left as they are. */
function driftOf(hosts: readonly Placed[], options: EtcdOptions): readonly Remark[] {
  const differing = hosts.flatMap(({ name, etcd, peer, member }) => {
    if (etcd === undefined || peer === undefined) return [];
    const node: HostNode = { name, host: peer.host, address: peer.host, labels: {} };
    const drift = etcdDrift(options, { settings: etcd.told }, node, {
      peerUrls: member?.peerUrls ?? [peerUrl(node, options)],
    });
    const urls = drift.peerUrl === undefined ? [] : ["the peer URLs of the record"];
    return [...Object.keys(drift.settings), ...urls].map((what) => ({ what, name }));
  });
  if (differing.length === 0) return [];
  const by = [...new Set(differing.map((d) => d.what))].map((what) =>
    `${what} on ${differing.filter((d) => d.what === what).map((d) => d.name).join(", ")}`
  );
  return [{
    kind: "note",
    what:
      "some settings of the members differ from this config, so Quorate leaves those settings unchanged (configureMembers: " +
      `false): ${by.join("; ")}`,
    now:
      "nothing. If Quorate should change them, set configureMembers: true, and look at `quorate plan` first",
  }];
}

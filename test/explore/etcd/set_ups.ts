/**
 * The tables of etcd's set-ups. A layout is a folder of test/fleets, and the other dimensions add settings to its files.
 *
 * @module
 */
import type { EtcdVersion } from "../../hosts/mod.ts";
import { TLS } from "../../hosts/tls.ts";
import type { Scenario } from "../types.ts";
import { PEER_CA, type Pki } from "./pki.ts";

/** Settings, keyed by the name of etcd's flag. */
export type Settings = Readonly<Record<string, string>>;

/** One value of a dimension. */
interface Entry {
  readonly settings?: Settings;
  /** The entry works only with these values of other dimensions. */
  readonly only?: Readonly<Record<string, readonly string[]>>;

  readonly etcd?: EtcdVersion;
  /** The version to which it can be upgraded. */
  readonly next?: EtcdVersion;

  /** The folder in test/fleets. */
  readonly fleet?: string;
  /** Keys that replace those of its fleet.yaml. */
  readonly instead?: { readonly prepare?: string };
  /** The files of the layout configure mutual TLS themselves. */
  readonly ownTls?: true;
  readonly slowness?: number;

  readonly pki?: Pki;
  readonly clients?: "https" | "unverified";
  readonly peers?: "https";

  /** How members name a host in their URLs, instead of by its address. */
  readonly hostName?: (host: string) => string;
  readonly srv?: true;

  readonly login?: "password" | "certificate";
  /** The data directory is the mount point of a disk of its own. */
  readonly mounted?: true;
  /** The unit runs a script named `etcd`, which stays running as the parent of the container's command. */
  readonly script?: true;
}

export const DOMAIN = "lab.test";
export const LOG_DISK = "/srv/fast";
export const WAL = `${LOG_DISK}/wal`;

const server = { "cert-file": TLS.cert, "key-file": TLS.key };
const clients = { ...server, "trusted-ca-file": TLS.ca, "client-cert-auth": "true" };
const peers = {
  "peer-cert-file": TLS.peerCert,
  "peer-key-file": TLS.peerKey,
  "peer-trusted-ca-file": TLS.ca,
  "peer-client-cert-auth": "true",
};
const both = { clients: "https", peers: "https", settings: { ...clients, ...peers } } as const;
const ONE_CA = ["mutual", "shared-certificate", "intermediate-ca"];

/** A cheap hash keeps the logins of the checks from using the machine's CPU. */
const cheapLogins = { "bcrypt-cost": "4" };

export const tables = {
  version: {
    "3.5": { etcd: "3.5" },
    "3.4": { etcd: "3.4", next: "3.5" },
    "3.6": { etcd: "3.6", next: "3.7" },
    "3.7": { etcd: "3.7" },
  },
  layout: {
    "package": { fleet: "linked-data", instead: { prepare: ":" } },
    "package-arguments": { fleet: "debian-arguments" },
    "linked-data": { fleet: "linked-data", only: { disks: ["one", "log-disk"] } },
    "all-flags": { fleet: "all-flags", only: { disks: ["one", "data-disk"] } },
    "shell": { fleet: "bash" },
    "config-file": { fleet: "config-file" },
    "environment-lines": { fleet: "environment-lines" },
    "flags-and-file": { fleet: "flags-and-file" },
    "state-flag": { fleet: "state-flag" },
    "two-files": { fleet: "two-files" },
    "tarball": { fleet: "opt-archive" },
    "template-unit": {
      fleet: "per-host",
      only: { discovery: ["addresses", "names"], disks: ["one", "log-disk"] },
    },
    "kubespray": {
      fleet: "kubespray",
      ownTls: true,
      slowness: 2,
      only: { tls: ONE_CA, snapshots: ["rare"] },
    },
    "container": {
      fleet: "podman",
      ownTls: true,
      slowness: 2,
      only: { tls: ONE_CA, version: ["3.5"], disks: ["one", "data-disk"], discovery: ["addresses", "names"] },
    },
  },
  tls: {
    "none": {},
    "mutual": { ...both, pki: "plain" },
    "shared-certificate": { ...both, pki: "shared" },
    "intermediate-ca": { ...both, pki: "chain" },
    "separate-cas": {
      ...both,
      pki: "separate",
      settings: { ...both.settings, "peer-trusted-ca-file": PEER_CA },
    },
    "clients-only": { clients: "https", pki: "plain", settings: clients },
    "peers-only": { peers: "https", pki: "plain", settings: peers },
    "anonymous-clients": { ...both, pki: "plain", settings: { ...server, ...peers } },
    "self-signed": {
      clients: "unverified",
      peers: "https",
      settings: { "auto-tls": "true", "peer-auto-tls": "true" },
      only: { discovery: ["addresses", "names"] },
    },
  },
  auth: {
    "none": {},
    "password": { login: "password", settings: cheapLogins },
    "certificate": {
      login: "certificate",
      settings: cheapLogins,
      only: { tls: [...ONE_CA, "separate-cas", "clients-only"] },
    },
  },
  discovery: {
    "addresses": {},
    "names": { hostName: (host) => host },
    // etcd 3.4 fails unless there are records for both http and https.
    "srv": { hostName: (host) => `${host}.${DOMAIN}`, srv: true, only: { version: ["3.5", "3.6", "3.7"] } },
  },
  disks: {
    "one": {},
    "data-disk": { mounted: true },
    "log-disk": { settings: { "wal-dir": WAL } },
  },
  snapshots: {
    "rare": {},
    "frequent": { settings: { "snapshot-count": "10" } },
  },
  start: {
    "direct": {},
    "script": { script: true, only: { layout: ["container"] } },
  },
} as const satisfies Readonly<Record<string, Readonly<Record<string, Entry>>>>;

const entriesOf = (setUp: Scenario["setUp"]): readonly Entry[] =>
  Object.entries<Readonly<Record<string, Entry>>>(tables).map(([name, table]) =>
    table[setUp[name] ?? ""] ?? {}
  );

export const allows = (setUp: Scenario["setUp"]): boolean =>
  entriesOf(setUp).every(({ only = {} }) =>
    Object.entries(only).every(([name, values]) => values.includes(setUp[name] ?? ""))
  );

/** All values of a set-up in one entry. */
export function merged(setUp: Scenario["setUp"]): Entry & { readonly settings: Settings } {
  const entries = entriesOf(setUp);
  const all: Entry = Object.assign({}, ...entries);
  const added = entries.filter((one) => !(all.ownTls && one.pki !== undefined));
  return { ...all, settings: Object.assign({}, ...added.map((one) => one.settings)) };
}

export const variable = (flag: string): string => `ETCD_${flag.toUpperCase().replaceAll("-", "_")}`;

/** Formats settings for etcd's config file, in which the TLS settings are grouped in sections. */
function yaml(settings: Settings): string {
  const lines = (group: string, prefix: string): readonly string[] => {
    const own = ["cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "auto-tls"]
      .flatMap((key) => prefix + key in settings ? `  ${key}: ${settings[prefix + key]}` : []);
    return own.length === 0 ? [] : [`${group}-transport-security:`, ...own];
  };
  const plain = Object.entries(settings).filter(([key]) => !/-(file|cert-auth|tls)$/.test(key));
  return [
    ...plain.map(([key, value]) => `${key}: ${value}`),
    ...lines("client", ""),
    ...lines("peer", "peer-"),
  ]
    .join("\n");
}

/**
 * For each syntax of the initial cluster in a layout's files, a function that writes other settings in the
 * same syntax.
 */
const SYNTAXES: readonly (readonly [RegExp, (settings: Settings) => string])[] = [
  [/--initial-cluster=@PEERS@/, (all) => Object.entries(all).map(([k, v]) => `--${k}=${v}`).join(" ")],
  [
    /^Environment="ETCD_INITIAL_CLUSTER=@PEERS@"$/m,
    (all) => Object.entries(all).map(([k, v]) => `Environment="${variable(k)}=${v}"`).join("\n"),
  ],
  [
    /^ETCD_INITIAL_CLUSTER="?@PEERS@,?"?$/m,
    (all) => Object.entries(all).map(([k, v]) => `${variable(k)}=${v}`).join("\n"),
  ],
  [/^initial-cluster: @PEERS@$/m, yaml],
];

/** Puts the settings where a layout's file has its initial cluster. Other files stay as they are. */
export const withSettings = (file: string, settings: Settings): string =>
  SYNTAXES.reduce((text, [place, written]) => text.replace(place, () => written(settings)), file);

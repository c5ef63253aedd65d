/**
 * Derives `options.tls` from the certificates of an existing cluster.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  commonOptions,
  isPath,
  type SetupProblem,
  type Wishes,
  type WrittenOptions,
} from "quorate";
import { isOn } from "../settings/sources.ts";
import type { HostWithEtcd } from "./discovery.ts";
import type { EtcdTls } from "../options.ts";

export type Scheme = "http" | "https";

export interface Tls {
  /** `options.tls` of a host; undefined without TLS. */
  on(host: string): Omit<EtcdTls, "issue"> | undefined;
  readonly autoTls?: string | undefined;
  /** A trusted CA alone makes etcd require client certificates. This sets the same CA on new members. */
  readonly env: Readonly<Record<string, string>>;
  /** Candidates for the options `tls` and `ctlEnv`. Only an attempt shows which credentials etcd accepts. */
  readonly candidates: readonly ReturnType<typeof commonOptions>[];
  readonly problems: readonly SetupProblem[];
}

const FILES = {
  ca: "ETCD_TRUSTED_CA_FILE",
  cert: "ETCD_CERT_FILE",
  key: "ETCD_KEY_FILE",
  peerCa: "ETCD_PEER_TRUSTED_CA_FILE",
  peerCert: "ETCD_PEER_CERT_FILE",
  peerKey: "ETCD_PEER_KEY_FILE",
  clientCert: "ETCD_CLIENT_CERT_FILE",
  clientKey: "ETCD_CLIENT_KEY_FILE",
  peerClientCert: "ETCD_PEER_CLIENT_CERT_FILE",
  peerClientKey: "ETCD_PEER_CLIENT_KEY_FILE",
} as const;

/** Derives the TLS options from these hosts. */
export function tlsOf(
  running: readonly HostWithEtcd[],
  schemes: Readonly<Record<"peers" | "clients", Scheme>>,
  givenOptions: Wishes,
): Tls {
  const ctlEnv = same(running.map((h) => h.etcd.ctlEnv));
  const withEnv = ctlEnv === undefined ? [] : [{ ctlEnv }];
  // If no member answers, the credentials cannot be tried. Then the last candidates come first, because they
  // are least likely to be rejected.
  const ordered = <T>(candidates: readonly T[]): readonly T[] =>
    running.every((h) => h.etcd.isSilent) ? candidates.toReversed() : candidates;
  const peers = securityOf(running, schemes.peers, "ETCD_PEER_");
  const clients = securityOf(running, schemes.clients, "ETCD_");
  const autoTls = sidesWith(peers === "auto", clients === "auto");
  // The sides that have certificates from a CA, as `options.tls.only` names them.
  const only = sidesWith(peers === "ca", clients === "ca");
  const auto = autoTls === undefined ? {} : { autoTls };
  if (only === undefined) {
    return {
      on: () => undefined,
      autoTls,
      env: {},
      candidates: ordered([{}, ...withEnv]).map((candidate) => ({
        options: { ...auto, ...candidate },
        nodeOptions: {},
      })),
      problems: [],
    };
  }
  const settings = running.map((h) => h.etcd.settings);
  /** The path on each host, if all have one. */
  const path = (key: keyof typeof FILES): readonly string[] | undefined => {
    const paths = settings.map((s) => s[FILES[key]]);
    return paths.every(isPath) ? paths : undefined;
  };
  const [cert, key] = only === "peers" ? [path("peerCert"), path("peerKey")] : [path("cert"), path("key")];
  const clientCa = only === "peers" ? undefined : path("ca");
  const peerCa = only === "clients" ? undefined : path("peerCa");
  const givenCa = givenOptions["tls.ca"];
  const ca = clientCa ?? peerCa ?? (givenCa === undefined ? undefined : running.map(() => givenCa));
  if (cert === undefined || key === undefined) {
    return stop(
      "the members use https, but not all of them specify their certificate and key with absolute paths",
      advise({ set: "these paths", on: "all members", which: "needs restarts" }),
      { does: "restarts" },
    );
  }
  if (ca === undefined) {
    return stop(
      "etcd's settings do not specify the CA that signed the certificates",
      advise(
        { install: "the CA certificate at the same path", on: "all hosts" },
        "and",
        { addFlags: "--option tls.ca=/PATH" },
      ),
    );
  }
  const [peerCert, peerKey] = only === "both" ? [path("peerCert"), path("peerKey")] : [];
  const peerAuth = settings.some((s) => isOn(s.ETCD_PEER_CLIENT_CERT_AUTH));
  const clientAuth = only === "peers" ? peerAuth : settings.some((s) => isOn(s.ETCD_CLIENT_CERT_AUTH));
  const hasPeerCa = differs(peerCa, ca);
  const hasPeerCert = differs(peerCert, cert) && peerKey !== undefined;
  const hasOwnPeerAuth = only !== "clients" && peerAuth !== clientAuth;
  /** `options.tls` of the host at this index of `running`. Peer options are written only where they differ. */
  const optionsAt = (at: number): Omit<EtcdTls, "issue"> => ({
    ca: ca[at] ?? "",
    cert: cert[at] ?? "",
    key: key[at] ?? "",
    ...hasPeerCa && { peerCa: peerCa?.[at] ?? "" },
    ...hasPeerCert && { peerCert: peerCert?.[at] ?? "", peerKey: peerKey[at] ?? "" },
    clientCertAuth: clientAuth,
    ...hasOwnPeerAuth && { peerClientCertAuth: peerAuth },
    ...only !== "both" && { only },
  });
  const candidate = (more: WrittenOptions, certs?: readonly string[], keys?: readonly string[]) =>
    commonOptions(running.map(({ name }, at) => {
      const { clientCertAuth, ...tls } = optionsAt(at);
      const client = certs && keys && { clientCert: certs[at], clientKey: keys[at] };
      const written = { ...tls, ...(clientCertAuth ? {} : { clientCertAuth }), ...client };
      return { name, options: { ...auto, ...more, tls: written } };
    }));
  // With a separate certificate for its own connections, etcd's other certificates may lack clientAuth.
  const separate = (of: "client" | "peerClient") => {
    const [certs, keys] = [path(`${of}Cert`), path(`${of}Key`)];
    return certs && keys && only !== "peers" ? [candidate({}, certs, keys)] : [];
  };
  const asPeer = [...hasPeerCert ? [candidate({}, peerCert, peerKey)] : [], ...separate("peerClient")];
  const asClient = [candidate({}), ...separate("client")];
  const trusted = clientAuth ? undefined : same(clientCa ?? []);
  return {
    on: (host) => optionsAt(running.findIndex(({ name }) => name === host)),
    autoTls,
    env: trusted === undefined ? {} : { ETCD_TRUSTED_CA_FILE: trusted },
    // A server certificate may not be valid for client authentication, but the one with which a member connects always is. A
    // peer certificate from another CA is the least likely to work.
    candidates: optionsAt(0).peerCa === undefined
      ? ordered([...asClient, ...asPeer, ...withEnv.map((envOption) => candidate(envOption))])
      : [...ordered([...asClient, ...withEnv.map((envOption) => candidate(envOption))]), ...asPeer],
    problems: [],
  };
}

/** How the peer port or the client port is secured. `prefix` is the prefix of that port's settings. */
function securityOf(
  running: readonly HostWithEtcd[],
  scheme: Scheme,
  prefix: string,
): "plain" | "auto" | "ca" {
  if (scheme === "http") return "plain";
  // etcd ignores auto-tls if it has a certificate.
  const signsItself = ({ etcd: { settings } }: HostWithEtcd): boolean =>
    isOn(settings[`${prefix}AUTO_TLS`]) && !settings[`${prefix}CERT_FILE`];
  return running.some(signsItself) ? "auto" : "ca";
}

function sidesWith(onPeers: boolean, onClients: boolean): "both" | "peers" | "clients" | undefined {
  if (onPeers) return onClients ? "both" : "peers";
  return onClients ? "clients" : undefined;
}

/** Whether any host uses a different file for peers than for clients. */
const differs = (peerPaths: readonly string[] | undefined, clientPaths: readonly string[]): boolean =>
  peerPaths?.some((path, index) => path !== clientPaths[index]) ?? false;

function stop(evidence: string, unblock: AdviceText, effect?: SetupProblem["effect"]): Tls {
  return {
    on: () => undefined,
    env: {},
    candidates: [],
    problems: [{ kind: "stop", evidence, unblock, effect }],
  };
}

const same = (values: readonly (string | undefined)[]): string | undefined =>
  new Set(values).size === 1 ? values[0] : undefined;

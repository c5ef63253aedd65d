/**
 * Derives `options.tls` from the certificates of an existing cluster.
 *
 * @module
 */
import { commonOptions, isPath, type SetupProblem, type Wishes, type WrittenOptions } from "quorate";
import { isOn } from "../settings/sources.ts";
import type { Running } from "./discovery.ts";
import type { EtcdTls } from "../options.ts";

export type Scheme = "http" | "https";

export interface Tls {
  /** `options.tls` of a host; undefined without TLS. */
  on(host: string): Omit<EtcdTls, "issue"> | undefined;
  readonly autoTls?: string | undefined;
  /** Where clients need a certificate because a CA is set, and not because of a switch: what says the same of nodes that join. */
  readonly env: Readonly<Record<string, string>>;
  /** `tls` and `ctlEnv` of the options; which credentials etcdctl may show can only be tried. */
  readonly ways: readonly ReturnType<typeof commonOptions>[];
  readonly problems: readonly SetupProblem[];
}

const FILES = {
  ca: "ETCD_TRUSTED_CA_FILE",
  cert: "ETCD_CERT_FILE",
  key: "ETCD_KEY_FILE",
  peerCa: "ETCD_PEER_TRUSTED_CA_FILE",
  peerCert: "ETCD_PEER_CERT_FILE",
  peerKey: "ETCD_PEER_KEY_FILE",
} as const;

/** What the options say of TLS on these hosts. */
export function tlsOf(
  running: readonly Running[],
  schemes: Readonly<Record<"peers" | "clients", Scheme>>,
  wishes: Wishes,
): Tls {
  const ctlEnv = same(running.map((h) => h.etcd.ctlEnv));
  const withEnv = ctlEnv === undefined ? [] : [{ ctlEnv }];
  // Credentials that cannot be tried must be those that are least likely to be rejected, which are the last ones.
  const ordered = <T>(ways: readonly T[]): readonly T[] =>
    running.every((h) => h.etcd.isSilent) ? ways.toReversed() : ways;
  // etcd ignores auto-tls where it has a certificate.
  const signsItself = (prefix: string): boolean =>
    running.some(({ etcd: { settings } }) =>
      isOn(settings[`${prefix}AUTO_TLS`]) && !settings[`${prefix}CERT_FILE`]
    );
  const kindOf = (scheme: Scheme, prefix: string) =>
    scheme === "http" ? "plain" : signsItself(prefix) ? "auto" : "ca";
  const [peers, clients] = [kindOf(schemes.peers, "ETCD_PEER_"), kindOf(schemes.clients, "ETCD_")];
  const sides = (kind: string) =>
    peers === kind ? (clients === kind ? "both" : "peers") : clients === kind ? "clients" : undefined;
  const autoTls = sides("auto");
  const only = sides("ca");
  const auto = autoTls === undefined ? {} : { autoTls };
  if (only === undefined) {
    return {
      on: () => undefined,
      autoTls,
      env: {},
      ways: ordered([{}, ...withEnv]).map((way) => ({ options: { ...auto, ...way }, nodeOptions: {} })),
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
  const named = wishes["tls.ca"];
  const ca = clientCa ?? peerCa ?? (named === undefined ? undefined : running.map(() => named));
  if (cert === undefined || key === undefined) {
    return stop(
      "the members use https, but not all of them specify their certificate and key with absolute paths",
      "set these paths on all members, which needs restarts",
      { does: "restarts" },
    );
  }
  if (ca === undefined) {
    return stop(
      "etcd's settings do not specify the CA that signed the certificates",
      "put the CA certificate at the same path on all hosts, and pass that path: --option tls.ca=/PATH",
    );
  }
  const [peerCert, peerKey] = only === "both" ? [path("peerCert"), path("peerKey")] : [];
  const peerAuth = settings.some((s) => isOn(s.ETCD_PEER_CLIENT_CERT_AUTH));
  const clientAuth = only === "peers" ? peerAuth : settings.some((s) => isOn(s.ETCD_CLIENT_CERT_AUTH));
  const differs = (a: readonly string[] | undefined, b: readonly string[]) =>
    a?.some((one, at) => one !== b[at]);
  const optionsAt = (at: number): Omit<EtcdTls, "issue"> => ({
    ca: ca[at] ?? "",
    cert: cert[at] ?? "",
    key: key[at] ?? "",
    ...(differs(peerCa, ca) ? { peerCa: peerCa?.[at] ?? "" } : {}),
    ...(differs(peerCert, cert) && peerKey
      ? { peerCert: peerCert?.[at] ?? "", peerKey: peerKey[at] ?? "" }
      : {}),
    clientCertAuth: clientAuth,
    ...(peerAuth === clientAuth || only === "clients" ? {} : { peerClientCertAuth: peerAuth }),
    ...(only === "both" ? {} : { only }),
  });
  const way = (more: WrittenOptions, asPeer = false) =>
    commonOptions(running.map(({ name }, at) => {
      const { clientCertAuth, ...tls } = optionsAt(at);
      const client = asPeer ? { clientCert: tls.peerCert, clientKey: tls.peerKey } : {};
      const written = { ...tls, ...(clientCertAuth ? {} : { clientCertAuth }), ...client };
      return { name, options: { ...auto, ...more, tls: written } };
    }));
  const asPeer = optionsAt(0).peerCert === undefined ? [] : [way({}, true)];
  const trusted = clientAuth ? undefined : same(clientCa ?? []);
  return {
    on: (host) => optionsAt(running.findIndex(({ name }) => name === host)),
    autoTls,
    env: trusted === undefined ? {} : { ETCD_TRUSTED_CA_FILE: trusted },
    // A server's certificate may not be for clients; a peer's is for both, as peers connect with it.
    // A peer's certificate from another CA is the least likely.
    ways: optionsAt(0).peerCa === undefined
      ? ordered([way({}), ...asPeer, ...withEnv.map((one) => way(one))])
      : [...ordered([way({}), ...withEnv.map((one) => way(one))]), ...asPeer],
    problems: [],
  };
}

function stop(evidence: string, unblock: string, effect?: SetupProblem["effect"]): Tls {
  return { on: () => undefined, env: {}, ways: [], problems: [{ kind: "stop", evidence, unblock, effect }] };
}

const same = (values: readonly (string | undefined)[]): string | undefined =>
  new Set(values).size === 1 ? values[0] : undefined;

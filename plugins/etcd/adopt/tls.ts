/**
 * Derives `options.tls` from the certificates of an existing cluster.
 *
 * @module
 */
import { isPath, type Remark, type Wishes, type WrittenOptions } from "quorate";
import { ONE_AT_A_TIME_BY_HAND } from "../restart_advice.ts";
import { isOn } from "../settings/sources.ts";
import type { Running } from "./discovery.ts";
import type { EtcdTls } from "../options.ts";

export type Scheme = "http" | "https";

export interface Tls {
  /** Undefined without TLS, or where it cannot be said. */
  readonly options: Omit<EtcdTls, "issue"> | undefined;
  readonly autoTls?: string | undefined;
  /** Where clients need a certificate because a CA is set, and not because of a switch: what says the same of nodes that join. */
  readonly env: Readonly<Record<string, string>>;
  /** `tls` and `ctlEnv` of the options; which credentials etcdctl may show can only be tried. */
  readonly ways: readonly WrittenOptions[];
  readonly remarks: readonly Remark[];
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
  const autoTls = sides("auto"), only = sides("ca");
  const auto = autoTls === undefined ? {} : { autoTls };
  if (only === undefined) {
    return {
      options: undefined,
      autoTls,
      env: {},
      ways: [{}, ...withEnv].map((way) => ({ ...auto, ...way })),
      remarks: [],
    };
  }
  const settings = running.map((h) => h.etcd.settings);
  const of = (key: keyof typeof FILES) =>
    settings.map((s) => isPath(s[FILES[key]]) ? s[FILES[key]] : undefined);
  const remarks: Remark[] = [];
  const linked = new Set<string>();
  /** One path for all; where hosts have names of their own, one that a link on each of them can have. */
  const path = (key: keyof typeof FILES, values = of(key)): string | undefined => {
    const [first] = values;
    if (first === undefined || values.includes(undefined)) return undefined;
    if (same(values) !== undefined) return first;
    const one = commonName(values.flatMap((v) => v ?? []), key);
    if (!linked.has(one)) {
      linked.add(one);
      const links = running.map(({ name, etcd }) => `on ${name}: ln -s ${etcd.settings[FILES[key]]} ${one}`);
      remarks.push({
        kind: "note",
        what: `the path in ${
          FILES[key]
        } differs between hosts, and options.tls needs one path for all: ${one}`,
        now: `create a link with that path on each host (${
          links.join("; ")
        }); nodes that join need a file there`,
      });
    }
    return one;
  };
  const [cert, key] = only === "peers" ? [path("peerCert"), path("peerKey")] : [path("cert"), path("key")];
  const clientCa = only === "peers" ? undefined : path("ca"),
    peerCa = only === "clients" ? undefined : path("peerCa");
  const ca = clientCa ?? peerCa ?? wishes["tls.ca"];
  if (cert === undefined || key === undefined || ca === undefined) {
    const remark: Remark = cert === undefined || key === undefined
      ? {
        kind: "stop",
        what: "the members use https, but not all of them name a certificate and a key by an absolute path",
        now: `set these paths on all members, and restart them ${ONE_AT_A_TIME_BY_HAND}`,
      }
      : {
        kind: "stop",
        what: "the settings do not name the CA that signed the certificates",
        now: "put the CA at one path on all hosts, and name it: --option tls.ca=/PATH",
      };
    return { options: undefined, env: {}, ways: [{}], remarks: [remark] };
  }
  const [peerCert, peerKey] = only === "both" ? [path("peerCert"), path("peerKey")] : [];
  const peerAuth = settings.some((s) => isOn(s.ETCD_PEER_CLIENT_CERT_AUTH));
  const clientAuth = only === "peers" ? peerAuth : settings.some((s) => isOn(s.ETCD_CLIENT_CERT_AUTH));
  const options: Omit<EtcdTls, "issue"> = {
    ca,
    cert,
    key,
    ...(peerCa === undefined || peerCa === ca ? {} : { peerCa }),
    ...(peerCert === undefined || peerKey === undefined || peerCert === cert ? {} : { peerCert, peerKey }),
    clientCertAuth: clientAuth,
    ...(peerAuth === clientAuth || only === "clients" ? {} : { peerClientCertAuth: peerAuth }),
    ...(only === "both" ? {} : { only }),
  };
  const { clientCertAuth, ...rest } = options;
  const written = { ...rest, ...(clientCertAuth ? {} : { clientCertAuth }) };
  const { peerCert: asPeer, peerKey: asPeerKey } = options;
  return {
    options,
    autoTls,
    env: clientAuth || clientCa === undefined ? {} : { ETCD_TRUSTED_CA_FILE: clientCa },
    ways: [
      // A server's certificate may not be for clients; a peer's is for both, as peers connect with it.
      { tls: written },
      ...(asPeer === undefined || asPeerKey === undefined
        ? []
        : [{ tls: { ...written, clientCert: asPeer, clientKey: asPeerKey } }]),
      ...withEnv.map((one) => ({ ...one, tls: written })),
    ].map((way) => ({ ...auto, ...way })),
    remarks,
  };
}

const same = (values: readonly (string | undefined)[]): string | undefined =>
  new Set(values).size === 1 ? values[0] : undefined;

/** `/pki/member-n1.pem` and `/pki/member-n2.pem`: `/pki/member-n.pem`. */
function commonName(paths: readonly string[], key: string): string {
  const [first = "", ...others] = paths;
  const shared = (length: number, of: (p: string, n: number) => string) => {
    let n = 0;
    while (n < length && others.every((o) => of(o, n + 1) === of(first, n + 1))) n++;
    return n;
  };
  const begin = first.slice(0, shared(first.length, (p, n) => p.slice(0, n)));
  const end = first.slice(first.length - shared(first.length - begin.length, (p, n) => p.slice(-n)));
  const folder = begin.slice(0, begin.lastIndexOf("/") + 1);
  const name = begin.slice(folder.length).replace(/[-_.]+$/, "");
  const extension = /^[-_.][A-Za-z0-9._-]+$/.test(end) ? end : ".pem";
  if (name !== "" && folder.startsWith("/")) return `${folder}${name}${extension}`;
  return `${folder.startsWith("/") && folder !== "/" ? folder : "/etc/etcd/"}${key}${extension}`;
}

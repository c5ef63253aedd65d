/**
 * The options of an etcd service, and the URLs that follow from them.
 *
 * @module
 */
import type { HostNode, Issue, ProgramSources } from "quorate";

export interface EtcdTls {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /** The certificate of `etcdctl` on the node. Default: the server's. */
  readonly clientCert?: string;
  readonly clientKey?: string;
  readonly peerCa?: string;
  readonly peerCert?: string;
  readonly peerKey?: string;
  readonly clientCertAuth: boolean;
  /** Default: `clientCertAuth`. */
  readonly peerClientCertAuth?: boolean;
  readonly issue?: Issue;
  /** `peers` or `clients`, if only that port uses certificates from a CA. */
  readonly only?: string;
  /**
   * Whether the client port also serves plain http. If omitted, members that serve http now keep doing so.
   */
  readonly plainClients?: boolean;
}

/** Keys of the two values that Quorate adds to the options of the config. */
export const ON_NODE: unique symbol = Symbol("on node");
export const TRANSITION: unique symbol = Symbol("transition");

export interface EtcdOptions extends ProgramSources {
  readonly unit: string;
  /** etcd runs in the static pod that this file defines (kubeadm/). */
  readonly manifest?: string;
  readonly dataDir: string;
  /** The unit runs etcd in a container (container/mod.ts). */
  readonly container?: boolean;
  /** The write-ahead log, if it is outside the data directory. */
  readonly walDir?: string;
  readonly envFile: string;
  /** The name of a member that joins. Left out: the name of its node. */
  readonly memberName?: string;
  readonly clientPort: number;
  readonly peerPort: number;
  /** The IP address on which a member that joins listens. Left out: that of its node (settings/listen_address.ts). */
  readonly listenAddress?: string;
  /** A file on the node with `ETCDCTL_*` variables: credentials never leave the node. */
  readonly ctlEnv?: string;
  /** The user for the unit that Quorate writes if the node has only the binary. */
  readonly user: string;
  readonly binary: string;
  /** The folder with etcdctl and etcdutl, if they are not on the PATH. */
  readonly toolsDir?: string;
  readonly tls?: EtcdTls;
  /** `peers`, `clients` or `both`: etcd signs its own certificates for them. */
  readonly autoTls?: string;
  /** If false, existing members keep their settings, and Quorate configures only joining nodes. */
  readonly configureMembers: boolean;
  /** More `ETCD_*` variables that Quorate keeps in the environment file. */
  readonly env: Readonly<Record<string, string>>;
  /** Returns the options of another node, if the options differ between nodes. */
  readonly [ON_NODE]?: ((node: string) => EtcdOptions) | undefined;
  /** Set while TLS is being turned on (settings/tls_transition.ts). */
  readonly [TRANSITION]?: {
    hasPlainPeerUrl(node: string): boolean;
    hasPlainClients(node: string): boolean;
  };
}

type Side = "peers" | "clients";

/** The certificates from a CA for this side, if it has any. */
export const tlsFor = ({ tls }: EtcdOptions, side: Side): EtcdTls | undefined =>
  (tls?.only ?? side) === side ? tls : undefined;
export const isSelfSigned = ({ autoTls }: EtcdOptions, side: Side): boolean =>
  autoTls === side || autoTls === "both";

export const scheme = (options: EtcdOptions, side: Side = "clients"): "http" | "https" =>
  tlsFor(options, side) || isSelfSigned(options, side) ? "https" : "http";
export const withScheme = (url: string, to: string): string => url.replace(/^https?:/, `${to}:`);

const authority = (address: string, port: number): string =>
  address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`;
export const optionsOn = (node: string, options: EtcdOptions): EtcdOptions =>
  options[ON_NODE]?.(node) ?? options;
export const clientUrl = (node: HostNode, options: EtcdOptions): string =>
  `${scheme(options)}://${authority(node.address, optionsOn(node.name, options).clientPort)}`;
export function peerUrl(node: HostNode, options: EtcdOptions): string {
  const peerScheme = options[TRANSITION]?.hasPlainPeerUrl(node.name) ? "http" : scheme(options, "peers");
  return `${peerScheme}://${authority(node.address, optionsOn(node.name, options).peerPort)}`;
}
/** The client port and the peer port of a node. */
export function portsOn(node: HostNode, options: EtcdOptions): readonly number[] {
  const { clientPort, peerPort } = optionsOn(node.name, options);
  return [clientPort, peerPort];
}
export const memberName = (node: string, options: EtcdOptions): string =>
  optionsOn(node, options).memberName ?? node;

/** etcd binds to addresses only, not to host names. */
export const isIp = (address: string): boolean => /^[\d.]+$/.test(address) || address.includes(":");

/** The host of a URL. An IPv6 address is in its shortest form, without brackets. */
export const hostIn = (url: string): string | undefined => URL.parse(url)?.hostname.replace(/^\[|\]$/g, "");

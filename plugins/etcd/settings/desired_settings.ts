/**
 * The settings that follow from the options: URLs, TLS, and what keeps a member from starting on an empty disk.
 *
 * @module
 */
import type { HostNode } from "quorate";
import {
  clientUrl,
  type EtcdOptions,
  isIp,
  isSelfSigned,
  memberName,
  optionsOn,
  peerUrl,
  scheme,
  tlsFor,
  TRANSITION,
  withScheme,
} from "../options.ts";

export const LISTEN_CLIENT = "ETCD_LISTEN_CLIENT_URLS";
export const LISTEN_PEER = "ETCD_LISTEN_PEER_URLS";
export const INITIAL_STATE = "ETCD_INITIAL_CLUSTER_STATE";
export const INITIAL_CLUSTER = "ETCD_INITIAL_CLUSTER";
const TRUSTED_CA = "ETCD_TRUSTED_CA_FILE";
export const ADVERTISE_CLIENT = "ETCD_ADVERTISE_CLIENT_URLS";

/**
 * The settings that Quorate writes and maintains on every node. A wildcard in a listen URL means that an existing member may
 * listen on any address. It is replaced before it is written (listen_address.ts).
 */
export function ownSettings(options: EtcdOptions, node: HostNode): Readonly<Record<string, string>> {
  const bindsNodeAddress = isIp(node.address) && optionsOn(node.name, options).listenAddress === undefined;
  const listener = { ...node, address: bindsNodeAddress ? node.address : "0.0.0.0" };
  const clients = tlsFor(options, "clients");
  const loopbackUrl = `${scheme(options)}://127.0.0.1:${options.clientPort}`;
  const ownUrl = clientUrl(listener, options);
  const clientListeners = isAnyHost(ownUrl) || ownUrl === loopbackUrl ? [ownUrl] : [ownUrl, loopbackUrl];
  // etcd can serve http and https on one port. Clients that read the member list keep using http until it is
  // turned off.
  const isPlainToo = clients !== undefined &&
    (clients.plainClients === true || options[TRANSITION]?.hasPlainClients(node.name) === true);
  return {
    [LISTEN_PEER]: peerUrl(listener, options),
    [LISTEN_CLIENT]: clientListeners.flatMap((url) => isPlainToo ? [url, withScheme(url, "http")] : url).join(
      ",",
    ),
    [ADVERTISE_CLIENT]: withScheme(clientUrl(node, options), isPlainToo ? "http" : scheme(options)),
    ...tlsSettings(options),
    ...options.env,
    // The config accepts no empty text, so "none" stands for an empty variable, which etcd ignores.
    ...(options.env[TRUSTED_CA] === "none" ? { [TRUSTED_CA]: "" } : {}),
  };
}

function tlsSettings(options: EtcdOptions): Readonly<Record<string, string>> {
  const clients = tlsFor(options, "clients");
  const peers = tlsFor(options, "peers");
  const settings: Record<string, string> = {};
  if (clients !== undefined) {
    settings.ETCD_CERT_FILE = clients.cert;
    settings.ETCD_KEY_FILE = clients.key;
    // With a trusted CA, etcd asks each client for a certificate, whatever ETCD_CLIENT_CERT_AUTH says (3.7.4,
    // client/pkg/transport/listener.go). The peers' CA is always set, because they verify each other with it.
    if (clients.clientCertAuth) settings[TRUSTED_CA] = clients.ca;
    settings.ETCD_CLIENT_CERT_AUTH = String(clients.clientCertAuth);
  }
  if (peers !== undefined) {
    settings.ETCD_PEER_CERT_FILE = peers.peerCert ?? peers.cert;
    settings.ETCD_PEER_KEY_FILE = peers.peerKey ?? peers.key;
    settings.ETCD_PEER_TRUSTED_CA_FILE = peers.peerCa ?? peers.ca;
    settings.ETCD_PEER_CLIENT_CERT_AUTH = String(peers.peerClientCertAuth ?? peers.clientCertAuth);
  }
  if (clients === undefined && isSelfSigned(options, "clients")) settings.ETCD_AUTO_TLS = "true";
  if (peers === undefined && isSelfSigned(options, "peers")) settings.ETCD_PEER_AUTO_TLS = "true";
  return settings;
}

/** Whether the URL listens on all addresses, as `http://0.0.0.0:2379` and `http://[::]:2379` do. */
const isAnyHost = (url: string): boolean => /\/\/(0\.0\.0\.0|\[::\]):/.test(url);

/**
 * The settings that keep a member from starting on an empty disk: it must join an existing cluster, but knows no member to ask.
 * With a list of the others, etcd would start under its former id, and vote for any candidate. That loses the writes that only it and
 * one other member had (seen on 3.4.23 and 3.5.30). A member with data ignores these settings.
 */
export const sealed = (options: EtcdOptions, node: HostNode): Readonly<Record<string, string>> => ({
  [INITIAL_CLUSTER]: `${memberName(node.name, options)}=${peerUrl(node, options)}`,
  [INITIAL_STATE]: "existing",
});

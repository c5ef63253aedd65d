/**
 * The PEM files of an etcd service. etcd reads a certificate at each handshake, and a CA only when it starts
 * (client/pkg/transport/listener.go).
 *
 * @module
 */
import { type Certificates, type Leaf, sh } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { configuredCaller } from "./peer_trust.ts";

/** `--peer-cert-allowed-cn` and `--peer-cert-allowed-hostname`, as flags or as variables. */
const ALLOWED_PEERS = /(--|ETCD_)peer.cert.allowed.(cn|hostname)$/i;

export function etcdCertificates(options: EtcdOptions): Certificates | undefined {
  if (options.tls === undefined) return undefined;
  const { ca, cert, key, peerCa = ca, peerCert = cert, peerKey = key } = options.tls;
  const { clientCert = cert, clientKey = key, issue } = options.tls;
  const server: Leaf = { use: "server", cert, key, ca };
  const peer: Leaf = { use: "peer", cert: peerCert, key: peerKey, ca: peerCa };
  const caller: Leaf = { ...peer, ...configuredCaller(options) };
  const client: Leaf = { use: "client", cert: clientCert, key: clientKey, ca };
  const forClients = options.tls.only !== "peers";
  const forPeers = options.tls.only !== "clients";
  const isInUse = ({ use }: Leaf): boolean => use === "peer" ? forPeers : forClients;
  const ports = [
    { port: options.clientPort, presents: server, accepts: client, http: true },
    {
      port: options.peerPort,
      presents: peer,
      accepts: caller,
      http: true,
      verifies: "address",
      restrictedBy: ALLOWED_PEERS,
    },
  ] as const;
  return {
    issue,
    leaves: [server, peer, ...caller.cert === peer.cert ? [] : [caller], client].filter(isInUse),
    // Prints the path of the client certificate that the node's own credentials file may name.
    otherClient: options.ctlEnv === undefined || !forClients
      ? undefined
      : sh`quorate_load_variables ${options.ctlEnv} ETCDCTL_ >/dev/null && printf %s "$ETCDCTL_CERT"`,
    ports: ports.filter(({ presents }) => isInUse(presents)),
    reloads: true,
    user: options.user,
    restart: () => sh`quorate_restart ${options.unit}`,
  };
}

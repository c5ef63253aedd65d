/**
 * The PEM files of an etcd service. etcd reads a certificate at each handshake, and a CA only when it starts
 * (client/pkg/transport/listener.go).
 *
 * @module
 */
import { type Certificates, type Leaf, sh } from "quorate";
import type { EtcdOptions } from "../options.ts";

export function etcdCertificates(o: EtcdOptions): Certificates | undefined {
  if (o.tls === undefined) return undefined;
  const { ca, cert, key, peerCa = ca, peerCert = cert, peerKey = key } = o.tls;
  const { clientCert = cert, clientKey = key, issue } = o.tls;
  const server: Leaf = { use: "server", cert, key, ca };
  const peer: Leaf = { use: "peer", cert: peerCert, key: peerKey, ca: peerCa };
  const client: Leaf = { use: "client", cert: clientCert, key: clientKey, ca };
  return {
    issue,
    leaves: o.tls.only === "peers"
      ? [peer]
      : o.tls.only === "clients"
      ? [server, client]
      : [server, peer, client],
    otherClient: o.ctlEnv === undefined || o.tls.only === "peers"
      ? undefined
      : sh`quorate_load_variables ${o.ctlEnv} ETCDCTL_ >/dev/null && printf %s "$ETCDCTL_CERT"`,
    ports: [
      ...o.tls.only === "peers"
        ? []
        : [{ port: o.clientPort, presents: server, accepts: client, http: true } as const],
      ...o.tls.only === "clients"
        ? []
        : [{ port: o.peerPort, presents: peer, accepts: peer, http: true } as const],
    ],
    reloads: true,
    user: o.user,
    restart: () => sh`quorate_restart ${o.unit}`,
  };
}

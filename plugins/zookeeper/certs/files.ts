/**
 * The PEM files of a ZooKeeper service, from the stores under `options.settings`. A key store holds the key and the certificate.
 * A server is always restarted for new files: reloading is off by default, and exists for the client port only since 3.8.1.
 *
 * @module
 */
import { type Certificates, type Leaf, sh } from "quorate";
import { clientAddress, type ZooKeeperOptions } from "../options.ts";
import { usesTls } from "../settings/quorum_tls.ts";

export function zookeeperCertificates(service: string, o: ZooKeeperOptions): Certificates | undefined {
  const stores = (use: Leaf["use"], prefix: string): readonly Leaf[] => {
    const [cert, ca] = ["keyStore", "trustStore"].map((store) => o.settings[`${prefix}.${store}.location`]);
    return cert?.startsWith("/") && ca?.startsWith("/") ? [{ use, cert, key: cert, ca }] : [];
  };
  const [server, peer] = [stores("server", "ssl"), stores("peer", "ssl.quorum")];
  const issue = o.tls?.issue;
  if (issue === undefined && server.length + peer.length === 0) return undefined;
  const at = (port: number) => (leaf: Leaf) => ({ port, presents: leaf, accepts: leaf });
  return {
    issue,
    leaves: [...server, ...peer],
    // Only the leader listens on the quorum port.
    ports: [
      ...o.clientTls ? server.map(at(o.clientPort)) : [],
      ...usesTls(o.settings) ? peer.map(at(o.electionPort)) : [],
    ],
    reloads: false,
    // ZOOKEEPER-4992
    oneCaPerSubject: true,
    user: o.user,
    restart: (n) => sh`zk_restart ${service} ${o.unit} ${clientAddress(n, o)}`,
  };
}

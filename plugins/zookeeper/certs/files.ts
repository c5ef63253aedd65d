/**
 * The PEM files of a ZooKeeper service, from the stores under `options.settings`. A key store holds the key and the certificate.
 * A server is always restarted for new files: reloading is off by default, and exists for the client port only since 3.8.1.
 *
 * @module
 */
import { type Certificates, type Leaf, sh } from "quorate";
import { clientAddress, type ZooKeeperOptions } from "../options.ts";
import { usesTls } from "../settings/quorum_tls.ts";

export function zookeeperCertificates(service: string, options: ZooKeeperOptions): Certificates | undefined {
  const stores = (use: Leaf["use"], prefix: string): readonly Leaf[] => {
    const [cert, ca] = ["keyStore", "trustStore"].map((store) =>
      options.settings[`${prefix}.${store}.location`]
    );
    return cert?.startsWith("/") && ca?.startsWith("/") ? [{ use, cert, key: cert, ca }] : [];
  };
  const server = stores("server", "ssl");
  const peer = stores("peer", "ssl.quorum");
  const issue = options.tls?.issue;
  if (issue === undefined && server.length + peer.length === 0) return undefined;
  const onPort = (port: number) => (leaf: Leaf) => ({ port, presents: leaf, accepts: leaf });
  return {
    issue,
    leaves: [...server, ...peer],
    // Only the leader listens on the quorum port.
    ports: [
      ...options.clientTls ? server.map(onPort(options.clientPort)) : [],
      ...usesTls(options.settings) ? peer.map(onPort(options.electionPort)) : [],
    ],
    reloads: false,
    // ZOOKEEPER-4992
    oneCaPerSubject: true,
    user: options.user,
    restart: (node) => sh`zk_restart ${service} ${options.unit} ${clientAddress(node, options)}`,
  };
}

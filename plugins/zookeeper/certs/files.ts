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
  const onPort = (port: number, leaves: readonly Leaf[]) =>
    leaves.map((leaf) => ({ port, presents: leaf, accepts: leaf }));
  const clientPorts = options.clientTls ? onPort(options.clientPort, server) : [];
  // Every server listens on the election port, but only the leader on the quorum port.
  const verifiesHost = !/^false$/i.test(options.settings["ssl.quorum.hostnameVerification"] ?? "");
  const peerPorts = (usesTls(options.settings) ? onPort(options.electionPort, peer) : []).map((port) =>
    verifiesHost ? { ...port, verifies: "addressOrItsName" } as const : port
  );
  return {
    issue,
    leaves: [...server, ...peer],
    ports: [...clientPorts, ...peerPorts],
    reloads: false,
    // Of several CAs with the same subject in a PEM trust store, ZooKeeper loads only one (ZOOKEEPER-4992).
    oneCaPerSubject: true,
    user: options.user,
    restart: (node) => sh`zk_restart ${service} ${options.unit} ${clientAddress(node, options)}`,
  };
}

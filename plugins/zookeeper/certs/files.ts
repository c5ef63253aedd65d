/**
 * The PEM files of a ZooKeeper service, from the stores under `options.settings`. A key store holds the key and the certificate.
 * A server is always restarted for new files: reloading is off by default, and exists for the client port only since 3.8.1.
 *
 * @module
 */
import { type Certificates, type Leaf, type NodeFacts, sh } from "quorate";
import { clientAddress, type ZooKeeperOptions } from "../options.ts";
import { usesTls } from "../settings/quorum_tls.ts";
import { settingsOn, verifiedNames } from "./verified_names.ts";

const IN_HANDSHAKE_TEST = { "host": "address", "ip-or-name": "addressOrItsName" } as const;

/** What the server on this node requires of a server that it connects to. Nothing is assumed of an unknown release. */
function verifiedBy(facts: NodeFacts, options: ZooKeeperOptions) {
  const { outgoing } = verifiedNames(facts.view?.version ?? facts.installed, settingsOn(facts, options)) ??
    {};
  return outgoing && IN_HANDSHAKE_TEST[outgoing];
}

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
  const peerPorts = (usesTls(options.settings) ? onPort(options.electionPort, peer) : []).map((port) => ({
    ...port,
    verifies: (from: NodeFacts) => verifiedBy(from, options),
  }));
  return {
    issue,
    leaves: [...server, ...peer],
    ports: [...clientPorts, ...peerPorts],
    reloads: false,
    peersVerifyIp: true,
    // Of several CAs with the same subject in a PEM trust store, ZooKeeper loads only one (ZOOKEEPER-4992).
    oneCaPerSubject: true,
    user: options.user,
    restart: (node) => sh`zk_restart ${service} ${options.unit} ${clientAddress(node, options)}`,
  };
}

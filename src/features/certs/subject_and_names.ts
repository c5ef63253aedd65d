/**
 * Decides the subject and the names of a node's next certificate. A node's own files count only if a CA that the manager or most
 * nodes trust has signed them, so a node cannot choose its identity.
 *
 * @module
 */
import type { Leaf } from "../../playbook/contract/capabilities/certificates.ts";
import type { CertificateIdentity } from "./authority.ts";
import { covers, nameFor } from "../../playbook/formats/certificate.ts";
import { type Certificate, pathOf, rootsOf } from "./certificate.ts";
import type { Inventory } from "./inventory.ts";
import { agreedCas, requiredNames } from "./due_files.ts";
import type { CertificateSituation } from "./work.ts";

/** `peerAddresses`: the IP addresses that the other members may require in the node's peer certificate. */
export function identityOf(
  situation: CertificateSituation,
  on: Inventory,
  leaf: Leaf,
  peerAddresses: readonly string[] = [],
): CertificateIdentity {
  const trusted = [...situation.signer.cas, ...agreedCas(situation.inventories, leaf.ca)];
  const verified = ({ files }: Inventory): readonly Certificate[] => {
    const path = pathOf(files.get(leaf.cert) ?? []);
    return rootsOf(path, trusted).length > 0 ? path.slice(0, 1) : [];
  };
  const [own] = verified(on);
  const { node } = on;
  const others = situation.inventories.filter((one) => one !== on).flatMap(verified);
  // A name that all other members share, such as an allowed common name or the name of a load balancer, applies to a
  // new member too.
  const [first, second] = others;
  const isShared = (test: (one: Certificate) => boolean) => second !== undefined && others.every(test);
  const shared = first?.names.filter((name) => isShared(({ names }) => names.includes(name))) ?? [];
  const serves = leaf.use !== "client";
  const names = own?.names ??
    (serves ? [...[node.name, node.address, "localhost", "127.0.0.1"].map(nameFor), ...shared] : []);
  const isForPeers = situation.certificates.leaves.some(({ use, cert }) =>
    use === "peer" && cert === leaf.cert
  );
  // An external signer may forbid IP addresses, and a renewal must not fail for that.
  const maySignIps = situation.issue.command === undefined || names.some((name) => name.startsWith("IP:"));
  const ips = isForPeers && maySignIps ? peerAddresses.map(nameFor) : [];
  return {
    subject: own ?? (first && isShared(({ subject }) => subject === first.subject) ? first : node.name),
    names: [
      ...new Set([
        ...names,
        ...ips,
        ...requiredNames(leaf, node, situation.issue).filter((one) => !covers(names, one)),
      ]),
    ],
    serves,
    keyType: (own ?? first)?.x509.publicKey.asymmetricKeyType === "rsa" ? "rsa" : "ec",
  };
}

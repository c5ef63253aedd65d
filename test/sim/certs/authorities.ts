/**
 * The CAs of the simulator. Certificates are real, because `src/features/certs` parses and verifies them. Signing takes real time, so they
 * are signed in advance, once for each CA, node and day, and shared by all seeds.
 *
 * @module
 */
import { certificatesIn } from "../../../src/features/certs/certificate.ts";
import { CertificateError } from "../../../src/features/certs/error.ts";
import { namesExtension, newKey, x509 } from "../../../src/features/certs/library.ts";
import type { Authority } from "../../../src/features/certs/authority.ts";
import type { HostNode } from "../../../src/model/facts/node.ts";

export const DAY_MS = 86_400_000;
/** The wall clock at day 0. */
export const START_MS = 1_700_000_000_000;
export const LIFETIME_MS = 90 * DAY_MS;
const BACKDATED_MS = 3_600_000;

/** The last valid day of each CA. The CA `clients` signs no member certificate. */
const LAST_DAY = { old: 3_650, expiring: 70, new: 3_650, clients: 3_650 } as const;
export type CaName = keyof typeof LAST_DAY;

/** What the simulator knows of a certificate, independently of the code under test. */
export interface Issued {
  readonly pem: string;
  /** The CA that has signed the certificate. A CA's certificate is self-signed. */
  readonly ca: CaName;
  readonly from: number;
  readonly until: number;
}

const { keys: nodeKeys } = await newKey();
const byName = new Map<string, Issued>();
const byPem = new Map<string, Issued>();
const caKeys = new Map<CaName, CryptoKeyPair>();

async function sign(name: string, ca: CaName, from: number, until: number, node?: HostNode): Promise<void> {
  if (byName.has(name)) return;
  const keys = caKeys.get(ca) ?? (await newKey()).keys;
  caKeys.set(ca, keys);
  const cert = await x509.X509CertificateGenerator.create({
    subject: `CN=${node?.name ?? ca}`,
    issuer: `CN=${ca}`,
    publicKey: (node === undefined ? keys : nodeKeys).publicKey,
    signingKey: keys.privateKey,
    notBefore: new Date(from),
    notAfter: new Date(until),
    extensions: [
      new x509.BasicConstraintsExtension(node === undefined),
      ...node === undefined ? [] : [namesExtension([`IP:${node.address}`])],
    ],
  });
  const issued = { pem: cert.toString("pem"), ca, from, until };
  byName.set(name, issued);
  byPem.set(issued.pem, issued);
}

/** Signs the certificates of one day. No simulated time may pass meanwhile. */
export async function prepare(nodes: readonly HostNode[], day: number): Promise<void> {
  const at = START_MS + day * DAY_MS;
  for (const ca of ["old", "expiring", "new", "clients"] as const) {
    const end = START_MS + LAST_DAY[ca] * DAY_MS;
    await sign(ca, ca, START_MS - 365 * DAY_MS, end);
    if (ca === "clients" || end <= at) continue;
    for (const node of nodes) {
      await sign(`${ca} ${node.name} ${day}`, ca, at - BACKDATED_MS, Math.min(at + LIFETIME_MS, end), node);
    }
  }
}

function found(name: string): Issued {
  const issued = byName.get(name);
  if (issued === undefined) throw new RangeError(`The certificate "${name}" was not prepared`);
  return issued;
}

export const caOf = (ca: CaName): Issued => found(ca);
export const leafOf = (ca: CaName, node: string, day: number): Issued => found(`${ca} ${node} ${day}`);
export const issuedIn = (text: string): readonly Issued[] =>
  certificatesIn(text).flatMap(({ pem }) => byPem.get(pem) ?? []);

/** A simulated CA. Its signing requests consist only of the node's name. */
export function authority(ca: CaName, fails: () => boolean): Authority {
  const cas = certificatesIn(caOf(ca).pem);
  return {
    name: `the CA ${ca}`,
    cas,
    anchors: cas,
    subject: () => Promise.resolve("subject"),
    certify: ({ nowMs }, node) =>
      fails()
        ? Promise.reject(new CertificateError(`the CA ${ca} did not finish`, "try again"))
        : Promise.resolve(certificatesIn(leafOf(ca, node, Math.floor((nowMs - START_MS) / DAY_MS)).pem)),
  };
}

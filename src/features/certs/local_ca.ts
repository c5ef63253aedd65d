/**
 * A CA whose key is a file on the management node: creates one, and signs with one.
 *
 * @module
 */
import { readCaKey } from "./ca_key.ts";
import { type Certificate, endOf, isIssuedBy, pemOf } from "./certificate.ts";
import type { CertificateIdentity } from "./authority.ts";
import { namesExtension, newKey, subjectOf, usagesOf, x509 } from "./library.ts";

/** The start of a certificate's validity. It is slightly backdated, to allow for clocks that are behind. */
const startOf = (nowMs: number, lifetimeMs: number): Date =>
  new Date(nowMs - Math.min(3_600_000, lifetimeMs / 10));

/** A new self-signed CA, as PEM texts. */
export async function createCa(
  name: string,
  lifetimeMs: number,
  nowMs: number,
): Promise<{ readonly cert: string; readonly key: string }> {
  const { keys, pem } = await newKey();
  const cert = await x509.X509CertificateGenerator.createSelfSigned({
    name: subjectOf({ subject: name }),
    keys,
    notBefore: startOf(nowMs, lifetimeMs),
    notAfter: new Date(nowMs + lifetimeMs),
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert: cert.toString("pem"), key: pem };
}

/**
 * Signs a request with the local CA, and returns a PEM chain that expires no later than the CA. Only the public key is
 * taken from the request.
 */
export async function signLocally(
  { keyFile, cas }: { readonly keyFile: string; readonly cas: readonly Certificate[] },
  publicKey: x509.PublicKey,
  identity: CertificateIdentity,
  lifetimeMs: number,
  nowMs: number,
): Promise<string> {
  const { key, hash } = await readKey(keyFile, cas[0]);
  const ca = new x509.X509Certificate(cas[0]?.pem ?? "");
  const keyId = ca.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  const { digitalSignature, keyEncipherment } = x509.KeyUsageFlags;
  const isRsa = publicKey.algorithm.name.startsWith("RSA");
  const cert = await x509.X509CertificateGenerator.create({
    subject: subjectOf(identity),
    issuer: ca.subjectName,
    publicKey,
    signingKey: key,
    signingAlgorithm: { name: key.algorithm.name, hash },
    notBefore: startOf(nowMs, lifetimeMs),
    notAfter: new Date(Math.min(nowMs + lifetimeMs, endOf(cas))),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(isRsa ? digitalSignature | keyEncipherment : digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([...usagesOf(identity)]),
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      ...keyId === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(keyId)],
      ...identity.names.length === 0 ? [] : [namesExtension(identity.names)],
    ],
  });
  return `${cert.toString("pem")}\n${pemOf(cas.filter((one) => !isIssuedBy(one, one)))}`;
}

async function readKey(path: string, ca?: Certificate): Promise<{ key: CryptoKey; hash: string }> {
  const { key, namedCurve, hash } = readCaKey(path, ca);
  const algorithm = namedCurve ? { name: "ECDSA", namedCurve } : { name: "RSASSA-PKCS1-v1_5", hash };
  const der = new Uint8Array(key.export({ type: "pkcs8", format: "der" }));
  return { key: await crypto.subtle.importKey("pkcs8", der, algorithm, false, ["sign"]), hash };
}

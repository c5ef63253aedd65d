/**
 * A CA whose key is a file on the management node: creates one, and signs with one.
 *
 * @module
 */
import { createPrivateKey, type KeyObject } from "node:crypto";
import { type Certificate, endOf, isIssuedBy, pemOf } from "./certificate.ts";
import { CertificateError } from "./error.ts";
import type { Identity } from "./subject_and_names.ts";
import { namesExtension, newKey, subjectOf, usagesOf, x509 } from "./library.ts";
import { readText } from "./signer.ts";

/** A certificate is valid from a little earlier, for clocks that are behind. */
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

/** Returns a PEM chain that ends no later than the CA. Only the public key comes from the request. */
export async function signLocally(
  { keyFile, cas }: { readonly keyFile: string; readonly cas: readonly Certificate[] },
  publicKey: x509.PublicKey,
  identity: Identity,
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

const CURVES: Readonly<Record<string, readonly [curve: string, hash: string]>> = {
  prime256v1: ["P-256", "SHA-256"],
  secp384r1: ["P-384", "SHA-384"],
};

async function readKey(path: string, ca?: Certificate): Promise<{ key: CryptoKey; hash: string }> {
  const restore = "put the CA's key at that path, unencrypted and with mode 600";
  const text = readText(path, restore);
  if (((Deno.statSync(path).mode ?? 0) & 0o077) !== 0) {
    throw new CertificateError(`other users have access to the CA key ${path}`, `run \`chmod 600 ${path}\``);
  }
  const key = parsed(text);
  if (key === undefined) throw new CertificateError(`${path} is not an unencrypted PEM key`, restore);
  const [namedCurve, hash = "SHA-256"] = CURVES[key.asymmetricKeyDetails?.namedCurve ?? ""] ?? [];
  if (namedCurve === undefined && key.asymmetricKeyType !== "rsa") {
    throw new CertificateError(
      `${path} is not an RSA, P-256 or P-384 key`,
      "sign with this CA through options.tls.issue.command",
    );
  }
  if (!ca?.x509.checkPrivateKey(key)) {
    throw new CertificateError(`${path} is not the key of the CA ${ca?.subject}`, restore);
  }
  const algorithm = namedCurve ? { name: "ECDSA", namedCurve } : { name: "RSASSA-PKCS1-v1_5", hash };
  const der = new Uint8Array(key.export({ type: "pkcs8", format: "der" }));
  return { key: await crypto.subtle.importKey("pkcs8", der, algorithm, false, ["sign"]), hash };
}

function parsed(text: string): KeyObject | undefined {
  try {
    // `openssl ecparam -genkey` writes the curve's parameters before the key.
    return createPrivateKey(
      text.replace(/-----BEGIN EC PARAMETERS-----[^-]*-----END EC PARAMETERS-----\s*/, ""),
    );
  } catch {
    return undefined;
  }
}

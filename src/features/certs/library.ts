/**
 * The X.509 library, and conversions to its types. It takes long to load: import the files that use it lazily.
 *
 * @module
 */
// The library throws unless this is loaded first.
import "reflect-metadata";
import * as x509 from "@peculiar/x509";
import { nameFor } from "../../playbook/formats/certificate.ts";
import type { CertificateIdentity } from "./authority.ts";

export { x509 };

const TYPES = { DNS: "dns", IP: "ip", URI: "url", email: "email" } as const;

export const subjectOf = (
  { subject, withoutCn }: Pick<CertificateIdentity, "subject" | "withoutCn">,
): x509.Name =>
  typeof subject === "string"
    ? new x509.Name([{ [withoutCn ? "OU" : "CN"]: [{ utf8String: subject }] }])
    : new x509.X509Certificate(subject.pem).subjectName;

/** The attributes of a subject, in order. */
export const attributesOf = (name: x509.Name): readonly (readonly [type: string, value: string])[] =>
  name.toJSON().flatMap((part) =>
    Object.entries(part).flatMap(([type, values]) => values.map((value) => [type, value] as const))
  );

export const namesExtension = (names: readonly string[]): x509.Extension =>
  new x509.SubjectAlternativeNameExtension(
    names.flatMap((name) =>
      Object.entries(TYPES).flatMap(([prefix, type]) =>
        name.startsWith(`${prefix}:`) ? [{ type, value: name.slice(prefix.length + 1) }] : []
      )
    ),
  );

export const namesIn = (extensions: readonly x509.Extension[]): readonly string[] =>
  extensions.flatMap((one) => one instanceof x509.SubjectAlternativeNameExtension ? one.names.items : []).map(
    ({ type, value }) =>
      type === "ip" ? nameFor(value) : `${Object.entries(TYPES).find(([, it]) => it === type)?.[0]}:${value}`,
  );

export const usagesOf = ({ serves }: CertificateIdentity): readonly x509.ExtendedKeyUsage[] => [
  ...serves ? [x509.ExtendedKeyUsage.serverAuth] : [],
  x509.ExtendedKeyUsage.clientAuth,
];

export async function newKey(): Promise<{ readonly keys: CryptoKeyPair; readonly pem: string }> {
  const keys = await crypto.subtle.generateKey({ name: "ECDSA", namedCurve: "P-256" }, true, [
    "sign",
    "verify",
  ]);
  const pem = x509.PemConverter.encode(
    await crypto.subtle.exportKey("pkcs8", keys.privateKey),
    "PRIVATE KEY",
  );
  return { keys, pem };
}

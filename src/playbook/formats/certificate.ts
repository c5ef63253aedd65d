/**
 * Parses PEM certificates on the manager, because running openssl would cost the node more than the rest of a check. The
 * runtime's parser needs no time to load, and is about 100 times as fast as `@peculiar/x509`.
 *
 * @module
 */
import { X509Certificate } from "node:crypto";

/** The subject is left out, because Deno 2.9 throws for one with non-ASCII text in a T61String or a BMPString. */
export interface Fields {
  readonly pem: string;
  /** The SHA-256 fingerprint, in lower-case hex. */
  readonly id: string;
  /** The subject alternative names: `DNS:n1`, `IP:10.0.0.1`, `URI:…` or `email:…`. */
  readonly names: readonly string[];
  /** The start of the validity period, in milliseconds since 1970. */
  readonly from: number;
  readonly until: number;
  readonly x509: X509Certificate;
}

/**
 * The size limit of the cache of parsed certificates. Every check reads the same certificates again, and `watch` runs
 * for months.
 */
const MOST_PARSED = 2_000;
const parsed = new Map<string, Fields | undefined>();

/** The certificates in a text, in order, with undefined for each one that cannot be parsed. */
export const blocksIn = (text: string): readonly (Fields | undefined)[] =>
  (text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []).map((pem) => {
    if (parsed.size > MOST_PARSED) parsed.clear();
    if (!parsed.has(pem)) parsed.set(pem, parse(pem));
    return parsed.get(pem);
  });

/** The certificates in a text, in order, without those that cannot be parsed. */
export const fieldsIn = (text: string): readonly Fields[] => blocksIn(text).flatMap((fields) => fields ?? []);

function parse(pem: string): Fields | undefined {
  try {
    // The runtime's PEM reader is stricter about white space than Java's, so it gets the decoded bytes.
    const x509 = new X509Certificate(Uint8Array.fromBase64(pem.replaceAll(/-----[A-Z ]+-----/g, "")));
    return {
      pem,
      id: x509.fingerprint256.replaceAll(":", "").toLowerCase(),
      names: (x509.subjectAltName?.split(", ") ?? []).flatMap((name) => {
        const [, type, value = ""] = /^(DNS|IP Address|URI|email):(.*)$/.exec(name) ?? [];
        if (type === undefined) return [];
        return type === "IP Address" ? nameFor(value) : `${type}:${value}`;
      }),
      from: x509.validFromDate.getTime(),
      until: x509.validToDate.getTime(),
      x509,
    };
  } catch {
    return undefined;
  }
}

/**
 * Whether a certificate names this CA as its issuer. This does not prove the signature. `checkIssued` alone would miss a CA
 * that has no key identifier, or whose key usage forbids signing, and nobody would be warned of its expiry.
 */
export function namesIssuer(certificate: Fields, ca: Fields): boolean {
  if (certificate.x509.checkIssued(ca.x509)) return true;
  const isNamed = hasIssuerName(certificate, ca);
  if (isNamed === undefined) return isSignedBy(certificate, ca);
  return isNamed && (certificate.id === ca.id || !hasKeyId(ca) || isSignedBy(certificate, ca));
}

/** Whether the issuer of a certificate has the same name as its subject. */
export const isSelfIssued = (certificate: Fields): boolean =>
  hasIssuerName(certificate, certificate) ?? namesIssuer(certificate, certificate);

/** Undefined if the runtime cannot print one of the names. */
function hasIssuerName({ x509 }: Fields, ca: Fields): boolean | undefined {
  try {
    return x509.issuer === ca.x509.subject;
  } catch {
    return undefined;
  }
}

/** The runtime shows no key identifiers, so this looks for the encoded object identifier 2.5.29.14. */
const hasKeyId = ({ x509 }: Fields): boolean => x509.raw.includes("0603551d0e", 0, "hex");

/** False also for a signature that the runtime cannot verify, such as one of P-521. */
export function isSignedBy({ x509 }: Fields, ca: Fields): boolean {
  try {
    return x509.verify(ca.x509.publicKey);
  } catch {
    return false;
  }
}

/** The host names and addresses among the alternative names, in lower case. */
export const hostsOf = ({ names }: Fields): readonly string[] =>
  names.flatMap((name) => /^(?:DNS|IP):(.*)/.exec(name)?.[1]?.toLowerCase() ?? []);

/** The alternative name for a host name or an address. */
export const nameFor = (host: string): string =>
  host.includes(":")
    ? `IP:${URL.parse(`http://[${host.replace(/%.*/, "")}]`)?.hostname.slice(1, -1) ?? host}`
    : `${/^[\d.]+$/.test(host) ? "IP" : "DNS"}:${host}`;

/** Whether `names` includes `name`, either literally or through a wildcard. */
export function covers(names: readonly string[], name: string): boolean {
  const wildcard = name.replace(/^DNS:[^.]+\./, "DNS:*.");
  const matches = [name.toLowerCase(), wildcard.toLowerCase()];
  return names.some((candidate) => matches.includes(candidate.toLowerCase()));
}

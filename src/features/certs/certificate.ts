/**
 * Reads certificates and follows their chains. It uses only the runtime, so a run with nothing to sign loads no library.
 *
 * @module
 */
import { X509Certificate } from "node:crypto";

export interface Certificate {
  readonly pem: string;
  /** The SHA-256 fingerprint, in lower-case hex. */
  readonly id: string;
  readonly subject: string;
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
const parsed = new Map<string, Certificate | undefined>();
const verified = new WeakMap<Certificate, Map<string, boolean>>();

/** The certificates in a text, in order, without those that cannot be parsed. */
export const certificatesIn = (text: string): readonly Certificate[] =>
  (text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []).flatMap((pem) => {
    if (parsed.size > MOST_PARSED) parsed.clear();
    if (!parsed.has(pem)) parsed.set(pem, parse(pem));
    return parsed.get(pem) ?? [];
  });

function parse(pem: string): Certificate | undefined {
  try {
    const x509 = new X509Certificate(pem);
    return {
      pem,
      id: x509.fingerprint256.replaceAll(":", "").toLowerCase(),
      subject: (x509.subject ?? "").replaceAll("\n", ", "),
      names: (x509.subjectAltName?.split(", ") ?? []).flatMap((name) => {
        const [, type, value = ""] = /^(DNS|IP Address|URI|email):(.*)$/.exec(name) ?? [];
        if (type === undefined) return [];
        return type === "IP Address" ? nameFor(value) : `${type}:${value}`;
      }),
      from: Date.parse(x509.validFrom),
      until: Date.parse(x509.validTo),
      x509,
    };
  } catch {
    return undefined;
  }
}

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

export function isIssuedBy(certificate: Certificate, ca: Certificate): boolean {
  const known = verified.get(certificate) ?? new Map<string, boolean>();
  const result = known.get(ca.id) ?? verifies(ca, certificate);
  verified.set(certificate, known.set(ca.id, result));
  return result;
}

function verifies(ca: Certificate, { x509 }: Certificate): boolean {
  try {
    return ca.x509.ca && x509.checkIssued(ca.x509) && x509.verify(ca.x509.publicKey);
  } catch {
    return false;
  }
}

/**
 * The chain of the first certificate: the certificate itself, followed by those of the others that lead from it towards
 * a root.
 */
export function pathOf([first, ...rest]: readonly Certificate[]): readonly Certificate[] {
  if (first === undefined) return [];
  const next = rest.find((ca) => ca.id !== first.id && isIssuedBy(first, ca));
  return next === undefined ? [first] : [first, ...pathOf([next, ...rest.filter((ca) => ca !== next)])];
}

/** The CAs in `bundle` that are part of the chain `path`, or have signed one of its certificates. Dates are not checked. */
export const rootsOf = (
  path: readonly Certificate[],
  bundle: readonly Certificate[],
): readonly Certificate[] =>
  bundle.filter((ca) => path.some((certificate) => certificate.id === ca.id || isIssuedBy(certificate, ca)));

export const has = (certificates: readonly Certificate[], { id }: Certificate): boolean =>
  certificates.some((certificate) => certificate.id === id);

export const distinct = (certificates: readonly Certificate[]): readonly Certificate[] => [
  ...new Map(certificates.map((certificate) => [certificate.id, certificate])).values(),
];

export const endOf = (path: readonly Certificate[]): number => Math.min(...path.map(({ until }) => until));

export const pemOf = (certificates: readonly Certificate[]): string =>
  certificates.map(({ pem }) => pem).join("\n");

/** Formats a time without milliseconds, such as `2027-01-25T01:47:47Z`. */
export const timeText = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+/, "");

/**
 * Reads certificates and follows their chains. It uses only the runtime, so a run with nothing to sign loads no library.
 *
 * @module
 */
import { type Fields, fieldsIn, isSignedBy } from "../../playbook/formats/certificate.ts";

export interface Certificate extends Fields {
  readonly subject: string;
}

const withSubjects = new WeakMap<Fields, Certificate | undefined>();
const verified = new WeakMap<Certificate, Map<string, boolean>>();

/** The certificates in a text, in order, without those that cannot be parsed. */
export const certificatesIn = (text: string): readonly Certificate[] =>
  fieldsIn(text).flatMap((fields) => {
    if (!withSubjects.has(fields)) withSubjects.set(fields, withSubject(fields));
    return withSubjects.get(fields) ?? [];
  });

function withSubject(fields: Fields): Certificate | undefined {
  try {
    return { ...fields, subject: (fields.x509.subject ?? "").replaceAll("\n", ", ") };
  } catch {
    return undefined;
  }
}

export function isIssuedBy(certificate: Certificate, ca: Certificate): boolean {
  const known = verified.get(certificate) ?? new Map<string, boolean>();
  const result = known.get(ca.id) ?? verifies(ca, certificate);
  verified.set(certificate, known.set(ca.id, result));
  return result;
}

function verifies(ca: Certificate, certificate: Certificate): boolean {
  try {
    return ca.x509.ca && certificate.x509.checkIssued(ca.x509) && isSignedBy(certificate, ca);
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

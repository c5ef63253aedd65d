/**
 * Finds the certificates that etcd cannot use. The expiry of all files is reported for every plugin, by
 * `src/playbook/checks/certificate_expiry.ts`.
 *
 * @module
 */
import { type Asks, type Notice, type Validity, validityOf } from "quorate";
import { certificates } from "./check.ts";
import type { EtcdOptions } from "../options.ts";

/** A certificate file, with its validity and the node's clock in milliseconds since 1970. */
interface CertificateFile {
  readonly file: string;
  readonly now: number;
  /** The validity period, or undefined if the file has no readable certificate. */
  readonly valid: Validity | undefined;
}

/** The PEM text of each certificate file that the check could read. */
function certificateTexts(asks: Asks, options: EtcdOptions): ReadonlyMap<string, string> {
  const files = certificates(options);
  // In the answer, each file's name is on a line before its contents.
  const found = new Map<string, string>();
  let file = "";
  for (const line of asks.certificates?.out.split("\n") ?? []) {
    if (files.includes(line)) file = line;
    else found.set(file, `${found.get(file) ?? ""}${line}\n`);
  }
  return found;
}

function readCertificates(asks: Asks, options: EtcdOptions): readonly CertificateFile[] {
  if (asks.certificates === undefined || asks.time === undefined) return [];
  const found = certificateTexts(asks, options);
  const now = Number(asks.time.out);
  return certificates(options).map((file) => ({ file, now, valid: validityOf(found.get(file) ?? "") }));
}

/** Reports certificates that are not valid yet by the node's clock, and files that contain no certificate. */
export const certificateNotices = (asks: Asks, options: EtcdOptions): readonly Notice[] =>
  readCertificates(asks, options)
    .filter(({ now, valid }) => valid === undefined || valid.from > now)
    .map((certificate) => ({
      code: "certificate",
      certainty: "proven",
      text: whyInvalid(certificate) ?? `${certificate.file} cannot be read`,
    }));

/**
 * Names the certificates that are invalid by the node's clock. etcdctl itself would only report a timeout.
 */
export function invalidCertificates(asks: Asks, options: EtcdOptions): string | undefined {
  const reasons = readCertificates(asks, options).flatMap((certificate) => whyInvalid(certificate) ?? []);
  return reasons.length === 0 ? undefined : reasons.join(", ");
}

function whyInvalid({ file, now, valid }: CertificateFile): string | undefined {
  if (valid === undefined) return undefined;
  if (valid.until < now) return `${file} expired on ${dateText(valid.until)}`;
  return valid.from > now
    ? `${file} is valid only from ${dateText(valid.from)}, but the clock of the node says ${dateText(now)}`
    : undefined;
}
const dateText = (ms: number): string => new Date(ms).toUTCString();

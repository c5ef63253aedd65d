/**
 * Reads the validity period of a certificate. The manager does this itself: openssl on the node would cost the host more
 * than the rest of a check.
 *
 * @module
 */
import type { Asks, Notice } from "quorate";
import { certificates } from "./check.ts";
import type { EtcdOptions } from "../options.ts";

const SOON_MS = 30 * 24 * 3_600_000;

/** When each certificate is valid, against the node's clock, in milliseconds since 1970. */
interface Read {
  readonly file: string;
  readonly now: number;
  /** Undefined where the file has no certificate that can be read. */
  readonly valid: Validity | undefined;
}

function readCertificates(asks: Asks, options: EtcdOptions): readonly Read[] {
  const files = certificates(options);
  if (asks.certificates === undefined || asks.time === undefined) return [];
  // Each file's name stands on a line before what it holds.
  const found = new Map<string, string>();
  let file = "";
  for (const line of asks.certificates.out.split("\n")) {
    if (files.includes(line)) file = line;
    else found.set(file, `${found.get(file) ?? ""}${line}\n`);
  }
  const now = Number(asks.time.out);
  return files.map((file) => ({ file, now, valid: validityOf(found.get(file) ?? "") }));
}

/** Certificates that end within 30 days of the node's clock or are not valid by it, and files without any. */
export const certificateNotices = (asks: Asks, options: EtcdOptions): readonly Notice[] =>
  readCertificates(asks, options).flatMap((read): readonly Notice[] => {
    const { file, now, valid } = read;
    const text = invalid(read) ??
      (valid === undefined
        ? `${file} cannot be read`
        : valid.until - now <= SOON_MS
        ? `${file} is valid until ${dateText(valid.until)}`
        : undefined);
    return text === undefined ? [] : [{ code: "certificate", text }];
  });

/** The certificates that etcd and its clients refuse by the node's clock: etcdctl would only say that time ran out. */
export function invalidCertificates(asks: Asks, options: EtcdOptions): string | undefined {
  const all = readCertificates(asks, options).flatMap((read) => invalid(read) ?? []);
  return all.length === 0 ? undefined : all.join(", ");
}

const invalid = ({ file, now, valid }: Read): string | undefined =>
  valid === undefined
    ? undefined
    : valid.until < now
    ? `${file} expired on ${dateText(valid.until)}`
    : valid.from > now
    ? `${file} is valid only from ${dateText(valid.from)}, and the clock of the node says ${dateText(now)}`
    : undefined;
const dateText = (ms: number): string => new Date(ms).toUTCString();

interface Validity {
  readonly from: number;
  readonly until: number;
}

/** Of the first certificate in a PEM text, in milliseconds since 1970; undefined where none can be read. */
export function validityOf(pem: string): Validity | undefined {
  const [, text] = /-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----/.exec(pem) ?? [];
  const bytes = text === undefined ? undefined : fromBase64(text);
  if (bytes === undefined) return undefined;
  // Certificate, tbsCertificate: version [0], serial number, signature, issuer, validity (RFC 5280, 4.1).
  const validity = partsOf(partsOf(bytes)[0]).filter((part) => part[0] !== 0xa0)[3];
  const [from, until] = partsOf(validity).map((time) => timeOf(new TextDecoder().decode(contentOf(time))));
  return from === undefined || until === undefined ? undefined : { from, until };
}

/** `YYMMDDhhmmssZ` until 2049, `YYYYMMDDhhmmssZ` from then on. */
function timeOf(text: string): number | undefined {
  const digits = /^\d{12}Z$/.test(text) ? `${text < "5" ? "20" : "19"}${text}` : text;
  const [, year, month, day, hour, minute, second] =
    /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(digits) ?? [];
  const time = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  return Number.isNaN(time) ? undefined : time;
}

/** The parts of an element, each with its tag and its length. */
const partsOf = (element: Uint8Array | undefined): readonly Uint8Array[] =>
  element === undefined ? [] : elements(contentOf(element));

/** DER: a tag, a length, and so many bytes; a length of 128 or more has its own length before it. */
function lengths(bytes: Uint8Array): readonly [head: number, content: number] {
  const first = bytes[1] ?? 0;
  if (first < 0x80) return [2, first];
  const more = first & 0x7f;
  return [2 + more, bytes.subarray(2, 2 + more).reduce((sum, byte) => sum * 256 + byte, 0)];
}

function contentOf(element: Uint8Array): Uint8Array {
  const [head, content] = lengths(element);
  return element.subarray(head, head + content);
}

function elements(bytes: Uint8Array): readonly Uint8Array[] {
  const found: Uint8Array[] = [];
  for (let rest = bytes; rest.length >= 2;) {
    const [head, content] = lengths(rest);
    if (head + content > rest.length) return [];
    found.push(rest.subarray(0, head + content));
    rest = rest.subarray(head + content);
  }
  return found;
}

function fromBase64(text: string): Uint8Array | undefined {
  try {
    return Uint8Array.fromBase64(text);
  } catch {
    return undefined;
  }
}

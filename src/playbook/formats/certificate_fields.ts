/**
 * Parses the dates, the names and the issuer of PEM certificates, without the runtime's crypto library. The manager parses them, because
 * running openssl would cost the node more than the rest of a check.
 *
 * @module
 */

/** The context-specific DER tags of RFC 5280. */
const TAG = { version: 0xa0, extensions: 0xa3, keyIdentifier: 0x80, dnsName: 0x82, ipAddress: 0x87 };
/** The object identifiers 2.5.29.14, 17, 35 and 37, as whole DER elements. */
const EXTENSION = {
  subjectKeyId: "0603551d0e",
  alternativeNames: "0603551d11",
  authorityKeyId: "0603551d23",
  extendedKeyUsage: "0603551d25",
};
/** The contents of 2.5.29.37.0, and of 1.3.6.1.5.5.7.3.1 and 2. */
const USAGE = { any: "551d2500", serverAuth: "2b06010505070301", clientAuth: "2b06010505070302" };

/** The start and the end of a certificate's validity, in milliseconds since 1970. */
export interface Validity {
  readonly from: number;
  readonly until: number;
}

/** Names and key identifiers are in hex, and are used only for comparisons. */
export interface Fields extends Validity {
  readonly subject: string;
  readonly issuer: string;
  readonly keyId: string | undefined;
  readonly issuerKeyId: string | undefined;
  /** The host names and addresses among the alternative names, as text. */
  readonly hosts: readonly string[];
  /** The sides of a TLS connection that its extended key usage does not permit. */
  readonly lacks: readonly ("serverAuth" | "clientAuth")[];
}

/** The validity of the first certificate in a PEM text. Undefined if it cannot be parsed. */
export function validityOf(pem: string): Validity | undefined {
  const first = fieldsOf(blocksIn(pem)[0] ?? "");
  return first && { from: first.from, until: first.until };
}

/**
 * The hosts that the first certificate in a PEM text is valid for. Undefined if they include `host`, or if the certificate
 * cannot be parsed.
 */
export function namesInsteadOf(pem: string, host: string): readonly string[] | undefined {
  const hosts = fieldsOf(blocksIn(pem)[0] ?? "")?.hosts;
  const name = host.includes(":") ? shortIpv6(host) : host.toLowerCase();
  const wildcard = name.replace(/^[^.]+\./, "*.");
  return hosts?.includes(name) || hosts?.includes(wildcard) ? undefined : hosts;
}

const shortIpv6 = (address: string): string =>
  URL.parse(`http://[${address.replace(/%.*/, "")}]`)?.hostname.slice(1, -1) ?? address;

/** An alternative name, if it is a host name or an address. */
function hostIn(name: Uint8Array): readonly string[] {
  const bytes = contentOf(name);
  if (name[0] === TAG.dnsName) return [new TextDecoder().decode(bytes).toLowerCase()];
  if (name[0] !== TAG.ipAddress) return [];
  return [bytes.length === 4 ? bytes.join(".") : shortIpv6(bytes.toHex().replace(/.{4}(?!$)/g, "$&:"))];
}

/** The fields of each certificate in a PEM text that can be parsed. */
export const fieldsIn = (pem: string): readonly Fields[] =>
  blocksIn(pem).flatMap((block) => fieldsOf(block) ?? []);

/** Whether a certificate names this CA as its issuer. The signature is not checked. */
export const namesIssuer = ({ issuer, issuerKeyId }: Fields, { subject, keyId }: Fields): boolean =>
  issuer === subject && (issuerKeyId === undefined || keyId === undefined || issuerKeyId === keyId);

const blocksIn = (pem: string): readonly string[] =>
  [...pem.matchAll(/-----BEGIN CERTIFICATE-----([^-]*)-----END CERTIFICATE-----/g)].map(([, text = ""]) =>
    text
  );

function fieldsOf(base64: string): Fields | undefined {
  const [signedPart] = partsOf(fromBase64(base64));
  // RFC 5280, 4.1. The version is optional.
  const [_serial, _algorithm, issuer, validity, subject, ...rest] = partsOf(signedPart).filter((part) =>
    part[0] !== TAG.version
  );
  const [from, until] = partsOf(validity).map((time) => timeOf(new TextDecoder().decode(contentOf(time))));
  if (from === undefined || until === undefined || issuer === undefined || subject === undefined) {
    return undefined;
  }
  const extensions = partsOf(partsOf(rest.find((part) => part[0] === TAG.extensions))[0]).map(partsOf);
  const valueOf = (oid: string) => partsOf(extensions.find(([id]) => id?.toHex() === oid)?.at(-1))[0];
  const hexOf = (element: Uint8Array | undefined) => element && contentOf(element).toHex();
  // Without this extension, all usages are permitted.
  const usages = partsOf(valueOf(EXTENSION.extendedKeyUsage)).map(hexOf);
  const isLimited = usages.length > 0 && !usages.includes(USAGE.any);
  return {
    lacks: (["serverAuth", "clientAuth"] as const)
      .filter((usage) => isLimited && !usages.includes(USAGE[usage])),
    from,
    until,
    subject: subject.toHex(),
    issuer: issuer.toHex(),
    keyId: hexOf(valueOf(EXTENSION.subjectKeyId)),
    issuerKeyId: hexOf(
      partsOf(valueOf(EXTENSION.authorityKeyId)).find((part) => part[0] === TAG.keyIdentifier),
    ),
    hosts: partsOf(valueOf(EXTENSION.alternativeNames)).flatMap(hostIn),
  };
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

/** A DER element has a tag, a length and its content. A length of 128 or more is preceded by its own size. */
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

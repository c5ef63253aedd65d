/**
 * Parses the fields of OpenSSH user certificates (PROTOCOL.certkeys) that error messages need.
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** A certificate for a key. */
interface Certificate {
  /** When it expires, in milliseconds since 1970; Infinity if never. */
  readonly endsAt: number;
}

/** How many fields the public key has in a certificate, by the key's type. */
const KEY_FIELDS: readonly (readonly [type: RegExp, fields: number])[] = [
  [/^ssh-ed25519-cert-/, 1],
  [/^(ssh-rsa|ecdsa-sha2-\w+|sk-ssh-ed25519)-cert-/, 2],
  [/^sk-ecdsa-sha2-\w+-cert-/, 3],
];

/** Parses a certificate in wire format. Undefined if the bytes are not a certificate. */
export function readCertificate(blob: Uint8Array): Certificate | undefined {
  const bytes = Buffer.from(blob);
  let at = 0;
  const field = (): Buffer => {
    const from = at + 4;
    at = from + bytes.readUInt32BE(at);
    if (at > bytes.length) throw new RangeError("Cannot read a certificate: it is truncated");
    return bytes.subarray(from, at);
  };
  try {
    const type = field().toString("latin1");
    const fields = KEY_FIELDS.find(([known]) => known.test(type))?.[1];
    if (fields === undefined) return undefined;
    for (let left = 1 + fields; left > 0; left--) field(); // a nonce comes before the key
    at += 8 + 4; // serial number and kind
    field(); // key id
    field(); // principals
    const end = bytes.readBigUInt64BE(at + 8);
    return { endsAt: end === 0xffff_ffff_ffff_ffffn ? Infinity : Number(end) * 1000 };
  } catch (thrown) {
    if (thrown instanceof RangeError) return undefined;
    throw thrown;
  }
}

/** The certificate in a file such as `id_ed25519-cert.pub`; undefined if there is none. */
export function readCertificateFile(path: string): Certificate | undefined {
  try {
    return readCertificate(Buffer.from(Deno.readTextFileSync(path).split(/\s+/)[1] ?? "", "base64"));
  } catch {
    return undefined; // the file is missing or unreadable
  }
}

/**
 * Repairs the ECDSA keys that ssh2 1.17 converts from OpenSSH's format. ssh2 copies the private scalar with its stored length,
 * which for half of all keys is one byte more or less than the curve's. OpenSSL accepts that, but Deno 2.9 reports "invalid SEC1
 * private key".
 *
 * @module
 */
import { Buffer } from "node:buffer";

const BYTES = { "ecdsa-sha2-nistp256": 32, "ecdsa-sha2-nistp384": 48, "ecdsa-sha2-nistp521": 66 } as const;

/** The private key in PEM format (RFC 5915), with a scalar of the curve's length. Undefined if the key is not ECDSA. */
export function withFullScalar(type: string, pem: string): string | undefined {
  if (!isEcdsa(type)) return undefined;
  const der = Buffer.from(pem.replace(/-----[^-]+-----|\s/g, ""), "base64");
  const start = der[1] === 0x81 ? 3 : 2; // the key is a DER sequence, whose length takes one or two bytes
  const length = der[start + 4] ?? 0; // the version (02 01 01) is followed by an octet string (04) with the scalar
  const scalar = der.subarray(start + 5, start + 5 + length);
  const size = BYTES[type];
  const full = Buffer.concat([Buffer.alloc(size), scalar]).subarray(-size);
  const rest = der.subarray(start + 5 + length);
  const body = Buffer.concat([Buffer.from([0x02, 0x01, 0x01, 0x04, size]), full, rest]);
  const head = body.length < 0x80 ? [0x30, body.length] : [0x30, 0x81, body.length];
  const text = Buffer.concat([Buffer.from(head), body]).toString("base64").replace(/.{64}/g, "$&\n");
  return `-----BEGIN EC PRIVATE KEY-----\n${text.trimEnd()}\n-----END EC PRIVATE KEY-----\n`;
}

function isEcdsa(type: string): type is keyof typeof BYTES {
  return type in BYTES;
}

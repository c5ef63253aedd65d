/**
 * Reads and checks the private key of a local CA. It loads no library, so that every run can afford the check.
 *
 * @module
 */
import { createPrivateKey, type KeyObject } from "node:crypto";
import { advise } from "../../model/advice/advise.ts";
import type { Certificate } from "./certificate.ts";
import { CertificateError } from "./error.ts";
import { readText } from "./ca_file.ts";

const CURVES: Readonly<Record<string, readonly [curve: string, hash: string]>> = {
  prime256v1: ["P-256", "SHA-256"],
  secp384r1: ["P-384", "SHA-384"],
};

/**
 * Reads the CA's private key. `namedCurve` is undefined for RSA. Throws CertificateError unless the file holds the key
 * of this CA.
 */
export function readCaKey(
  path: string,
  ca?: Certificate,
): { readonly key: KeyObject; readonly namedCurve: string | undefined; readonly hash: string } {
  const restore = advise({ install: "the CA's key at that path, unencrypted and with mode 600" });
  const text = readText(path, restore);
  if (((Deno.statSync(path).mode ?? 0) & 0o077) !== 0) {
    throw new CertificateError(
      `other users have access to the CA key ${path}`,
      advise({ shell: `chmod 600 ${path}` }),
    );
  }
  const key = parsed(text);
  if (key === undefined) throw new CertificateError(`${path} is not an unencrypted PEM key`, restore);
  const [namedCurve, hash = "SHA-256"] = CURVES[key.asymmetricKeyDetails?.namedCurve ?? ""] ?? [];
  if (namedCurve === undefined && key.asymmetricKeyType !== "rsa") {
    throw new CertificateError(
      `${path} is not an RSA, P-256 or P-384 key`,
      advise({ to: "sign with this CA", set: "options.tls.issue.command" }),
    );
  }
  if (!ca?.x509.checkPrivateKey(key)) {
    throw new CertificateError(`${path} is not the key of the CA ${ca?.subject}`, restore);
  }
  return { key, namedCurve, hash };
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

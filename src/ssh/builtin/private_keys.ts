/**
 * Reads and decrypts each private key file once, because decrypting a key blocks for about 0.2 s.
 *
 * @module
 */
import { Buffer } from "node:buffer";
// @ts-types="@types/ssh2"
import ssh2 from "ssh2";
// @ts-types="@types/ssh2"
import type { ParsedKey } from "ssh2";
import { withFullScalar } from "./sec1.ts";
import { codeOf, messageOf, unlockKey } from "../trouble.ts";
import type { IdentityFile, SshEndpoint } from "../config/endpoint.ts";

/** The result of reading a key file. */
type KeyFile =
  | { readonly kind: "key"; readonly key: ParsedKey }
  | { readonly kind: "missing" }
  | { readonly kind: "unusable"; readonly why: string; readonly unblock: string };

/** The key files of all endpoints. */
export class KeyFiles {
  readonly #read = new Map<string, KeyFile>();

  /** Reads a key file, or returns the cached result. */
  read({ path }: IdentityFile, passphrase: SshEndpoint["passphrase"]): KeyFile {
    const found = this.#read.get(path) ?? readKey(path, passphrase);
    this.#read.set(path, found);
    return found;
  }

  /** The public key in wire format, from `PATH.pub` or the file itself. It is available even if the private key is unusable. */
  publicHalf(identity: IdentityFile): Buffer | undefined {
    const known = this.#read.get(identity.path);
    if (known?.kind === "key") return known.key.getPublicSSH();
    for (const path of [`${identity.path}.pub`, identity.path]) {
      try {
        const key = parse(Deno.readTextFileSync(path));
        if (!(key instanceof Error)) return key.getPublicSSH();
      } catch {
        continue; // the file is missing
      }
    }
    return undefined;
  }
}

function readKey(path: string, passphrase: SshEndpoint["passphrase"]): KeyFile {
  let text: string;
  try {
    text = Deno.readTextFileSync(path);
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return { kind: "missing" };
    return { kind: "unusable", why: codeOf(thrown) ?? messageOf(thrown), unblock: `make ${path} readable` };
  }
  const first = parse(text);
  const encrypted = first instanceof Error && first.message.includes("no passphrase given");
  const phrase = encrypted ? passphrase() : undefined;
  if (encrypted && !phrase) {
    return {
      kind: "unusable",
      why: "it is encrypted, and no passphrase is set",
      unblock: unlockKey(path),
    };
  }
  const key = encrypted ? parse(text, phrase) : first;
  if (key instanceof Error) {
    return {
      kind: "unusable",
      why: encrypted ? `the passphrase does not decrypt the key (${key.message})` : key.message,
      unblock: encrypted
        ? "correct QUORATE_SSH_PASSPHRASE"
        : `use an ed25519, ECDSA or RSA key; ssh-keygen -lf ${path} shows the key type`,
    };
  }
  if (!key.isPrivateKey()) {
    return {
      kind: "unusable",
      why: "the file contains only the public key",
      unblock: "specify the private key file, or add the key to an SSH agent",
    };
  }
  const usable = signingKey(key);
  if (usable === undefined) {
    // Deno 2.9 cannot decrypt the PEM format that OpenSSH wrote before 7.8, and ssh2 relies on the runtime for that.
    const oldForm = encrypted && !text.includes("BEGIN OPENSSH");
    return {
      kind: "unusable",
      why: `this runtime cannot sign with it${oldForm ? ", since it is encrypted in the old PEM form" : ""}`,
      unblock: oldForm
        ? `rewrite it in OpenSSH's own form: ssh-keygen -p -f ${path}`
        : "use an ed25519 key: ssh-keygen -t ed25519",
    };
  }
  return { kind: "key", key: usable };
}

function parse(text: string, passphrase?: string): ParsedKey | Error {
  try {
    const parsed: ParsedKey | ParsedKey[] | Error = ssh2.utils.parseKey(text, passphrase);
    return (Array.isArray(parsed) ? parsed[0] : parsed) ?? new Error("it holds no key");
  } catch (thrown) {
    return thrown instanceof Error ? thrown : new Error(messageOf(thrown));
  }
}

/** The key in a form that this runtime can sign with. */
function signingKey(key: ParsedKey): ParsedKey | undefined {
  if (canSign(key)) return key;
  const pem = withFullScalar(key.type, key.getPrivatePEM());
  const repaired = pem === undefined ? undefined : parse(pem);
  return repaired === undefined || repaired instanceof Error || !canSign(repaired) ? undefined : repaired;
}

function canSign(key: ParsedKey): boolean {
  try {
    const signature: Buffer | Error = key.sign(Buffer.from("quorate"));
    return !(signature instanceof Error);
  } catch {
    return false;
  }
}

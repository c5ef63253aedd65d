/**
 * The types of a CA, and of the certificates that are ordered from it.
 *
 * @module
 */
import type { Outside } from "../../engine/outside.ts";
import type { Certificate } from "./certificate.ts";

export interface CertificateIdentity {
  /** A common name, or the certificate whose subject is kept. */
  readonly subject: string | Certificate;
  /** The name is an organisational unit instead, because etcd's HTTP gateway may reject a common name. */
  readonly withoutCn?: boolean;
  readonly names: readonly string[];
  /** It is for servers and clients. Otherwise only for clients. */
  readonly serves: boolean;
  /** For a new key. Cipher suites may be limited to the type that the other members have. */
  readonly keyType: "ec" | "rsa";
}

export interface CertificateOrder {
  readonly identity: CertificateIdentity;
  readonly lifetimeMs: number;
  readonly nowMs: number;
  /** For a command. @default 30 s */
  readonly timeoutMs?: number;
}

export interface SigningCommand {
  readonly command: readonly string[];
  readonly cwd: string;
  readonly here: Outside["here"];
}

/** A CA, or what stands for one. */
export interface Authority {
  /** For messages. */
  readonly name: string;
  /** Its CAs; with `keyFile`, the one that signs is the first. Empty for a command without `caFile`. */
  readonly cas: readonly Certificate[];
  /** Those of them that nodes have to trust. */
  readonly anchors: readonly Certificate[];
  /** The argument of `openssl req -subj`. */
  subject(identity: CertificateIdentity): Promise<string>;
  /** Signs a request in PEM format, and returns a checked chain. Throws CertificateError. */
  certify(order: CertificateOrder, request: string): Promise<readonly Certificate[]>;
}

export interface Signer extends Omit<Authority, "subject" | "certify"> {
  readonly by: { readonly keyFile: string } | SigningCommand;
}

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
  /**
   * Puts the name into the organizational unit instead of the common name, because etcd's HTTP gateway may reject a
   * common name.
   */
  readonly withoutCn?: boolean;
  readonly names: readonly string[];
  /** True if the certificate is for both servers and clients. Otherwise it is only for clients. */
  readonly serves: boolean;
  /** The type of a new key. The service's cipher suites may allow only the type that the other members have. */
  readonly keyType: "ec" | "rsa";
}

export interface CertificateOrder {
  readonly identity: CertificateIdentity;
  readonly lifetimeMs: number;
  readonly nowMs: number;
  /** The timeout for an external signing command. @default 30 s */
  readonly timeoutMs?: number;
}

export interface SigningCommand {
  readonly command: readonly string[];
  readonly cwd: string;
  readonly here: Outside["here"];
}

/** A certificate authority: a local CA, or an external command that signs. */
export interface Authority {
  /** The name of the authority in messages. */
  readonly name: string;
  /** The CA certificates. With `keyFile`, the first one signs. Empty for a signing command without `caFile`. */
  readonly cas: readonly Certificate[];
  /** The CA certificates that nodes have to trust. */
  readonly anchors: readonly Certificate[];
  /** The argument of `openssl req -subj`. */
  subject(identity: CertificateIdentity): Promise<string>;
  /** Signs a request in PEM format, and returns a checked chain. Throws CertificateError. */
  certify(order: CertificateOrder, request: string): Promise<readonly Certificate[]>;
}

export interface Signer extends Omit<Authority, "subject" | "certify"> {
  readonly by: { readonly keyFile: string } | SigningCommand;
}

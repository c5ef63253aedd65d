import type { HostNode, NodeFacts } from "../../../model/facts/node.ts";
import type { Command } from "../../dsl/command.ts";

/** Describes the PEM files of a service, so that Quorate can list them and, with `issue`, keep them valid. */
export interface CertificatesCapability {
  /** The service's PEM files. If omitted, the service has no TLS. */
  readonly certificates?: Certificates | undefined;
}

export interface Certificates {
  /** The signer of new certificates. If undefined, Quorate writes no certificate. */
  readonly issue: Issue | undefined;
  /** If two entries name the same file, the first one counts. */
  readonly leaves: readonly Leaf[];
  /** Prints the path of a client certificate that only a file on the node names. It is listed and watched, but never renewed. */
  readonly otherClient?: Command | undefined;
  readonly ports: readonly TlsPort[];
  /** The service reads a certificate at each handshake. Otherwise it needs a restart, as it always does for a CA. */
  readonly reloads: boolean;
  /** Of several CAs with the same subject in one file, the service loads only one. */
  readonly oneCaPerSubject?: boolean;
  /** Members may require the IP address in a peer's certificate, so Quorate adds it even if the node's address is a name. */
  readonly peersVerifyIp?: boolean;
  /** The owner of new files on a node that has no unit yet. */
  readonly user: string;
  /**
   * Restarts the member without waiting for the other members. It is used to roll new files back, and after the certificates
   * have expired.
   */
  restart(node: HostNode): Command;
}

/** `options.tls.issue`; durations in milliseconds. */
export interface Issue {
  readonly ca?: string;
  readonly command?: readonly string[];
  readonly caFile?: string;
  readonly lifetime: number;
  readonly renewBefore?: number;
  readonly names?: readonly string[];
}

/** Paths on the node. `key` may be the same file as `cert`; `ca` has the CAs that verify it. */
export interface Leaf {
  readonly use: "server" | "peer" | "client";
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** A port that Quorate connects to after a renewal, to test the new certificate. */
export interface TlsPort {
  readonly port: number;
  readonly presents: Leaf;
  readonly accepts: Leaf;
  /**
   * The members that connect to it require their peer's address in the certificate, or else the name of that address. A
   * function decides that from the facts of the connecting node.
   */
  readonly verifies?:
    | "address"
    | "addressOrItsName"
    | ((from: NodeFacts) => "address" | "addressOrItsName" | undefined);
  /** Matches the names of the settings that make it reject a valid certificate. This only affects the advice. */
  readonly restrictedBy?: RegExp;
  /** It answers HTTP requests. */
  readonly http?: true;
}

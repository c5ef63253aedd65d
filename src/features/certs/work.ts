/**
 * What is known about a service's certificates, and the form of the work on one node. Pure.
 *
 * @module
 */
import type { Refusal } from "../../model/problems/refusal.ts";
import { bundlesOf } from "../../playbook/certificates.ts";
import type { Certificates, Issue, Leaf } from "../../playbook/contract/capabilities/certificates.ts";
import type { Authority } from "./authority.ts";
import { type Certificate, has } from "./certificate.ts";
import { type Inventory, PHASES, type Rotation, type RotationPhase } from "./inventory.ts";

export interface CertificateSituation {
  readonly service: string;
  readonly certificates: Certificates;
  readonly issue: Issue;
  readonly signer: Authority;
  readonly inventories: readonly Inventory[];
  /** Members that may serve, and desired nodes, whose files could not be read. */
  readonly unreadMembers: readonly string[];
  readonly unreadNodes: readonly string[];
  readonly nowMs: number;
  /** Set if an operator has requested this run. `renew` asks for new certificates on all nodes. */
  readonly request?: "renew" | RotationPhase | undefined;
}

export interface Bundle {
  readonly path: string;
  /**
   * The CA certificates that the file will contain. Empty if only the chain that the signing command prints can supply
   * the CA.
   */
  readonly cas: readonly Certificate[];
  readonly why: string;
}

export interface LeafRenewal {
  readonly leaf: Leaf;
  readonly why: string;
  /** The node cannot work with the current file. */
  readonly urgent: boolean;
}

export interface NodeWork {
  readonly on: Inventory;
  readonly bundles: readonly Bundle[];
  readonly renewals: readonly LeafRenewal[];
  /** The reason why further files are not written. */
  readonly refusal?: Refusal;
}

export interface FileWork {
  readonly nodes: readonly NodeWork[];
  readonly refusals: readonly Refusal[];
}

export const isUrgent = ({ renewals }: NodeWork): boolean => renewals.some(({ urgent }) => urgent);

/** The latest phase that any node has recorded for this signer. */
export const rotationOf = ({ inventories, signer }: CertificateSituation): Rotation | undefined =>
  inventories.flatMap(({ rotation }) => rotation && rotation.to === signer.anchors[0]?.id ? rotation : [])
    .toSorted((a, b) => PHASES.indexOf(b.phase) - PHASES.indexOf(a.phase))[0];

/** Whether the process on a node trusts this CA: its files have it, and had it when the process started. */
export const hasLoaded = (certificates: Certificates, on: Inventory, ca: Certificate): boolean =>
  bundlesOf(certificates).every((path) => has(on.files.get(path) ?? [], ca)) &&
  (on.restart === undefined || on.loaded.includes(ca.id));

export type BundleWork = Pick<NodeWork, "on" | "bundles">;

/** The CAs that a file will have after this work. */
export const nextCas = ({ on, bundles }: BundleWork, path: string): readonly Certificate[] =>
  bundles.find((bundle) => bundle.path === path)?.cas ?? on.files.get(path) ?? [];

/** Whether an operator has confirmed that the clients trust the new CA. */
export const isPastTrustPhase = (situation: CertificateSituation): boolean =>
  (rotationOf(situation)?.phase ?? "trust") !== "trust";

/**
 * Gathers what decisions about certificates are based on.
 *
 * @module
 */
import { answerOn } from "../engine/facts/command_probe.ts";
import { viewOf } from "../engine/facts/view.ts";
import type { ServiceRun } from "../engine/outside.ts";
import type { Observation } from "../model/observation.ts";
import type { Certificates, Issue } from "../playbook/capabilities/certificates.ts";
import { certificateTask } from "../playbook/certificates.ts";
import { bindTask } from "../playbook/task.ts";
import type { Inventory, Phase } from "./inventory.ts";
import { type Signer, signerOf } from "./signer.ts";
import type { Situation } from "./work.ts";

/** What an operator asks of one run. */
export interface CertificateRequest {
  readonly certificates?: "renew" | Phase;
}

export interface CertificateRun extends ServiceRun, CertificateRequest {
  readonly configPath: string;
}

/** The certificates of a service that has a signer. */
export type Managed = Certificates & { readonly issue: Issue };

export function managedOf({ service: { certificates } }: ServiceRun): Managed | undefined {
  return certificates?.issue && { ...certificates, issue: certificates.issue };
}

/** Throws CertificateError if the signer's certificates cannot be read. */
export const situationOf = (
  run: CertificateRun,
  certificates: Managed,
  inventories: readonly Inventory[],
): Situation & { readonly signer: Signer } => ({
  service: run.service.name,
  certificates,
  issue: certificates.issue,
  signer: signerOf(certificates.issue, run.configPath, run.outside.here),
  inventories,
  nowMs: run.outside.clock.wall(),
  request: run.certificates && (run.certificates === "renew" ? "renew" : "rotate"),
});

/** Checks all nodes, with their PEM files. It works without a signer, too. */
export function observe(run: ServiceRun, certificates: Certificates): Promise<Observation> {
  const { name, unit } = run.service;
  const tasks = [bindTask(certificateTask(certificates, name, unit), { service: name, options: undefined })];
  return viewOf({ ...run, service: { ...run.service, tasks } }, answerOn(run)).observe();
}

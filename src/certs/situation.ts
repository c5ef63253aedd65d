/**
 * Gathers what decisions about certificates are based on.
 *
 * @module
 */
import { answerOn } from "../engine/facts/command_probe.ts";
import { type View, viewOf } from "../engine/facts/view.ts";
import type { ServiceRun } from "../engine/outside.ts";
import { memberText, type Observation } from "../model/observation.ts";
import type { Certificates, Issue } from "../playbook/contract/capabilities/certificates.ts";
import { certificateTask, withFiles } from "../playbook/certificates.ts";
import type { Command } from "../playbook/dsl/command.ts";
import { bindTask, type ServiceTask } from "../playbook/dsl/task.ts";
import type { Inventory, Phase } from "./inventory.ts";
import { type Authority, authorityOf, signerOf } from "./signer.ts";
import type { Situation } from "./due_files.ts";
import type { HostNode } from "../model/node.ts";
import { placedOn } from "../playbook/contract/placement.ts";

export interface CertificateRun extends ServiceRun {
  readonly configPath: string;
  /** The simulator's CA. Left out: the signer that the config names. */
  readonly authority?: Authority;
}

/** The certificates of a service that has a signer. */
export type Managed = Certificates & { readonly issue: Issue };

export function managedOf({ service: { certificates } }: ServiceRun): Managed | undefined {
  return certificates?.issue && { ...certificates, issue: certificates.issue };
}

/** What an operator has asked of the certificates, if anything. */
export const requestedPhase = ({ request }: ServiceRun): "renew" | Phase | undefined =>
  request?.do === "certs" ? request.phase : undefined;

/** The commands on a node begin with this. */
export function filesOn({ service }: ServiceRun, common: Certificates, node: HostNode): Command {
  const { certificates = common, name, unit } = placedOn(service, node);
  return withFiles(certificates, name, unit);
}

/** Throws CertificateError if the signer's certificates cannot be read. Without `seen`, no member counts as unread. */
export const situationOf = (
  run: CertificateRun,
  certificates: Managed,
  inventories: readonly Inventory[],
  seen?: Observation,
): Situation => {
  const isUnread = (name: string): boolean => !inventories.some(({ node }) => node.name === name);
  const serving = seen?.state === "held"
    ? seen.members.filter((m) => m.health !== "unhealthy" || m.maintenance)
    : [];
  return {
    service: run.service.name,
    certificates,
    issue: certificates.issue,
    signer: run.authority ?? authorityOf(signerOf(certificates.issue, run.configPath, run.outside.here)),
    inventories,
    unreadMembers: serving.map(memberText).filter(isUnread),
    unreadNodes: run.target.desired.map(({ name }) => name).filter(isUnread),
    nowMs: run.outside.clock.wall(),
    request: run.request?.do !== "certs" ? undefined : run.request.phase === "renew" ? "renew" : "rotate",
  };
};

/** A view of all nodes, with their PEM files. It works without a signer, too. */
export function viewWithFiles(run: ServiceRun, certificates: Certificates): View {
  const taskOn = (node?: HostNode): ServiceTask => {
    const { certificates: own = certificates, name, unit } = placedOn(run.service, node);
    return bindTask(certificateTask(own, name, unit), { service: name, options: undefined });
  };
  const tasks = [{ ...taskOn(), check: (node: HostNode) => taskOn(node).check?.(node) }];
  return viewOf({ ...run, service: { ...run.service, tasks } }, answerOn(run));
}

export const observe = (run: ServiceRun, certificates: Certificates): Promise<Observation> =>
  viewWithFiles(run, certificates).observe();

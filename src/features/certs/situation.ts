/**
 * Gathers what decisions about certificates are based on.
 *
 * @module
 */
import { type View, viewOf } from "../../engine/view/view.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { memberText, type Observation } from "../../model/facts/observation.ts";
import type { Certificates, Issue } from "../../playbook/contract/capabilities/certificates.ts";
import { CERTIFICATES, listFiles, withFiles } from "../../playbook/certificates.ts";
import type { CertificateStep } from "../../playbook/standard/host_cases.ts";
import { withHookSteps } from "../../plan/hook_steps.ts";
import { hostChange } from "../../plan/requests.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import type { Command } from "../../playbook/dsl/command.ts";
import { renderCommand } from "../../playbook/dsl/render.ts";
import type { Inventory } from "./inventory.ts";
import type { Authority } from "./authority.ts";
import { authorityOf, signerOf } from "./signer.ts";
import type { CertificateSituation } from "./work.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { placedOn } from "../../playbook/contract/placement.ts";

export interface CertificateRun extends ServiceRun {
  readonly configPath: string;
  /** The simulator's CA. Defaults to the signer that the config names. */
  readonly authority?: Authority;
}

/** A run of a service that has a signer. */
export type ManagedRun = CertificateRun & {
  readonly service: { readonly certificates: Certificates & { readonly issue: Issue } };
};

/**
 * The certificate options of one node, and the shell text that must precede any command of certificates.sh on that
 * node.
 */
export function filesOn({ service }: ManagedRun, node: HostNode): { own: Certificates; files: Command } {
  const { certificates: own = service.certificates, name, unit } = placedOn(service, node);
  return { own, files: withFiles(own, name, unit) };
}

/**
 * Passes these steps through the playbook's case `certificates`, which may extend them, and adds the hook
 * `afterChange`.
 */
export function amended(
  { service, target }: ManagedRun,
  seen: Observation,
  nodes: readonly HostNode[],
  steps: readonly CertificateStep[],
): readonly Step[] {
  const [first] = nodes;
  const context = {
    seen,
    desired: target.desired,
    backup: false,
    joinTimeoutMs: target.policy.joinTimeoutMs,
  };
  if (first === undefined || steps.length === 0) return [];
  const change = hostChange(seen, first, { do: "certificates", nodes, steps });
  return withHookSteps(service.steps(change, context), { service, target, change, context });
}

/** Throws CertificateError if the signer's certificates cannot be read. Without `seen`, no member counts as unread. */
export function situationOf(
  run: ManagedRun,
  inventories: readonly Inventory[],
  seen?: Observation,
): CertificateSituation {
  const { certificates } = run.service;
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
    request: run.request?.do === "certs" ? run.request.phase : undefined,
  };
}

/** A view of all nodes, with their PEM files. It works without a signer, too. */
export function viewWithFiles(run: ServiceRun): View {
  const { service } = run;
  const check = (node: HostNode): string | undefined => {
    const { certificates, name, unit } = placedOn(service, node);
    return certificates && renderCommand(listFiles(certificates, name, unit), () => "''");
  };
  const tasks = [{ name: CERTIFICATES, everyMs: Infinity, check, due: () => undefined, steps: () => [] }];
  return viewOf({ ...run, service: { ...service, tasks } });
}

export const observe = (run: ServiceRun): Promise<Observation> => viewWithFiles(run).observe();

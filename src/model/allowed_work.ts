/**
 * The kinds of work that `policy.allow` can permit, and how an operator's command approves more.
 *
 * @module
 */
import type { Refusal } from "./refusal.ts";
import { isExclusive, type Request } from "./request.ts";

export const workKinds = [
  "restart",
  "rejoin",
  "spare",
  "add",
  "remove",
  "settings",
  "upgrade",
  "bootstrap",
  "certificates",
  "defrag",
  "reboot",
  "tasks",
  "provision",
] as const;
export type WorkKind = typeof workKinds[number];

interface Permissions {
  readonly allow?: readonly WorkKind[];
}

/** Without `policy.allow`, every kind is permitted. */
export const allows = ({ allow }: Permissions, kind: WorkKind): boolean => allow?.includes(kind) ?? true;

/** The policy of a run for which an operator has approved these kinds too. */
export const approving = <Policy extends Permissions>(
  policy: Policy,
  kinds: readonly WorkKind[] = workKinds,
): Policy =>
  policy.allow === undefined ? policy : { ...policy, allow: [...new Set([...policy.allow, ...kinds])] };

/** A request approves its own kinds of work for its run, on any node. */
export function approvedBy(request: Request | undefined): readonly WorkKind[] {
  // An unattended reboot starts the member that it has stopped. Data that was lost meanwhile needs `rejoin`.
  if (request?.do === "resume" && request.unattended) return ["reboot", "restart"];
  if (isExclusive(request)) return request.do === "maintain" && request.unattended ? [] : workKinds;
  switch (request?.do) {
    case "rebuild":
      return ["rejoin", "provision"];
    case "failback":
      return ["add", "remove", "provision"];
    case "defrag":
      return ["defrag"];
    case "certs":
      return ["certificates"];
    case "bootstrap":
      return ["bootstrap", "add"];
    case "backup":
    case "retry":
    case undefined:
      return [];
  }
}

/** Whether nothing is wrong except that changes wait for approval. */
export const awaitsApproval = (refusals: readonly Refusal[]): boolean =>
  refusals.every(({ reason }) => reason?.kind === "notAllowed");

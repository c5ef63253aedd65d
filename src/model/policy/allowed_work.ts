/**
 * The kinds of work that `policy.allow` can permit, and how an operator's command approves more.
 *
 * @module
 */
import type { Refusal } from "../problems/refusal.ts";
import { isExclusive, type Request } from "../runs/request.ts";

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
  readonly configuredAllow?: readonly WorkKind[];
  readonly requestedKinds?: readonly WorkKind[];
}

/** Without `policy.allow`, every kind is permitted. */
export const allows = ({ allow }: Permissions, kind: WorkKind): boolean => allow?.includes(kind) ?? true;

/** Returns the policy with `kinds` also allowed, for a run in which an operator has approved that work. */
export function approving<Policy extends Permissions>(
  policy: Policy,
  kinds: readonly WorkKind[] = workKinds,
): Policy {
  if (kinds.length === 0) return policy;
  const { allow, configuredAllow = allow, requestedKinds = [] } = policy;
  return {
    ...policy,
    ...allow && { allow: [...new Set([...allow, ...kinds])] },
    ...configuredAllow && { configuredAllow },
    requestedKinds: [...new Set([...requestedKinds, ...kinds])],
  };
}

/** The kinds of work that an operator approves by making this request. The approval covers every node, for one run. */
export function approvedBy(request: Request | undefined): readonly WorkKind[] {
  // After an unattended reboot, the run may start the member that it stopped. If the data was lost meanwhile,
  // `policy.allow` must permit `rejoin`.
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

/** Whether nothing is wrong except that changes wait for approval, or for their time. */
export const awaitsApproval = (refusals: readonly Refusal[]): boolean =>
  refusals.every(({ reason }) => ["notAllowed", "deferred", "planOverdue"].includes(reason?.kind ?? ""));

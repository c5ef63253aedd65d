/**
 * The replacement by a spare that will soon be due, so that a run can prepare it while it waits. Pure.
 *
 * @module
 */
import { type Change, provisionedBy } from "../../model/runs/change.ts";
import { decide } from "../decide.ts";
import type { Input } from "../input.ts";
import { snapshotLeadMs } from "./downtime.ts";

/** The change that will be due soon if the member stays down. */
function upcoming(input: Input): Change | undefined {
  if (Object.keys(input.memory.down ?? {}).length === 0 || input.request?.do === "failback") return undefined;
  const { policy } = input.target;
  const replaceAfterMs = (policy.replaceAfterMs ?? 0) - snapshotLeadMs(policy);
  const { verdict } = decide({
    ...input,
    target: { ...input.target, policy: { ...policy, replaceAfterMs } },
  });
  return verdict.kind === "change" ? verdict.change : undefined;
}

/** The replacement that will be due soon, so that its snapshot can be taken now (S18). */
export function upcomingReplacement(input: Input): Extract<Change, { case: "replace" }> | undefined {
  const change = upcoming(input);
  return change?.case === "replace" && change.dead ? change : undefined;
}

/**
 * The provisioning of the spare for a replacement that will be due soon. It leaves the spare fenced, so the member may
 * still return.
 */
export function upcomingProvision(input: Input): Change | undefined {
  const change = upcoming(input);
  const node = change && provisionedBy(change);
  return input.target.spares?.some(({ name }) => name === node) ? change : undefined;
}

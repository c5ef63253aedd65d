/**
 * The approved plan in `status`: who has approved what.
 *
 * @module
 */
import { planState, recordedPlan, workText } from "../../model/policy/approved_plan.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";

interface Checked {
  readonly seen: Observation;
  readonly target: Target;
}

export interface ApprovalStatus {
  readonly id: string;
  readonly state: "approved" | "finished" | "withdrawn";
  /** Such as "join n4". */
  readonly work: readonly string[];
  /** The user and host, or null if the record does not have them. */
  readonly approvedBy: string | null;
  readonly withdrawnBy?: string;
  /** When the plan got this state; ISO 8601 in UTC. Null if the record has no time. */
  readonly since: string | null;
  /** The scheduler is to do the work. */
  readonly scheduled: boolean;
  /** The plan was approved for the config that `status` has read. */
  readonly matchesConfig: boolean;
}

export function approvalStatus({ seen, target }: Checked): { readonly approval?: ApprovalStatus } {
  const plan = recordedPlan(seen);
  if (plan === undefined) return {};
  const { id, work, approvedBy = null, withdrawnBy, sinceMs } = plan;
  return {
    approval: {
      id,
      state: planState(plan),
      work,
      approvedBy,
      ...withdrawnBy !== undefined && { withdrawnBy },
      since: sinceMs === undefined ? null : new Date(sinceMs).toISOString(),
      scheduled: plan.isScheduled === true,
      matchesConfig: plan.configDigest === target.configDigest,
    },
  };
}

/** The labelled lines of the plan. One that has ended is shown only for its own config, or with `verbose`. */
export function approvalFacts(checked: Checked, verbose: boolean): readonly (readonly [string, string])[] {
  const { approval } = approvalStatus(checked);
  if (approval === undefined || !(approval.state === "approved" || approval.matchesConfig || verbose)) {
    return [];
  }
  const { id, state, work, approvedBy, withdrawnBy, since, scheduled, matchesConfig } = approval;
  const history = [
    `approved by ${approvedBy ?? "an operator"}`,
    ...state === "approved" ? [] : [withdrawnBy === undefined ? state : `withdrawn by ${withdrawnBy}`],
  ].join(", and ");
  const time = since === null ? "" : ` on ${since.slice(0, 10)} ${since.slice(11, 16)} UTC`;
  const forWhom = `${scheduled ? ", for the scheduler" : ""}${matchesConfig ? "" : ", with another config"}`;
  const lines = [["plan", `${id}: ${workText(work)}`], ["", history + time + forWhom]] as const;
  const withdrawal = `to withdraw it: quorate apply ${checked.target.service} --plan ${id} --withdraw`;
  return state === "approved" ? [...lines, ["", withdrawal]] : lines;
}

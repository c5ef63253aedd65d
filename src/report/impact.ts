/**
 * What each change of a plan means for the quorum and for clients, projected from the declared effects of its steps.
 *
 * @module
 */
import { pausedText } from "./warning_text.ts";
import type { Diagnosis } from "../model/problems/diagnosis.ts";
import {
  type Member,
  memberById,
  memberOn,
  type Observation,
  stepContext,
  type Target,
} from "../model/facts/observation.ts";
import type { PlanApproval, PlannedStep, ServicePlan } from "../model/runs/plan.ts";
import type { Quorum } from "../model/quorum/quorum.ts";
import { stepsFor } from "../plan/requests.ts";
import { stops } from "../plan/restart_preflight.ts";
import { outcome } from "../plan/step_expectations.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import { during as duringEffect } from "../playbook/projection.ts";

export interface Impact {
  readonly before: Quorum;
  /** The lowest number of tolerated failures at any step; negative while the cluster does not serve. */
  readonly during: number;
  /** The nodes whose healthy member stops serving, temporarily or permanently. */
  readonly interrupted: readonly string[];
  readonly leaderChanges: boolean;
}

/** A plan with what its text shows beyond the steps. */
export interface ShownPlan extends ServicePlan {
  /** The impact of each change, in the order of the changes. */
  readonly impacts?: readonly Impact[];
  /** What the plan's id approves, with the impact of each of those changes. Omitted if the plan has no id. */
  readonly approval?: PlanApproval & { readonly impacts: readonly Impact[] };
  /** The evidence about the members that are not healthy. */
  readonly diagnoses?: readonly Diagnosis[];
  /** True if the plan is the dry run of a request, such as `restart`. */
  readonly isRequest?: boolean;
  /** Set if the service is paused: what ends the pause. */
  readonly paused?: string | undefined;
  /** The hosts outside the config that `apply` may change (S33). */
  readonly outsideHosts?: Target["outsideHosts"];
  /** The certificate files that `apply` writes before the changes, one line each. */
  readonly certificates?: readonly string[];
  readonly certificateSteps?: readonly PlannedStep[];
  /** The hosts that `policy.reboot` reboots within its window, once nothing else is due. */
  readonly reboots?: { readonly nodes: readonly string[]; readonly window: string };
}

/** Adds the impact of each change to a plan of this service. */
export function withImpacts(plan: ServicePlan, service: Service, target: Target): ShownPlan {
  const impacts = plan.changes.map((planned) =>
    impactOf(planned, planned.before ?? plan.seen, service, target)
  );
  return { ...plan, impacts, paused: pausedText(target), outsideHosts: target.outsideHosts };
}

/** Adds the id to a plan of this service. */
export function withApproval(
  plan: ShownPlan,
  approval: PlanApproval | undefined,
  service: Service,
  target: Target,
): ShownPlan {
  if (approval === undefined) return plan;
  const impacts = approval.changes.map((planned) =>
    impactOf(planned, planned.before ?? plan.seen, service, target)
  );
  return { ...plan, approval: { ...approval, impacts } };
}

function impactOf(
  planned: ServicePlan["changes"][number],
  start: Observation,
  service: Service,
  target: Target,
): Impact {
  const skipped = new Set(planned.steps.filter(({ skip }) => skip).map(({ id }) => id));
  const steps = stepsFor(service, target, planned.change, stepContext(target, start));
  const interrupted = new Set<string>();
  const margins = [start.quorum.margin];
  let seen = start;
  let leaderChanges = false;
  for (const step of steps.filter(({ id }) => !skipped.has(id))) {
    const { effect } = step;
    const stopped = memberStoppedBy(effect, seen);
    if (stopped?.health === "healthy") {
      interrupted.add(stopped.node ?? stopped.name);
      // Count the stop separately: the member is healthy again when the step ends, so the projected state does not show
      // its downtime.
      if (stops(effect) && stopped.role === "voter" && stopped.node !== undefined) {
        margins.push(duringEffect(seen, { does: "restarts", node: stopped.node }).quorum.margin);
      }
    }
    leaderChanges ||= effect.does === "movesLeaderFrom" || stopped?.leader === true;
    seen = outcome(step, seen, service, target.desired);
    margins.push(seen.quorum.margin);
  }
  return { before: start.quorum, during: Math.min(...margins), interrupted: [...interrupted], leaderChanges };
}

function memberStoppedBy(effect: Effect, seen: Observation): Member | undefined {
  if (effect.does === "removes") return memberById(seen, effect.member);
  const stopsProcess = stops(effect) || effect.does === "fences";
  return stopsProcess && "node" in effect ? memberOn(seen, effect.node) : undefined;
}

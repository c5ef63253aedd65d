/**
 * Former names of exports of `"quorate"`. Released playbooks and plugins import them, so they stay.
 *
 * @module
 */
import type { ServiceLayout } from "./contract/service_layout.ts";
import type { NodeReading } from "./contract/plugin.ts";
import { preflightNodeOf, preflightOn } from "./dsl/effect.ts";
import type { CaseContext, Facts } from "./dsl/playbook.ts";
import { refuse, step } from "./dsl/step.ts";
import * as nodeSteps from "./standard/fence_latch_steps.ts";
import { activateNewCluster, clearIntent } from "./standard/start_steps.ts";
import * as recovery from "./standard/recovery.ts";
import type { NewCluster } from "./standard/recovery.ts";
import type { PlanContext } from "./standard/steps.ts";
import * as steps from "./standard/steps.ts";

/** @deprecated Use `ServiceLayout`. */
export type Kept = ServiceLayout;
/** @deprecated Use `NodeReading`. */
export type Sight = NodeReading;
/** @deprecated Use `CaseContext`. */
export type Surroundings<O> = CaseContext<O>;
/** @deprecated Use `PlanContext`. */
export type SceneOf<O> = PlanContext<O>;
/** @deprecated Use `NewCluster`. */
export type Successor<Id extends string> = NewCluster<Id>;

/** @deprecated Use `planContext`. */
export const sceneOf = steps.planContext;
/** @deprecated Use `mustHaveQuorum`. */
export const mustBeServed = steps.mustHaveQuorum;
/** @deprecated Use `recoverySteps`. */
export const again = recovery.recoverySteps;
/** @deprecated Use `prepareNewCluster`. */
export const makeReady = recovery.prepareNewCluster;
/** @deprecated Use `activateNewCluster`. */
export const succeed = activateNewCluster;
/** @deprecated Use `decommission`. */
export const putAway = nodeSteps.decommission;
/** @deprecated Use `clearIntent`. */
export const takeIntentAway = clearIntent;
/** @deprecated Use `clearLatch`. */
export const leaveLatch = nodeSteps.clearLatch;
/** @deprecated Use `nodesToLatch`. */
export const toLatch = nodeSteps.nodesToLatch;
/** @deprecated Use `healthyMembers`. */
export const well = nodeSteps.healthyMembers;
/** @deprecated Use `preflightOn`. */
export const tries = preflightOn;
/** @deprecated Use `preflightNodeOf`. */
export const triedBy = preflightNodeOf;

/** @deprecated Use `standardPlaybook`, which has these two cases. */
export const standardCases = <B>(layoutOf: (facts: Facts<"prune", B>) => ServiceLayout) => ({
  prune: (facts: Facts<"prune", B>) => [nodeSteps.prune(facts.node, facts.paths, layoutOf(facts))],
  quorumLost: (facts: Facts<"quorumLost", B>) => [step("refuse", refuse(facts.refusal))],
});

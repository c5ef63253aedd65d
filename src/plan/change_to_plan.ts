/**
 * The input of the additions in `additions.ts`.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { Target } from "../model/facts/observation.ts";
import type { Service, StepContext } from "../playbook/contract/plugin.ts";
import type { Step } from "../playbook/dsl/step.ts";

/** One change of one service, and the state in which it was chosen. */
export interface ChangeToPlan {
  readonly service: Service;
  readonly target: Target;
  readonly change: Change;
  readonly context: StepContext;
  /** The change follows a `recover` or `restore` in the same run. */
  readonly afterRecovery?: true | undefined;
}

/** Whether the first step refuses the change, so that no other step can run. */
export const refusesAtOnce = ([first]: readonly Step[]): boolean => first?.action.do === "refuse";

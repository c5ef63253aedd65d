/**
 * Builds the input of a decision about the real state. `src/classify/imagine.ts` builds every other input.
 *
 * @module
 */
import type { Input } from "../../classify/input.ts";
import { tasksBeside } from "../../classify/upkeep/tasks.ts";
import type { Memory, Observation } from "../../model/facts/observation.ts";
import { removalsIn } from "../../rules/membership/s09_removal_limit.ts";
import { withStatedPause } from "../memory/shared_pause.ts";
import type { ServiceRun } from "../outside.ts";

/**
 * The situation before a run has learned anything of its own. Outside the `Decider`, it serves the changes that an operator
 * or a feature has chosen, such as a recovery.
 */
export function situationOf(
  run: ServiceRun,
  seen: Observation,
  memory: Memory = { attempts: {} },
): Input {
  const { service, outside, request } = run;
  const known = { target: withStatedPause(run, seen), seen, memory, wallMs: outside.clock.wall() };
  return {
    ...known,
    judge: service,
    tasks: tasksBeside(request, service),
    token: outside.token(),
    removals: removalsIn(known),
    mayWait: false,
    request,
  };
}

/**
 * Runs the command of a probe, for the guards of custom steps.
 *
 * @module
 */
import type { Observation } from "../../model/observation.ts";
import type { Tri } from "../../model/tri.ts";
import type { CommandProbe } from "../../playbook/dsl/evaluate.ts";
import type { ServiceRun } from "../outside.ts";
import { resolveWhere } from "../../playbook/dsl/late_values.ts";
import { filledIn, script } from "../steps/step_context.ts";

const ANSWER_TIMEOUT_MS = 15_000;

/** Exit code 0 is yes, 1 is no; anything else, a time-out and a lost connection are unknown (S24). */
export const answerOn = (run: ServiceRun) => async (probe: CommandProbe, seen: Observation): Promise<Tri> => {
  const on = resolveWhere(probe.on, seen);
  const text = filledIn(probe.command, seen, run);
  if (on === undefined || text === undefined) return "unknown";
  const { outside } = run;
  const reply = on === "management"
    ? await outside.here(text, { timeoutMs: ANSWER_TIMEOUT_MS })
    : await outside.fleet.run(on, script(text, run, on), { timeoutMs: ANSWER_TIMEOUT_MS });
  return reply.kind !== "exited" ? "unknown" : reply.code === 0 ? "yes" : reply.code === 1 ? "no" : "unknown";
};

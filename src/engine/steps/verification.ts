/**
 * Confirms the result of a step whose command has succeeded.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { FROM_CURRENT_STATE, SEE_STATUS } from "../../model/advice/usual_advice.ts";
import { expectedElectionMs, STEP_ELECTION_MS } from "../../observe/election_limits.ts";
import { probeText } from "../../playbook/dsl/probe.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { type Execution, type StepEnd, whyInterrupted } from "./step_context.ts";

/** Waits until the step's `verify` condition holds. Returns the end of the step if it does not. */
export async function verify(
  execution: Execution,
  step: Step,
  on: string,
  text: string,
): Promise<StepEnd | undefined> {
  if (step.verify === undefined) return undefined;
  const { clock } = execution.run.outside;
  const startedAt = clock.now();
  const limitMs = Math.max(STEP_ELECTION_MS, expectedElectionMs(step));
  const waitedMs = (): number => clock.now() - startedAt;
  // A worse state does not end this wait, because the election looks like one. The monitor still reports an outage, and
  // starts the members that the quorum needs.
  const givesUp = (): boolean =>
    waitedMs() > limitMs || (waitedMs() > STEP_ELECTION_MS && whyInterrupted(execution) !== undefined);
  const seen = await execution.view.until(step.verify, givesUp);
  if (seen !== undefined) return undefined;
  const why = whyInterrupted(execution);
  // The step still had time, so it has not failed.
  if (why !== undefined && waitedMs() <= limitMs) {
    return { kind: "interrupted", why: `${why} (not confirmed yet: ${probeText(step.verify)})`, sent: true };
  }
  return {
    kind: "failed",
    failure: {
      on,
      command: text,
      what: `the command succeeded, but Quorate could not confirm that ${probeText(step.verify)}`,
      next: advise(SEE_STATUS, FROM_CURRENT_STATE),
      cause: "notVerified",
    },
  };
}

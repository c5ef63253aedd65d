/**
 * Waits for slow starts: a member may load its data, or fetch the leader's, for half an hour. `quorate_start` and
 * `quorate_restart` exit after a few seconds with a code that means "still starting", and are called again until the
 * start is over. So a run can exit in between, and the next run waits for the same start.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Failure, StepName } from "../../model/runs/event.ts";
import type { Reply } from "../../model/io/fleet.ts";
import { FROM_CURRENT_STATE } from "../../model/advice/usual_advice.ts";
import { placedAt } from "../../playbook/contract/placement.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { script } from "./command_text.ts";
import { logEntryOf } from "./log_entry.ts";
import { type Execution, leaseForbids, sessionOn, type StepEnd, whyStopped } from "./step_context.ts";
import { rollsBack, Waiting } from "./waiting.ts";

/** The exit code for "still starting": EX_TEMPFAIL of sysexits.h. Neither systemctl nor `timeout` exits with this code. */
export const STILL_STARTING = 75;
const PAUSE_MS = 300;
/** After this many lost replies in a row, the start is left to the next run. */
const LOST_TRIES = 3;

export const mayStartSlowly = ({ does }: Effect): boolean => does === "starts" || does === "restarts";

export const isStillStarting = (reply: Reply): boolean =>
  reply.kind === "exited" && reply.code === STILL_STARTING;

interface Sent {
  readonly on: string;
  readonly text: string;
  /** When the start was sent, on the monotonic clock. */
  readonly sentAt: number;
  readonly first: Reply;
}

/**
 * Polls a start until it is over. Returns its last reply, and the end of the step if this run waits no longer. The start then
 * continues, and a member that joins is not removed.
 */
export async function untilStarted(
  execution: Execution,
  step: Step,
  name: StepName,
  { on, text, sentAt, first }: Sent,
): Promise<{ readonly reply: Reply; readonly end?: StepEnd }> {
  const { run, view } = execution;
  const { clock } = run.outside;
  let reply = first;
  if (!mayStartSlowly(step.effect) || !isStillStarting(reply)) return { reply };
  const { unit } = placedAt(run.service, run.target.nodes, on);
  // A restart ignores the stalls recorded so far. They belong to the former process, which may take a while to exit.
  const knownStalls = step.effect.does === "restarts" ? {} : execution.knownStalls;
  const waiting = new Waiting({ ...execution, knownStalls }, name, `${unit} is still starting`);
  waiting.report();
  let lostReplies = 0;
  while (true) {
    await clock.sleep(PAUSE_MS, execution.stop);
    if (execution.stop.aborted) {
      return { reply, end: { kind: "interrupted", why: whyStopped(execution.stop) } };
    }
    view.invalidate();
    const end = waiting.judge(await view.see("all"), [on]);
    if (end !== undefined) return { reply, end };
    // If the step can be rolled back to the former binary, its start gets at most `policy.joinTimeout`, even if the
    // unit allows more.
    const { joinTimeoutMs } = run.target.policy;
    if (rollsBack(step) && clock.now() - sentAt > joinTimeoutMs) {
      const failure: Failure = {
        on,
        command: text,
        cause: "timedOut",
        what: `${unit} did not start within policy.joinTimeout (${joinTimeoutMs / 1000} s)`,
        output: waiting.lastSeen,
        next: advise({ findCause: on }, FROM_CURRENT_STATE),
      };
      return { reply, end: { kind: "failed", failure } };
    }
    const session = await leaseForbids(execution) ?? await sessionOn(execution, on);
    if ("kind" in session) return { reply, end: session };
    reply = await session.run(script(text, run, on, { waitedMs: clock.now() - sentAt }), {
      timeoutMs: step.timeoutMs,
      log: { ...logEntryOf(run, step.id), isContinued: true, unfinishedCode: STILL_STARTING },
    });
    if (isStillStarting(reply)) lostReplies = 0;
    else if (reply.kind === "exited") return { reply };
    else if (++lostReplies >= LOST_TRIES) {
      const why = `Quorate cannot check on ${on} whether ${unit} is up`;
      return { reply, end: { kind: "interrupted", why } };
    }
  }
}

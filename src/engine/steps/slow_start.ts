/**
 * Waits for slow starts: a member may load its data, or fetch the leader's, for half an hour. `quorate_start` and
 * `quorate_restart` exit after a few seconds with a code that means "still starting", and are called again until the
 * start is over. So a run can exit in between, and the next run waits for the same start.
 *
 * @module
 */
import type { Failure, StepName } from "../../model/event.ts";
import type { Reply } from "../../model/fleet.ts";
import { placedAt } from "../../playbook/contract/placement.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { brokenOff, leaseForbids, type Scene, script, sessionOn, type StepEnd } from "./step_context.ts";

/** The exit code of both: EX_TEMPFAIL of sysexits.h, which neither systemctl nor `timeout` ends with. */
const GOES_ON = 75;
const PAUSE_MS = 300;
/** As often in a row may the connection be lost before the start is left to the next run. */
const LOST_TRIES = 3;

const goesOn = (reply: Reply): boolean => reply.kind === "exited" && reply.code === GOES_ON;

const givesWay = ({ undo }: Step): boolean =>
  undo?.effect.does === "restarts" || undo?.effect.does === "starts";

interface Sent {
  readonly on: string;
  readonly text: string;
  /** By the monotonic clock. */
  readonly sentAt: number;
  readonly first: Reply;
}

/**
 * Asks after a start until it is over: its last answer, and why this run does not wait for it any longer, if it does not.
 * That is never a failure, for which a member that joins would be removed. Another member that was well and is not any more
 * comes first: the start goes on without anybody who waits.
 */
export async function untilStarted(
  scene: Scene,
  step: Step,
  name: StepName,
  { on, text, sentAt, first }: Sent,
): Promise<{ readonly reply: Reply; readonly end?: StepEnd }> {
  const { run, emit, view } = scene;
  const { clock } = run.outside;
  let reply = first;
  if ((step.effect.does !== "starts" && step.effect.does !== "restarts") || !goesOn(reply)) return { reply };
  const well = view.newest.members.filter((m) => m.health === "healthy" && m.node !== on).map((m) => m.id);
  const { unit } = placedAt(run.service, run.target.nodes, on);
  emit({ event: "stepWaiting", step: name, why: `${unit} is still starting` });
  for (let lost = 0;;) {
    await clock.sleep(PAUSE_MS, scene.stop);
    const why = brokenOff(scene);
    if (why !== undefined) return { reply, end: { kind: "interrupted", why } };
    // A program that can give way to its former one has no more time than this, even if its unit allows more.
    const { joinTimeoutMs } = run.target.policy;
    if (givesWay(step) && clock.now() - sentAt > joinTimeoutMs) {
      const failure: Failure = {
        on,
        command: text,
        cause: "timedOut",
        what: `${unit} did not start within policy.joinTimeout (${joinTimeoutMs / 1000} s)`,
        next: `see the service's log on ${on}; the next run continues from the current state`,
      };
      return { reply, end: { kind: "failed", failure } };
    }
    view.invalidate();
    const seen = await view.see("all");
    if (seen.members.some((m) => well.includes(m.id) && m.health === "unhealthy")) {
      return { reply, end: { kind: "outdated" } };
    }
    const stalled = scene.stalled?.(seen, clock.now());
    if (stalled !== undefined) return { reply, end: { kind: "failed", failure: stalled } };
    const session = await leaseForbids(scene) ?? await sessionOn(scene, on);
    if ("kind" in session) return { reply, end: session };
    reply = await session.run(script(text, run, on, clock.now() - sentAt), { timeoutMs: step.timeoutMs });
    if (goesOn(reply)) lost = 0;
    else if (reply.kind === "exited") return { reply };
    else if (++lost >= LOST_TRIES) {
      const why = `Quorate cannot check on ${on} whether ${unit} is up`;
      return { reply, end: { kind: "interrupted", why } };
    }
  }
}

/**
 * Checks the members again if a run has ended after a step, as when a change stops halfway. The alert begins with their state,
 * and the check before that step may no longer show it.
 *
 * @module
 */
import { observedEvent } from "../engine/view/observed_event.ts";
import { viewOf } from "../engine/view/view.ts";
import { inTime, LIMIT_MS } from "../features/diagnosis/time_limit.ts";
import type { Job, JobPass, Work } from "../features/job.ts";
import type { Happening } from "../model/runs/event.ts";
import { stateAtCheck } from "../model/problems/service_state.ts";

const withLastCheck = (work: Work, { stop }: JobPass): Work => async (run, emit) => {
  if (run.config?.alerts === undefined) return await work(run, emit);
  let isOutdated = false;
  let end: Extract<Happening, { event: "runEnded" }> | undefined;
  const code = await work(run, (happening) => {
    if (happening.event === "stepStarted") isOutdated = true;
    if (happening.event === "observed") isOutdated = false;
    // Hold back only the last run's end, because an operator's command may consist of several runs.
    if (end !== undefined) emit(end);
    end = happening.event === "runEnded" && isOutdated ? happening : undefined;
    if (end === undefined) emit(happening);
  });
  if (end === undefined) return code;
  const seen = stop.aborted ? undefined : await inTime(viewOf(run).observe(), LIMIT_MS, stop);
  emit(seen === undefined ? end : { ...end, leaves: stateAtCheck(observedEvent(seen, "wait", 0)) });
  return code;
};

export const checkAfterChangeJob: Job = { afterRun: withLastCheck };

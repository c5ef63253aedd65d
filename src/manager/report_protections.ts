/**
 * Determines the state of a service's protections at the end of each run, for alerts and metrics.
 *
 * @module
 */
import type { Observation } from "../model/facts/observation.ts";
import type { Protection } from "../model/problems/protection.ts";
import { protectionsOf } from "./protections.ts";
import { localMachine } from "../features/schedule/protection.ts";
import { readReadiness } from "../features/readiness/record.ts";
import { awaitsApproval } from "../model/policy/allowed_work.ts";
import { here } from "./local_exec.ts";
import type { Work } from "../features/job.ts";

/**
 * Wraps `work` for one round, so that it reports the protections at the end of each run. A run that has not checked the
 * nodes reports nothing. `dir` is the state directory.
 */
export function withProtections(
  work: Work,
  dir: string,
  report: (service: string, protections: readonly Protection[]) => void,
): Work {
  const machine = localMachine(here);
  return async (run, emit) => {
    let seen: Observation | undefined;
    let isInSync = false;
    const onObserved = (one: Observation): void => void (seen = one);
    const { name } = run.service;
    const code = await work({ ...run, outside: { ...run.outside, onObserved } }, (happening) => {
      if (happening.event === "observed") isInSync = happening.case === "steady";
      if (happening.event === "refused") isInSync ||= awaitsApproval(happening.refusals);
      emit(happening);
    });
    // Use the stored readiness results only if the service is in sync, because only such runs keep them current.
    const readiness = isInSync ? readReadiness(run.stateDir ?? dir, name) : undefined;
    if (seen !== undefined) report(name, await protectionsOf(run, { dir, seen, readiness, machine }));
    return code;
  };
}

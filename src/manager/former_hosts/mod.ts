/**
 * Lets a manager replace a member whose line is no longer in the config (docs/design/machines.md).
 *
 * @module
 */
import type { Work } from "../../features/job.ts";
import type { Observation } from "../../model/observation.ts";
import { reasonOf } from "../../state/state_error.ts";
import type { Composition } from "../compose.ts";
import { hostsRecord, isDue, updatedHosts } from "./record.ts";

/** The run with the former hosts that `apply` may retire. If there is none, this only reads one file. */
export async function withFormerHosts(run: Composition): Promise<Composition> {
  const { origin, request, service, outside, target: { policy } } = run;
  const isOrdinary = request === undefined || request.do === "retry";
  if (origin === undefined || !isOrdinary || policy.removeUnfenced || policy.onlyListedHosts) return run;
  const unlisted = (hostsRecord(origin.stateDir, service.name).read().value ?? []).filter((known) =>
    isDue(known, outside.clock.wall()) &&
    !origin.chosen.config.nodes.some(({ address }) => address === known.address)
  );
  if (unlisted.length === 0) return run;
  return await (await import("./admission.ts")).admit(run, origin, unlisted);
}

/** The same work, which then records the members' hosts. `wallMs`: a time before `withFormerHosts` was called. */
export function recordingHosts(work: Work, dir: string, wallMs: number, warn: (text: string) => void): Work {
  return async (run, emit) => {
    let lastHeld: Observation | undefined;
    const onObserved = (seen: Observation): void => {
      if (seen.state === "held") lastHeld = seen;
      run.outside.onObserved?.(seen);
    };
    const code = await work({ ...run, outside: { ...run.outside, onObserved } }, emit);
    const { config } = run;
    if (lastHeld === undefined || config === undefined) return code;
    const record = hostsRecord(dir, run.service.name);
    const known = record.read().value ?? [];
    const hosts = updatedHosts(known, { ...run, config }, lastHeld, wallMs);
    if (JSON.stringify(hosts) === JSON.stringify(known)) return code;
    await record.write(hosts).catch((error) =>
      warn(`the hosts of ${run.service.name} could not be recorded in ${dir}: ${reasonOf(error)}`)
    );
    return code;
  };
}

/**
 * Builds the event that reports one check of a service. Metrics and alerts follow these events.
 *
 * @module
 */
import type { Verdict } from "../../model/runs/change.ts";
import type { Happening } from "../../model/runs/event.ts";
import { type Observation, type Target, voters } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { memberHealth, voterFaults } from "../../model/problems/service_state.ts";
import { expiryTimes } from "../../model/facts/certificate_expiry.ts";
import { lastingProblems, manageable } from "../../rules/reports/refused_writes_and_alarms.ts";

type Observed = Extract<Happening, { readonly event: "observed" }>;

/** Builds the `observed` event. `ms` is how long the check took. */
export function observedEvent(
  seen: Observation,
  verdict: Verdict["kind"],
  ms: number,
  outage?: Refusal,
  desired: Target["desired"] = [],
): Observed {
  const maintenance = voters(seen).filter((member) => member.maintenance).length;
  const expiries = expiryTimes(seen);
  const faults = voterFaults(seen);
  return {
    event: "observed",
    case: verdict,
    state: seen.state,
    quorum: seen.quorum,
    ms,
    manageable: manageable(seen),
    health: memberHealth(seen, desired, outage !== undefined),
    troubles: lastingProblems(seen),
    ...(Object.keys(faults).length > 0 && { faults }),
    ...(expiries && { expiries }),
    ...(maintenance > 0 && { maintenance }),
    ...(outage && { outage }),
  };
}

/**
 * Composes a run again with further hosts, or in another state directory.
 *
 * @module
 */
import type { Chosen } from "../config/config.ts";
import type { Fleet } from "../model/io/fleet.ts";
import type { Composition, RunIngredients } from "./compose.ts";
import type { OwnedState } from "./own_state/owner.ts";

interface Differences {
  readonly chosen?: Chosen;
  readonly fleet?: Fleet;
  readonly state?: OwnedState;
}

/** Composes the run again with these differences. The result keeps the connections, the lease and the request of `run`. */
export function recomposed(run: Composition, origin: RunIngredients, differences: Differences): Composition {
  const { chosen = origin.chosen, fleet = run.outside.fleet, state = origin.state } = differences;
  const { lock: _, ...unlocked } = chosen.config;
  const [composed = run] = origin.compose({ ...chosen, config: unlocked }, fleet, state).runs(run.request);
  return {
    ...run,
    ...composed,
    config: origin.chosen.config,
    origin: { ...origin, state },
    outside: { ...run.outside, ...composed.outside },
  };
}

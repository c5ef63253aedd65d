/**
 * What `assess` concludes about one service. Every command shows this result, so no two commands can disagree.
 *
 * @module
 */
import type { Verdict } from "./change.ts";
import type { Problem } from "./problem.ts";
import type { Way } from "./way.ts";

/** Whether clients get service. */
export type Availability = "serving" | "refusesWrites" | "notServing" | "notCreated" | "unknown";

/** The state of a service, what is wrong with it, and what to do. */
export interface Assessment {
  readonly availability: Availability;
  /** What `apply` does in this state. */
  readonly verdict: Verdict;
  /** What is wrong now, the most urgent first. It includes what the pending change will repair. */
  readonly problems: readonly Problem[];
  /** What could go wrong later, or deserves attention. */
  readonly warnings: readonly Problem[];
  /** The ways out for the whole cluster. The first is the one next action. Empty if there is nothing to do. */
  readonly ways: readonly Way[];
}

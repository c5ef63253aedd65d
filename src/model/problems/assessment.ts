/**
 * What `assess` concludes about one service. Every command shows this result, so no two commands can disagree.
 *
 * @module
 */
import type { Verdict } from "../runs/change.ts";
import type { Notice } from "../facts/node.ts";
import type { Cause, Problem } from "./problem.ts";
import type { Refusal } from "./refusal.ts";
import type { Way } from "../advice/way.ts";

/** Whether clients get service. */
export type Availability = "serving" | "refusesWrites" | "notServing" | "notCreated" | "unknown";

/** The state of a service, what is wrong with it, and what to do. */
export interface Assessment {
  readonly availability: Availability;
  /** What `apply` does in this state. */
  readonly verdict: Verdict;
  /** What is wrong now, the most urgent first. It includes what the pending change will repair. */
  readonly problems: readonly Problem[];
  /** The failed tests that explain the first problem. Omitted if there are none. */
  readonly causes?: readonly Cause[];
  /** What could go wrong later, or deserves attention. */
  readonly warnings: readonly Warning[];
  /**
   * The ways to bring the cluster back to health. The first is the recommended next action. Empty if there is nothing
   * to do.
   */
  readonly ways: readonly Way[];
  /** The report of the outage. Set whenever the quorum is proven lost, even if `apply` can start the members again. */
  readonly outage?: Refusal | undefined;
  /** The state is unknown, because too many hosts are silent. They may have taken the quorum with them. */
  readonly isMostlySilent?: boolean;
  /** The problems that exist whatever the verdict is: alarms, hosts that cannot be managed, and expiring certificates. */
  readonly standing: readonly Refusal[];
  /** Why the pending change failed at its last try. */
  readonly lastFailure?: Refusal | undefined;
}

/** What keeps a service without pending changes from being in sync with its config, as a clause. */
export function outOfSync(assessment: Pick<Assessment, "warnings"> | undefined): string | undefined {
  const warnings = assessment?.warnings.filter(({ code }) => code === "notInEffect") ?? [];
  if (warnings.length === 0) return undefined;
  const names = [...new Set(warnings.flatMap(({ about }) => about ?? []))];
  if (names.length === 0) return "the settings are not verified";
  return `${names.join(", ")} of the config ${names.length === 1 ? "is" : "are"} not in effect`;
}

/**
 * A problem that has not caused a failure yet. `evidence` does not repeat the names in `nodes`. A warning that only
 * reports good news has `actionable: false`.
 */
export interface Warning extends Problem, Pick<Notice, "code" | "minor" | "about"> {
  readonly nodes: readonly string[];
}

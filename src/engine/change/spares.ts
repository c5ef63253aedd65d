/**
 * What the loop does for spares: it prepares the replacement of a member while that member's downtime is counted.
 *
 * @module
 */

import type { Input } from "../../classify/input.ts";
import type { Change } from "../../model/runs/change.ts";
import { stepsFor } from "../../plan/requests.ts";
import { snapshotStepsIn } from "../../rules/data/s18_snapshot.ts";
import { upcomingProvision, upcomingReplacement } from "../../classify/spares/upcoming.ts";
import { afterPreparation, nextDue } from "../../classify/spares/downtime.ts";
import type { Next } from "../run_end.ts";
import type { RunState } from "../run_state.ts";
import { snapshotOfDowntime } from "./snapshot_reuse.ts";
import { runChange } from "../steps/change.ts";
import { failureText } from "../steps/runner.ts";
import type { Observation } from "../../model/facts/observation.ts";

/**
 * The check of a silent host usually times out within this time, so acting early gains nothing for a replacement that
 * is due later.
 */
const LONGEST_TIMEOUT_MS = 30_000;
/**
 * The minimum pause. It keeps the loop from spinning if the downtime count does not advance, as when the clock was set
 * back.
 */
const LEAST_PAUSE_MS = 200;

export class Spares {
  #hasSnapshot = false;

  constructor(readonly state: RunState) {}

  /**
   * Counts a member's downtime while its host's timeout is still running: the other members have already said that it is dead (S4).
   * Returns true if a replacement or its snapshot becomes due before that host has answered or timed out.
   */
  async isDueDuringTimeout(partial: Observation): Promise<boolean> {
    const { configured, stored, view, end, decider } = this.state;
    const { slowHosts } = view;
    if (configured.target.spares === undefined || slowHosts === undefined || end.isDue()) return false;
    await decider.countDowntimes(partial);
    const leftMs = nextDue(stored.now, configured.target.policy) - end.clock.wall();
    if (leftMs > LONGEST_TIMEOUT_MS) return false;
    const enough = new AbortController();
    const due = end.clock.sleep(Math.max(leftMs, LEAST_PAUSE_MS), enough.signal);
    const isDue = await Promise.race([slowHosts.then(() => false), due.then(() => true)]);
    enough.abort(null);
    return isDue;
  }

  /** Uses the wait for `policy.replaceAfter` to provision the spare, and then to take the snapshot. */
  async prepareReplacement(
    input: Input,
    makeChange: (change: Change) => Promise<Next>,
  ): Promise<Next | "nothingDue"> {
    const { stored, end, configured: { target } } = this.state;
    if (end.isDue()) return "nothingDue";
    const provision = input.judge.provision === undefined ? undefined : upcomingProvision(input);
    if (provision === undefined) return await this.#takeSnapshot(input);
    const next = await makeChange(provision);
    await stored.write(afterPreparation(stored.now, end.clock.wall(), target.policy));
    return next;
  }

  /** S18: takes the snapshot for a replacement that will soon be due, at most once in a run. */
  async #takeSnapshot(input: Input): Promise<Next | "nothingDue"> {
    const { state } = this;
    const { run, stored } = state;
    const { service, target, outside } = run;
    const { seen } = input;
    const change = this.#hasSnapshot ? undefined : upcomingReplacement(input);
    if (change === undefined) return "nothingDue";
    const desired = target.desired.map((node) => node.name === change.member.node ? change.node : node);
    const backup = target.policy.backup !== false;
    const steps = stepsFor(service, target, change, { seen, desired, backup, joinTimeoutMs: 0 });
    const snapshot = snapshotStepsIn(steps);
    if (snapshot.length === 0 || await snapshotOfDowntime(state, change, steps)) return "nothingDue";

    const locked = await state.lock(seen);
    if (locked !== "locked") return locked;
    this.#hasSnapshot = true;
    if ((await state.inspector.compare(run, seen)).divergence !== undefined) return "checkAgain";
    const subject = `snapshot before replacing ${change.member.node ?? change.member.id}`;
    const end = await runChange(state.execution, { case: "task", subject }, snapshot);
    await stored.write(afterPreparation(stored.now, outside.clock.wall(), target.policy));
    state.view.invalidate();
    // If the snapshot was refused or interrupted, the run continues, and the replacement takes its own snapshot.
    return end.kind === "failed" ? { outcome: "failed", why: failureText(end.failure) } : "checkAgain";
  }
}

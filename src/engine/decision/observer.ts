/**
 * The first half of each round of the loop: checks the nodes, gathers the situation, and reports it.
 *
 * @module
 */
import { assessVerdict, standingProblems } from "../../classify/assessment/assess.ts";
import { outageOf } from "../../classify/no_quorum/outage.ts";
import type { Assessed } from "../../model/runs/event.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { electionLimitMs } from "../../observe/election_limits.ts";
import { withFlapping } from "../../rules/quorum/s06_recent_outage.ts";
import { lastingProblems } from "../../rules/reports/refused_writes_and_alarms.ts";
import { localBackupsOf } from "../recovery/newest_backup.ts";
import { observedEvent } from "../view/observed_event.ts";
import { matchedPlan } from "./plan_approval.ts";
import type { RunState } from "../run_state.ts";
import type { Spares } from "../change/spares.ts";
import { recordClients } from "../change/client_review.ts";
import { resolve } from "../../classify/decide.ts";
import { imagine } from "../../classify/imagine.ts";

export class Observer {
  constructor(readonly state: RunState, readonly spares: Spares) {}

  /** Checks the nodes, and records and reports the result. */
  async observe(): Promise<Observation> {
    const { state } = this;
    const { decider, grace, end: { clock } } = state;
    const startedAt = clock.now();
    const checked = await this.#checkNodes();
    if (checked.state === "lost") grace.electionMs ||= electionLimitMs(state.run, checked);
    const seen = this.#withMatchedPlan(await decider.gather(checked, { awaitsElection: true }));
    await recordClients(state, seen, () => decider.decide(seen).verdict);
    this.#report(seen, clock.now() - startedAt);
    return seen;
  }

  /** Assesses the state in which the run ends, without another check. Undefined if the run has classified nothing. */
  async assessEnd(): Promise<Assessed | undefined> {
    const { view, run, stored, end, decider } = this.state;
    if (decider.last === undefined) return undefined;
    const { input, verdict } = decider.last;
    // If the run ends within a change, its steps have seen a newer state than the classification.
    const newest = verdict.kind === "change" ? view.newest : input.seen;
    // The advice to restore depends on whether a backup exists, and on its data.
    const backups = newest.state === "held" ? undefined : run.backupStatus?.();
    const seen = { ...newest, ...backups && { backups }, ...await localBackupsOf(run, newest) };
    const final = imagine({ ...input, seen, memory: stored.now });
    const causes = end.verdict?.kind === "quorumLost" ? end.preparation?.refusals ?? [] : [];
    const assessment = assessVerdict(final, end.verdict ?? verdict, { causes });
    return { seen: withFlapping(final), target: input.target, assessment, refusedCauses: causes };
  }

  /**
   * Checks the nodes. It does not wait for a silent host if a change is due anyway, or if the run is steady. It does
   * wait before any other verdict or reported problem, because the host's silence alone could cause those.
   */
  async #checkNodes(): Promise<Observation> {
    const { view, decider } = this.state;
    while (true) {
      const partial = await view.observe(true);
      const { kind } = decider.forecast(partial);
      if (kind === "change" || (kind === "steady" && lastingProblems(partial).length === 0)) return partial;
      const isSpareDue = await this.spares.isDueDuringTimeout(partial);
      if (!isSpareDue) return await view.awaited(kind !== "wait") ?? partial;
      view.invalidate();
    }
  }

  /** Compares the id in `--plan` with the present plan. A repair may still make them match, so each check repeats that. */
  #withMatchedPlan(seen: Observation): Observation {
    const { target, service } = this.state.configured;
    if (target.policy.planId === undefined) return seen;
    const plan = matchedPlan(service, resolve(this.state.decider.situation(seen)).input);
    return plan === undefined ? seen : { ...seen, matchedPlan: plan };
  }

  #report(seen: Observation, durationMs: number): void {
    const { input, verdict } = this.state.decider.decide(seen);
    const { grace, emit, run: { outside, target } } = this.state;
    const outage = verdict.kind === "wait" && grace.mayBeElection ? undefined : outageOf(seen, verdict);
    outside.onObserved?.(seen);
    outside.onChecked?.(seen, outage);
    const shown = withFlapping(input);
    const event = observedEvent(shown, verdict.kind, durationMs, outage, target.desired);
    emit({ ...event, troubles: standingProblems(input) });
  }
}

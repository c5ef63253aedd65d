/**
 * The first half of each round of the loop: checks the nodes, updates the stored memory, and classifies the result.
 *
 * @module
 */
import { assessVerdict, standingProblems } from "../classify/assess.ts";
import { classify } from "../classify/classify.ts";
import type { Input } from "../classify/input.ts";
import { withMemberVersions } from "../classify/kept_versions.ts";
import { outageOf } from "../classify/outage.ts";
import { withSpares } from "../classify/spares/desired.ts";
import { countStalls } from "../classify/stalled.ts";
import type { Verdict } from "../model/change.ts";
import type { Assessed } from "../model/event.ts";
import type { Memory, Observation } from "../model/observation.ts";
import type { PositionRecord } from "../model/position.ts";
import { electionLimitMs } from "../observe/election_limits.ts";
import { countOutages, withFlapping } from "../rules/quorum/s06_recent_outage.ts";
import { lastingProblems } from "../rules/reports/refused_writes_and_alarms.ts";
import { unrelatedCluster } from "../rules/s01_bootstrap.ts";
import { afterElection } from "./election.ts";
import { localBackupsOf } from "./newest_backup.ts";
import { withConfigured, withRecord } from "./probes/configured_settings.ts";
import { isInDoubt } from "./probes/data_and_network_checks.ts";
import { observedEvent } from "./view/observed_event.ts";
import { PositionTracker } from "./view/position_tracker.ts";
import { StabilityCounter } from "./probes/stability.ts";
import { matchedPlan } from "./plan_approval.ts";
import { inputOf } from "./read_only_check.ts";
import type { RunState } from "./run_state.ts";
import type { Spares } from "./spares.ts";
import { remember, withUsualVoters } from "./stored_memory.ts";
import { recordClients } from "./client_review.ts";

export class Observer {
  #lastClassified: { readonly input: Input; readonly verdict: Verdict } | undefined;
  #hasAwaitedElection = false;
  readonly #counter: StabilityCounter;
  readonly #positions: PositionTracker;

  constructor(readonly state: RunState, readonly spares: Spares) {
    this.#counter = new StabilityCounter(state.view);
    this.#positions = new PositionTracker(state.view);
  }

  /** Checks the nodes, and records and reports the result. */
  async observe(): Promise<Observation> {
    const { state } = this;
    const { clock } = state.end;
    const startedAt = clock.now();
    const checked = await this.#afterElection(await this.#checkNodes());
    await state.run.outside.beforeStoring?.(checked);
    const tracked = await this.#positions.track(checked, state.stored.now);
    let seen = withConfigured(state.view, tracked.seen, state.stored.now);
    if (isInDoubt(seen, state.stored.now)) seen = await state.findings.compare(state.run, seen);
    await state.stored.write(state.window.open(seen, state.stored.now, clock.wall()));
    const counted = await this.#counter.count(seen, state.stored.now, {
      isWorking: state.end.hasActed,
      isUrgent: () => repairsDeadMember(this.classify(seen)),
    });
    seen = counted.seen;
    const wallMs = clock.wall();
    await this.#updateMemory(seen, counted.memory, tracked.record, wallMs);
    seen = this.#withMatchedPlan(seen);
    await recordClients(state, seen, () => this.classify(seen));
    this.#report(seen, wallMs, clock.now() - startedAt);
    return seen;
  }

  /**
   * Returns the verdict, with spares in place of the members that they replace. Those nodes become the run's desired
   * nodes.
   */
  classify(seen: Observation): Verdict {
    return this.#classify(seen).verdict;
  }

  #classify(seen: Observation): { readonly input: Input; readonly verdict: Verdict } {
    const { input, explained } = withSpares(this.inputFor(seen));
    this.state.aimAt(input.target);
    const verdict = explained(classify(input));
    this.#lastClassified = { input, verdict };
    return this.#lastClassified;
  }

  /** The input for `classify`: the observation, and everything else that this run has learned. */
  inputFor(seen: Observation): Input {
    const { configured, stored, window, unable, request, grace, startedWithoutQuorum } = this.state;
    const input = inputOf(configured, seen, stored.now, !grace.isOver, window.removals);
    const isCounting = Object.keys(stored.now.down ?? {}).length > 0;
    const freezes = isCounting ? configured.outside.clock.freezes?.() : undefined;
    return { ...input, judge: unable.judge(input.judge), startedWithoutQuorum, request, freezes };
  }

  /** Stores the count of elections and exits that was still pending when the run ended. */
  async finish(): Promise<void> {
    const { stored } = this.state;
    await stored.write(await this.#counter.finish(stored.now));
  }

  /** Assesses the state in which the run ends, without another check. Undefined if the run has classified nothing. */
  async assessEnd(): Promise<Assessed | undefined> {
    if (this.#lastClassified === undefined) return undefined;
    const { input, verdict } = this.#lastClassified;
    const { view, run, stored, end } = this.state;
    // If the run ends within a change, its steps have seen a newer state than the classification.
    const newest = verdict.kind === "change" ? view.newest : input.seen;
    // The advice to restore depends on whether a backup exists, and on its data.
    const backups = newest.state === "held" ? undefined : run.backupStatus?.();
    const seen = { ...newest, ...backups && { backups }, ...await localBackupsOf(run, newest) };
    const final: Input = { ...input, seen, memory: stored.now };
    const causes = end.verdict?.kind === "quorumLost" ? end.preparation?.refusals ?? [] : [];
    const assessment = assessVerdict(final, end.verdict ?? verdict, { causes });
    return { seen: withFlapping(final), target: input.target, assessment, refusedCauses: causes };
  }

  /**
   * Checks the nodes. It does not wait for a silent host if a change is due anyway, or if the run is steady. It does
   * wait before any other verdict or reported problem, because the host's silence alone could cause those.
   */
  async #checkNodes(): Promise<Observation> {
    const { view } = this.state;
    while (true) {
      const partial = await view.observe(true);
      const { kind } = this.classify(partial);
      if (kind === "change" || (kind === "steady" && lastingProblems(partial).length === 0)) return partial;
      const isSpareDue = await this.spares.isDueDuringTimeout(() => this.inputFor(partial));
      if (!isSpareDue) return await view.awaited(kind !== "wait") ?? partial;
      view.invalidate();
    }
  }

  /**
   * If the quorum seems lost, waits once for a possible election, so that it is not reported as an outage. That is
   * unnecessary for the verdict `wait`, on which the loop waits anyway.
   */
  async #afterElection(seen: Observation): Promise<Observation> {
    const { view, run, grace, end } = this.state;
    if (seen.state !== "lost" || this.#hasAwaitedElection) return seen;
    this.#hasAwaitedElection = true;
    grace.electionMs = electionLimitMs(run, seen);
    // A step has already waited for the election that it caused.
    if (end.hasActed || this.classify(seen).kind === "wait") return seen;
    return await afterElection(view, this.inputFor(seen), end.stop);
  }

  /** Compares the id in `--plan` with the present plan. A repair may still make them match, so each check repeats that. */
  #withMatchedPlan(seen: Observation): Observation {
    const { target, service } = this.state.configured;
    if (target.policy.planId === undefined) return seen;
    const plan = matchedPlan(service, withSpares(this.inputFor(seen)).input);
    return plan === undefined ? seen : { ...seen, matchedPlan: plan };
  }

  async #updateMemory(
    seen: Observation,
    before: Memory,
    committed: PositionRecord | undefined,
    wallMs: number,
  ): Promise<void> {
    const { stored, changed, run: { target } } = this.state;
    // A cluster that may belong to another service must not be remembered as this one's.
    const isOwnCluster = seen.conflicts.length === 0 && unrelatedCluster(target, seen).length === 0;
    const remembered = isOwnCluster
      ? remember(
        withUsualVoters(withMemberVersions(withRecord(before, seen), seen, target), seen, target),
        seen,
        wallMs,
      )
      : stored.now;
    const isRecorded = committed === undefined || committed === remembered.committed;
    const memory = countStalls(
      isRecorded ? remembered : { ...remembered, committed },
      seen,
      wallMs,
      target.policy,
    );
    await stored.write(countOutages({ seen, memory, target, wallMs }, changed === 0));
    await this.spares.countDowntimes(() => this.inputFor(seen));
  }

  #report(seen: Observation, wallMs: number, durationMs: number): void {
    const { input, verdict } = this.#classify(seen);
    const { grace, stored, emit, run: { outside, target } } = this.state;
    const outage = verdict.kind === "wait" && grace.mayBeElection ? undefined : outageOf(seen, verdict);
    outside.onObserved?.(seen);
    outside.onChecked?.(seen, outage);
    const shown = withFlapping({ seen, memory: stored.now, target, wallMs });
    const event = observedEvent(shown, verdict.kind, durationMs, outage, target.desired);
    emit({ ...event, troubles: standingProblems(input) });
  }
}

/** Whether the verdict repairs a member that is down. Such a change is not a planned stop (S30). */
function repairsDeadMember(verdict: Verdict): boolean {
  if (verdict.kind !== "change") return false;
  return "member" in verdict.change && verdict.change.member?.health === "unhealthy";
}

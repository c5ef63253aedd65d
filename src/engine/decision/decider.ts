/**
 * The one path from a check of the nodes to a verdict: `gather` completes the situation, `decide` judges it, and the inspector
 * tests the chosen change. `apply` and every report take this path, so a report predicts the next run.
 *
 * A report differs in what it may touch: its memory is never stored, it writes no note on a node, and it opens no port.
 *
 * @module
 */
import { decide, type DecisionResult, resolve } from "../../classify/decide.ts";
import { imagine } from "../../classify/imagine.ts";
import type { Input } from "../../classify/input.ts";
import type { Verdict } from "../../model/runs/change.ts";
import type { Happening } from "../../model/runs/event.ts";
import type { Notice } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { withMore } from "../../model/problems/refusal.ts";
import { afterElection } from "../waits/election.ts";
import type { ServiceRun } from "../outside.ts";
import { withConfigured } from "../probes/configured_settings.ts";
import { withCutOffMembers } from "../probes/cut_off_members.ts";
import { isInDoubt } from "../probes/data_and_network_checks.ts";
import { withAllMissing } from "../probes/join_needs.ts";
import { StabilityCounter } from "../probes/stability.ts";
import { RemovalWindow } from "../memory/removal_window.ts";
import { RunMemory } from "../memory/run_memory.ts";
import { PauseSharing } from "../memory/shared_pause.ts";
import { readReturns, shareReturns } from "../memory/shared_returns.ts";
import { PositionTracker } from "../view/position_tracker.ts";
import type { View } from "../view/view.ts";
import { Inspector } from "./inspector.ts";
import { nextMemory } from "./next_memory.ts";
import { situationOf } from "./situation.ts";

/** The state of a run of `apply`, as far as a decision depends on it. */
interface Applying extends Pick<Input, "request" | "startedWithoutQuorum"> {
  /** The number of completed changes. */
  readonly changed: number;
  readonly grace: { readonly isOver: boolean };
  readonly end: { readonly hasActed: boolean; readonly stop: AbortSignal };
  emit(event: Happening): void;
}

export class Decider {
  /** The configured service, with the target of the last decision. */
  run: ServiceRun;
  last: DecisionResult | undefined;
  readonly inspector: Inspector;
  readonly window: RemovalWindow;
  /** The warnings for a report. `apply` emits its warnings at once. */
  readonly notices: Notice[] = [];
  readonly #positions: PositionTracker;
  readonly #counter: StabilityCounter;
  readonly #warningsAboutReturns = new Set<string>();
  readonly #pauses = new PauseSharing();
  #hasAwaitedElection = false;

  /** The decider for a report. Call it before the nodes are checked, because another run may record a later position. */
  static async readOnly(view: View): Promise<Decider> {
    const stored = new RunMemory(
      { ...view.run.outside.store, writeMemory: () => Promise.resolve() },
      undefined,
    );
    await stored.read();
    return new Decider(view, stored);
  }

  constructor(readonly view: View, readonly stored: RunMemory, readonly applying?: Applying) {
    this.run = view.run;
    this.inspector = new Inspector(view, stored, applying === undefined, (notice) => this.#warn(notice));
    this.window = new RemovalWindow(view.run.target.policy, view.run.outside.clock.wall());
    this.#positions = new PositionTracker(view);
    this.#counter = new StabilityCounter(view);
  }

  /**
   * Adds the findings that a decision needs to a check of the nodes, and updates the memory. Without `awaitsElection`, an
   * election may look like a lost quorum.
   */
  async gather(checked: Observation, { awaitsElection = false } = {}): Promise<Observation> {
    const { view, stored, applying } = this;
    const { outside } = view.run;
    const settled = awaitsElection ? await this.#afterElection(checked) : checked;
    if (applying !== undefined) {
      await outside.beforeStoring?.(settled);
      for (const text of await this.#pauses.share(view.run, settled)) {
        applying.emit({ event: "warned", text });
      }
    }

    const tracked = await this.#positions.track(settled, stored.now);
    let found = withConfigured(view, tracked.seen, stored.now);
    if (isInDoubt(found, stored.now)) found = await this.inspector.compare(this.run, found);
    await stored.write(this.window.open(found, stored.now, outside.clock.wall()));
    const counted = await this.#counter.count(found, stored.now, {
      isWorking: applying?.end.hasActed === true,
      isUrgent: () => applying !== undefined && repairsDeadMember(this.forecast(found)),
    });
    const { unchecked: _, ...seen } = counted.seen;

    await stored.write(nextMemory(stored.now, {
      target: this.run.target,
      seen,
      wallMs: outside.clock.wall(),
      committed: tracked.record,
      counters: counted.memory.counters,
      isQuiet: !applying?.changed,
    }));
    await this.countDowntimes(seen);
    return seen;
  }

  /** The observation, and everything else that this run has learned. */
  situation(seen: Observation): Input {
    const { view: { run: configured }, stored, applying } = this;
    const situation = situationOf(configured, seen, stored.now);
    const isCounting = Object.keys(stored.now.down ?? {}).length > 0;
    return {
      ...situation,
      exclusions: this.inspector.exclusions,
      removals: this.window.removals ?? situation.removals,
      freezes: isCounting ? configured.outside.clock.freezes?.() : undefined,
      ...applying && {
        mayWait: !applying.grace.isOver,
        request: applying.request,
        startedWithoutQuorum: applying.startedWithoutQuorum,
      },
    };
  }

  /** Decides on a gathered observation. */
  decide(seen: Observation): DecisionResult {
    return this.last = this.#aimAt(decide(this.situation(seen)));
  }

  /** The verdict if `gather` finds nothing. It only shows what is worth waiting for. */
  forecast(checked: Observation): Verdict {
    return this.#aimAt(decide(imagine(this.situation(checked)))).verdict;
  }

  /** A gathered observation, with what the inspections have found since. */
  withFindings(gathered: Observation): Observation {
    if (this.inspector.newest === undefined) return gathered;
    const { unchecked: _, ...seen } = this.inspector.newest;
    return { ...seen, ...gathered.stability && { stability: gathered.stability } };
  }

  /** Runs the tests that complete the advice of a final refusal, so that an operator can fix everything at once. */
  async withFullAdvice(decision: DecisionResult): Promise<DecisionResult> {
    const { verdict, input: { seen } } = decision;
    if (verdict.kind !== "refused") return decision;
    const withBlockedPaths = await withCutOffMembers(this.run, seen, verdict);
    const revised = withBlockedPaths === undefined ? decision : this.decide(withBlockedPaths);
    const { refusals } = revised.verdict.kind === "refused" ? revised.verdict : verdict;
    const { exclusions: { lacking }, network } = this.inspector;
    const all = await withAllMissing(this.run, seen, refusals, lacking);
    // The inspections stop at a node's first unmet requirement. But a survey has also tested that node's network.
    const blocked = Object.keys(lacking ?? {}).length > 0 && network?.refusal ? [network.refusal] : [];
    return { ...revised, verdict: { kind: "refused", refusals: withMore(all, blocked) } };
  }

  /** Updates how long each member of a service with spares has been down. */
  async countDowntimes(seen: Observation): Promise<void> {
    const { view: { run: configured }, stored } = this;
    if (configured.target.spares === undefined) return;
    const { memory } = resolve(this.situation(seen)).input;
    const compareNotes = this.applying === undefined ? readReturns : shareReturns;
    const shared = await compareNotes(configured, seen, stored.now, memory);
    for (const text of shared.warnings.filter((one) => !this.#warningsAboutReturns.has(one))) {
      this.#warningsAboutReturns.add(text);
      this.#warn({ code: "spare", certainty: "proven", text });
    }
    await stored.write(shared.memory);
  }

  /** Stores the count of elections and exits that was still pending when the run ended. */
  async finish(): Promise<void> {
    await this.stored.write(await this.#counter.finish(this.stored.now));
  }

  /**
   * If the quorum seems lost, waits once for a possible election, so that it is not reported as an outage. That is
   * unnecessary for the verdict `wait`, on which the loop waits anyway.
   */
  async #afterElection(seen: Observation): Promise<Observation> {
    if (seen.state !== "lost" || this.#hasAwaitedElection) return seen;
    this.#hasAwaitedElection = true;
    const end = this.applying?.end;
    // A step has already waited for the election that it caused.
    if (end?.hasActed || this.forecast(seen).kind === "wait") return seen;
    return await afterElection(this.view, this.situation(seen), end?.stop);
  }

  #aimAt(decision: DecisionResult): DecisionResult {
    const { target } = decision.input;
    if (target !== this.run.target) this.run = { ...this.view.run, target };
    return decision;
  }

  #warn(notice: Notice): void {
    if (this.applying === undefined) this.notices.push(notice);
    else this.applying.emit({ event: "warned", text: notice.text });
  }
}

/** Whether the verdict repairs a member that is down. Such a change is not a planned stop (S30). */
function repairsDeadMember(verdict: Verdict): boolean {
  if (verdict.kind !== "change") return false;
  return "member" in verdict.change && verdict.change.member?.health === "unhealthy";
}

/**
 * The loop of `apply`: check the nodes, classify the difference from the config, make one change, and check again.
 *
 * @module
 */
import {
  type Change,
  disturbs,
  isUnattendedRebuild,
  provisionedBy,
  refusalsOf,
  subjectOf,
  type Verdict,
} from "../model/runs/change.ts";
import { completedKey, SAME_CHANGE_LIMIT } from "../model/runs/change_key.ts";
import { waitingText } from "../model/policy/deferral.ts";
import type { Failure, Happening } from "../model/runs/event.ts";
import { errorOf } from "../model/runs/failure.ts";
import { exitedAgainText } from "../model/facts/member_process.ts";
import type { HostNode } from "../model/facts/node.ts";
import { type Observation, takesPart } from "../model/facts/observation.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import { isExclusive } from "../model/runs/request.ts";
import { dismissHooks, retryHooks } from "./change/failed_hooks.ts";
import { Observer } from "./decision/observer.ts";
import { makeChange } from "./change/one_change.ts";
import type { ServiceRun } from "./outside.ts";
import { takeOwedSnapshot } from "./recovery/owed_snapshot.ts";
import { publish } from "./change/publish.ts";
import { RepeatedHooks } from "./change/repeated_hooks.ts";
import type { Ending, Next, Preparation } from "./run_end.ts";
import { type ApplyResult, begin, type End, type Held } from "./locks/run_lock.ts";
import { RunState } from "./run_state.ts";
import { reviewSettings } from "./change/settings_review.ts";
import { ShortWaits } from "./waits/short_waits.ts";
import { Spares } from "./change/spares.ts";
import { stabilize } from "./waits/stabilize.ts";
import { failedOnce, withoutAttempts, withoutFailures } from "./memory/stored_memory.ts";
import { recordClients, reportClients } from "./change/client_review.ts";
import type { DecisionResult } from "../classify/decide.ts";
import { afterProvision } from "../model/runs/exclusions.ts";

/**
 * Brings one service in line with its config, as far as is safe now. A problem on a node is returned as an outcome,
 * never thrown. When `stop` aborts, the running step finishes, and no further step starts.
 */
export function applyService(
  run: ServiceRun,
  emit: (event: Happening) => void,
  stop: AbortSignal,
): Promise<ApplyResult> {
  return begin(run, emit, (held) => runLoop(run, held, emit, stop));
}

/** Runs the loop for a caller that already holds the local lock and the lease. */
export async function runLoop(
  run: ServiceRun,
  held: Held,
  emit: (event: Happening) => void,
  stop: AbortSignal,
  preparation?: Preparation,
): Promise<End> {
  const state = new RunState(run, held, emit, stop, preparation);
  const spares = new Spares(state);
  const observer = new Observer(state, spares);
  const hooks = new RepeatedHooks(state);
  try {
    if (run.dismissesHooks) await dismissHooks(state);
    let ending = await new Loop(state, observer, spares, hooks).run();
    if (run.request?.do === "retry") ending = await retryHooks(state, ending);
    await hooks.finish(ending);
    await state.decider.finish();
    const assessed = await observer.assessEnd();
    if (assessed !== undefined) reportClients(state, assessed);
    // Skip the postponed snapshot after a failure, because reports name a failed run's last change as the cause. The
    // retry of the failed join takes the snapshot instead.
    if (ending.outcome !== "failed") await takeOwedSnapshot(state);
    return { ...ending, changed: state.changed, assessed, sideEffects: [...state.sideEffects] };
  } finally {
    await state.locks.close();
  }
}

/** The states of the loop between two checks. */
type Phase =
  /** Any change that the rules permit may follow. */
  | { readonly name: "converging" }
  /**
   * The cluster has not been stable since the last change, so a voter that looks healthy may be about to fail. Stopping
   * or removing a second voter could then cost the quorum. Only stopped members may be started before the cluster is
   * stable (S7).
   */
  | { readonly name: "unstable" }
  /** A change has failed, and the quorum is lost. The loop starts stopped members, and then ends with that failure. */
  | { readonly name: "restoringQuorum"; readonly failed: Ending };

class Loop {
  #phase: Phase = { name: "converging" };
  readonly #shortWaits: ShortWaits;
  /** How often this run has completed each change. */
  readonly #completions = new Map<string, number>();

  constructor(
    readonly state: RunState,
    readonly observer: Observer,
    readonly spares: Spares,
    readonly hooks: RepeatedHooks,
  ) {
    this.#shortWaits = new ShortWaits(state);
  }

  async run(): Promise<Ending> {
    const { stored, request, end } = this.state;
    await stored.read();
    if (request?.do === "retry") await stored.write(withoutFailures(stored.now));
    let next: Next = "checkAgain";
    while (next === "checkAgain") next = await this.#round();
    if (next.outcome === "unfinished" && end.outage !== undefined) return await end.quorumLost(end.outage);
    return next;
  }

  async #round(): Promise<Next> {
    const { preparation, end, grace, decider } = this.state;
    const gathered = await this.observer.observe();
    if (preparation?.isDue(gathered)) return await this.#prepare(preparation, gathered);

    const decision = decider.decide(gathered);
    const { verdict, input: { seen } } = decision;
    await reviewSettings(this.state, seen, verdict.kind !== "steady" && verdict.kind !== "refused");

    const hasQuorum = seen.state === "held";
    if (this.#phase.name === "restoringQuorum" && hasQuorum) return this.#phase.failed;
    if (this.#phase.name === "unstable" && hasQuorum && needsStableCluster(verdict) && !end.isDue()) {
      await this.#stabilize();
      return "checkAgain";
    }

    switch (verdict.kind) {
      case "steady":
        return await this.#onSteady(seen, waitingText(verdict));
      case "refused":
        return await this.#onRefused(decision);
      case "quorumLost":
        return await end.quorumLost(verdict.refusal);
      case "wait":
        return end.isDue() ? end.interrupted() : await this.#pause(grace.nextPauseMs());
      case "change":
        return end.isDue() ? end.interrupted() : await this.#change(verdict.change, seen);
    }
  }

  /**
   * Runs preparatory changes, such as those of certificates. They take their own locks, so the loop first releases its
   * locks.
   */
  async #prepare(preparation: Preparation, seen: Observation): Promise<Next> {
    await this.state.unlock();
    this.state.grace.reset();
    return await preparation.carryOut(seen) ?? "checkAgain";
  }

  async #onSteady(seen: Observation, waiting: string | undefined): Promise<Ending> {
    const { stored, end, changed } = this.state;
    // The failed tries of a change that waits still count in the next window.
    if (waiting === undefined) await stored.write(withoutAttempts(stored.now));
    const refusals = await this.#publish(seen);
    if (refusals.length > 0) return await end.refused(refusals);
    const outcome = end.hasActed || changed > 0 ? "converged" : "steady";
    return {
      outcome,
      ...stored.unwritten !== undefined && { why: stored.unwritten },
      ...waiting && { waiting },
    };
  }

  async #onRefused(decision: DecisionResult): Promise<Next> {
    const { decider, end } = this.state;
    const { seen } = decision.input;
    const input = decider.situation(seen);
    const prepared = await this.spares.prepareReplacement(input, (change) => this.#change(change, seen));
    if (prepared !== "nothingDue") return prepared;

    const pauseMs = this.#shortWaits.nextPauseMs(refusalsOf(decision.verdict));
    if (pauseMs !== undefined) return await this.#pause(pauseMs);

    const { verdict } = await decider.withFullAdvice(decision);
    return await end.refused([...refusalsOf(verdict), ...await this.#publish(seen)]);
  }

  async #change(change: Change, seen: Observation): Promise<Next> {
    if (await this.hooks.runBefore(change, seen)) return "checkAgain";
    const result = await makeChange(this.state, change, seen);
    if (result === "checkAgain") return result;
    if (result === "done") return await this.#afterSuccess(change);
    const { failure, ...ending } = result;
    if (failure === undefined) return ending;
    if (change.case === "restart" && failure.cause === "notTrueInTime") {
      return await this.#afterStartWithoutQuorum(change.nodes, ending);
    }
    return await this.#afterFailure(change, failure, ending);
  }

  async #afterSuccess(change: Change): Promise<Next> {
    const { stored, end, inspector, grace, configured } = this.state;
    const key = completedKey(change);
    const times = (this.#completions.get(key) ?? 0) + 1;
    this.#completions.set(key, times);
    if (times >= SAME_CHANGE_LIMIT) {
      await stored.write(failedOnce(stored.now, change, end.clock.wall()));
      const why = `${change.case} of ${subjectOf(change)} was completed ${times} times, but is needed again`;
      return { outcome: "failed", why };
    }
    // `--retry` permits one more join. It does not cover a node that has started its own cluster again in this run.
    if (change.case === "retire" && change.impostor && this.state.request?.do === "retry") {
      this.state.request = undefined;
    }
    const provisioned = provisionedBy(change);
    if (provisioned !== undefined) inspector.exclusions = afterProvision(inspector.exclusions, provisioned);
    grace.reset();
    if (disturbs(change) && !rebuildsAbsentMember(change) && this.#phase.name !== "restoringQuorum") {
      await this.#stabilize();
    }
    // The requested rebuild has left the member without data. There may be no further run, so extend the deadline for
    // this run to repair it.
    if (change.case === "rebuild" && change.requested) {
      end.deadlineAt = end.clock.now() + configured.target.policy.deadlineMs;
    }
    return "checkAgain";
  }

  /**
   * Handles a failed change. If the quorum is lost and starting members would restore it, this run starts them instead
   * of leaving that to the next run.
   */
  async #afterFailure(change: Change, failure: Failure, failed: Ending): Promise<Next> {
    const { end } = this.state;
    if (end.stop.aborted) return failed;
    // The start did not have to wait for a stable cluster, but a rebuild after it does.
    if (change.case === "repairCrashed" && this.#phase.name === "unstable" && !end.isDue()) {
      await this.#stabilize();
    }
    const { verdict, input: { seen } } = this.state.decider.decide(await this.observer.observe());
    // A member that has exited again has its data tested. Unless that proves damage, the failed start ends the run.
    const isTestDue = change.case === "repairCrashed" && verdict.kind === "change" &&
      isUnattendedRebuild(verdict.change) && subjectOf(verdict.change) === subjectOf(change);
    if (isTestDue && this.#phase.name !== "unstable" && !end.isDue()) {
      const changedBefore = this.state.changed;
      const next = await this.#change(verdict.change, seen);
      if (next !== "checkAgain" || this.state.changed > changedBefore) return next;
    }
    if (verdict.kind === "change" && verdict.change.case === "restart" && change.case !== "restart") {
      this.#phase = { name: "restoringQuorum", failed };
      return "checkAgain";
    }
    // A joiner's own cluster may be why the change has failed. Only this run has seen that node empty (S3).
    const isOwnCluster = verdict.kind === "change" && verdict.change.case === "retire" &&
      verdict.change.impostor;
    if (isOwnCluster && change.case !== "retire") return "checkAgain";
    if (end.outage === undefined) return failed;
    const cause = [failed.why, errorOf(failure)].filter((text) => text !== undefined).join(": ");
    return await end.quorumLost({
      ...end.outage,
      evidence: `${end.outage.evidence}; ${change.case} of ${subjectOf(change)} has failed: ${cause}`,
      ...verdict.kind === "change" && { unblock: failure.next },
    });
  }

  /**
   * Handles a start of members that did not restore the quorum in time. The quorum then counts as lost, unless one more
   * check shows that the cluster now serves, or that other members can be started. This run must start those other
   * members: the next run would try the same members again, and never report the loss.
   */
  async #afterStartWithoutQuorum(started: readonly HostNode[], failed: Ending): Promise<Next> {
    const { state } = this;
    const tried = state.noteStartWithoutQuorum(started);
    state.grace.expire();
    state.view.invalidate();
    const { verdict, input: { seen } } = this.state.decider.decide(await this.observer.observe());
    if (verdict.kind === "quorumLost") return await state.end.quorumLost(verdict.refusal);
    // The failed wait names no cause while the state of the quorum is unknown, and each later run would fail alike.
    if (verdict.kind === "refused" && seen.state !== "held") {
      const ending = await state.end.refused(verdict.refusals);
      const exited = Object.values(seen.nodes).filter(({ node, process }) =>
        tried.includes(node) && process === "no"
      );
      const why = [ending.why, ...exited.map(exitedAgainText)].join("; ");
      return ending.outcome === "unfinished" ? { ...failed, why } : ending;
    }
    if (verdict.kind !== "change" || verdict.change.case !== "restart") return failed;
    return verdict.change.nodes.some((node) => !tried.includes(node.name)) ? "checkAgain" : failed;
  }

  async #stabilize(): Promise<void> {
    const isStable = await stabilize(this.state.execution);
    this.#phase = { name: isStable ? "converging" : "unstable" };
  }

  /**
   * Publishes the client addresses, and returns a refusal if that fails. An exclusive request, such as `restart`,
   * leaves publishing to the next ordinary run.
   */
  async #publish(seen: Observation): Promise<readonly Refusal[]> {
    const { run } = this.state;
    if (run.outside.publish === undefined || isExclusive(run.request)) return [];
    const refusal = await publish(this.state, seen);
    // Publishing may have updated the clients' address lists, so record the clients again before they are reported.
    if (this.state.changed > 0 || run.afterRecovery) {
      await recordClients(this.state, seen, () => ({ kind: "steady" }));
    }
    return refusal === undefined ? [] : [refusal];
  }

  async #pause(ms: number): Promise<Next> {
    const { end, view } = this.state;
    await end.clock.sleep(ms, end.stop);
    view.invalidate();
    return "checkAgain";
  }
}

/**
 * Whether the verdict must wait until the cluster is stable. That applies to a report of success, and to every change
 * except the start of a stopped member and the fence of a second cluster, which cannot cost a vote.
 */
function needsStableCluster(verdict: Verdict): boolean {
  if (verdict.kind !== "change") return verdict.kind === "steady";
  const { change } = verdict;
  if (change.case === "retire") return !change.impostor;
  return change.case !== "restart" && change.case !== "repairCrashed";
}

/**
 * Whether the change rebuilds a member that was not taking part in the cluster. Setting its data aside disturbs no
 * other member.
 */
const rebuildsAbsentMember = (change: Change): boolean =>
  change.case === "rebuild" && change.member.health === "unhealthy" && !takesPart(change.member);

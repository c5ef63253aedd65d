/**
 * Runs `recover` and `restore`, which start a new cluster at an operator's request (S19). They run playbook steps like
 * any change, with two differences: every reachable node is locked, because a majority cannot be, and the operator has
 * confirmed the data loss. Then the ordinary loop adds the other nodes with empty disks.
 *
 * An interrupted run leaves the nodes fenced. Writing one latch commits to the new cluster. Before that, the old cluster
 * returns automatically when enough of its hosts do; after that, the same command resumes the recovery.
 *
 * @module
 */
import { outageIn } from "../../classify/no_quorum/outage.ts";
import { approving, workKinds } from "../../model/policy/allowed_work.ts";
import { subjectOf } from "../../model/runs/change.ts";
import type { Happening, StepName } from "../../model/runs/event.ts";
import { hasFailed } from "../../model/facts/member_process.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Observation, stepContext, type Target } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { withoutElectionWait } from "../../node/check.ts";
import { badOrder } from "../../rules/steps/order.ts";
import { overtakenDisk } from "../../rules/recovery/s19_after_fence.ts";
import { servesNow } from "../../rules/recovery/s19_split_brain.ts";
import { runLoop } from "../apply.ts";
import { mayBeElecting } from "../waits/election.ts";
import { cannotRecord } from "../memory/run_memory.ts";
import { type ApplyResult, begin, type End, type Held } from "../locks/run_lock.ts";
import { reportStart } from "../steps/change.ts";
import { type ChangeEnd, failureText, runSteps } from "../steps/runner.ts";
import { type Locks, nodeLocks } from "../locks/node_locks.ts";
import { withStatedPause } from "../memory/shared_pause.ts";
import { endOfPause } from "../../model/policy/pause.ts";
import { remember } from "../memory/stored_memory.ts";
import type { ServiceRun } from "../outside.ts";
import { whyStopped } from "../steps/step_context.ts";
import { reasonOf, StateError } from "../../state/state_error.ts";
import { inTurn } from "../locks/lock_wait.ts";
import { isRefused, POLL_MS, type Proposal, propose, type RecoveryMethod } from "./recovery_proposal.ts";
import { type View, viewOf } from "../view/view.ts";
import { loadSteps } from "../../plan/load_steps.ts";
import { stepsFor } from "../../plan/requests.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import type { FromDisk } from "../../playbook/survey/source.ts";
import { contradicts, identityOf, STATE_CHANGED } from "./recovery_comparison.ts";
import { busy, patienceOf } from "./recovery_patience.ts";
import { loadDisks, type Loads } from "./recovery_loads.ts";
import { situationOf } from "../decision/situation.ts";

/** Starts a new cluster, and adds the other members. A problem on a node is returned as an outcome, never thrown. */
export async function runRecovery(
  run: ServiceRun,
  method: RecoveryMethod,
  emit: (event: Happening) => void,
  stop: AbortSignal,
): Promise<ApplyResult> {
  const patience = patienceOf(run, method);
  // A scheduled run may silently yield to another run. An operator would have to repeat a recovery, so here yielding is
  // a failure.
  const report = (event: Happening): void => {
    if (event.event === "yielded") return;
    emit(event.event === "runEnded" && event.outcome === "yielded" ? { ...event, outcome: "failed" } : event);
  };
  const end = await inTurn(run, patience, report, stop, (emit) =>
    begin(run, emit, (held) => {
      run.outside.store.announce?.("recover or restore");
      return new RecoveryRun(run, method, held, emit, stop).start();
    }));
  return end.outcome === "yielded" ? { ...end, outcome: "failed" } : end;
}

/** The end of the run, or a revised proposal that needs another confirmation. Undefined if the new cluster serves. */
type Attempt = End | Proposal | undefined;

const isProposal = (attempt: End | Proposal): attempt is Proposal => "begins" in attempt;

class RecoveryRun {
  #isWatching = false;
  #loads: Loads = new Map();
  /** The new cluster's data is in place. `apply` starts it from there, and this command might be refused. */
  #hasSucceeded = false;

  constructor(
    readonly run: ServiceRun,
    readonly method: RecoveryMethod,
    readonly held: Held,
    readonly emit: (event: Happening) => void,
    readonly stop: AbortSignal,
  ) {}

  async start(): Promise<End> {
    const { outside } = this.run;
    const unwritten = this.held.unwritten ?? await outside.store.trouble();
    if (unwritten !== undefined) return this.#refused([cannotRecord(unwritten)]);
    const view = this.#view();
    const token = outside.token();
    const first = await propose(this.run, this.method, view, token);
    if (isRefused(first)) return this.#refused(first);
    // An interrupted recovery has already given up the old cluster, so it does not wait for that quorum again.
    const notLost = first.begins.kind === "decided" ? undefined : await this.#confirmLoss(view, first.seen);
    if (notLost !== undefined) return notLost;
    let next: Attempt = first;
    while (next !== undefined && isProposal(next)) next = await this.#attempt(next, view, token);
    return next ?? await this.#addOtherMembers(withStatedPause(this.run, first.seen));
  }

  async #addOtherMembers(present: Target): Promise<End> {
    // A recovery approves all work that is needed to rebuild the cluster, but not upgrades or tasks.
    const kinds = workKinds.filter((kind) => kind !== "upgrade" && kind !== "tasks");
    const { pause: _, ...policy } = present.policy;
    // Override a pause. The operator needed it to roll the cluster back, and it would leave the new cluster with one
    // member.
    const approved = policy.paused ? { ...policy, paused: false, allow: kinds } : approving(policy, kinds);
    const target = { ...this.run.target, policy: approved };
    const rest = await runLoop(
      { ...this.run, target, afterRecovery: true, passesPause: true },
      this.held,
      this.emit,
      this.stop,
    );
    if (policy.paused) {
      const text = `${endOfPause(present)} now. Until then, no run repairs this cluster or publishes it`;
      this.emit({ event: "warned", text, unplanned: true });
    }
    // The recovery itself counts as a change.
    const changed = rest.changed + 1;
    if (rest.outcome === "steady") return { ...rest, changed, outcome: "converged" };
    if (rest.outcome === "refused" || rest.outcome === "yielded") {
      return { ...rest, changed, outcome: "unfinished" };
    }
    return { ...rest, changed };
  }

  /** Asks for confirmation, and only then takes the locks. */
  async #attempt(shown: Proposal, view: View, token: string): Promise<Attempt> {
    if (!await this.method.confirm(shown)) {
      const why = `not confirmed, nothing was ${shown.isRevised ? "stopped" : "changed"}`;
      return { outcome: "failed", changed: 0, why };
    }
    const unrecorded = await this.#recordSuccession(shown);
    if (unrecorded !== undefined) return unrecorded;
    const nodes = this.#nodesToLock(shown);
    const certificateFailure = shown.certificates.length === 0
      ? undefined
      : await this.method.certificates?.install(shown.seen, this.held, this.emit, this.stop);
    if (certificateFailure !== undefined) return { ...certificateFailure, changed: 0 };
    const { locks, obstacle } = await this.#lock(nodes, shown.seen);
    try {
      if (obstacle?.kind === "refused") return this.#refused([obstacle.refusal]);
      if (obstacle?.kind === "busy") return { outcome: "failed", changed: 0, why: busy(obstacle.holder) };
      // Check the proposal again, because the operator may have taken long to answer, and other managers may have been
      // active.
      const recheck = (mayRankAgain = false) => this.#proposeAgain(shown, view, token, mayRankAgain);
      const now = await recheck();
      return isRefused(now) ? this.#refused(now) : await this.#carryOut(now, view, locks, recheck);
    } finally {
      await locks.close();
    }
  }

  /** Stores which hosts the operator has given up. Returns the end of the run if that fails. */
  async #recordSuccession({ succession }: Proposal): Promise<End | undefined> {
    try {
      if (succession !== undefined) await this.method.succession?.record(succession);
      return undefined;
    } catch (error) {
      return this.#refused([
        cannotRecord(`the hosts that are given up cannot be recorded: ${reasonOf(error)}`),
      ]);
    }
  }

  /**
   * Recomputes the proposal from new facts, and refuses if it differs from the confirmed one. `mayRankAgain`: the
   * service has just loaded the disks. If the results contradict the estimates, a revised proposal is returned for
   * another confirmation.
   */
  async #proposeAgain(
    shown: Proposal,
    view: View,
    token: string,
    mayRankAgain: boolean,
  ): Promise<Proposal | readonly Refusal[]> {
    const hasSameLogs = ({ logs }: Proposal): boolean => logs.join() === shown.logs.join();
    view.forget();
    const now = await propose(this.run, this.method, view, token, false, this.#loads);
    if (isRefused(now)) return now;
    if (mayRankAgain && hasSameLogs(now) && contradicts(now, shown)) {
      // The revised proposal may choose another node, so run all the tests of a first proposal again.
      const revised = await propose(this.run, this.method, view, token, true, this.#loads);
      if (isRefused(revised)) return revised;
      return hasSameLogs(revised) ? { ...revised, isRevised: true } : [STATE_CHANGED];
    }
    const hasAllLocks = this.#nodesToLock(now).every((node) => this.#nodesToLock(shown).includes(node));
    return identityOf(now) === identityOf(shown) && hasAllLocks ? now : [STATE_CHANGED];
  }

  /** A view whose checks do not wait for an election, because `#confirmLoss` already rules one out. */
  #view(): View {
    const { service } = this.run;
    const quick = withoutElectionWait(service);
    const check: typeof service.check = (node, reads) =>
      (this.#isWatching ? service : quick).check(node, reads);
    return viewOf({ ...this.run, service: { ...service, check } });
  }

  /**
   * Takes the node locks. If another manager holds one of them, this run releases all of its own while it waits, so the
   * two cannot deadlock.
   */
  async #lock(nodes: readonly string[], seen: Observation) {
    const { target, outside: { clock } } = this.run;
    const patience = patienceOf(this.run, this.method);
    const startedAt = clock.now();
    while (true) {
      const locks = nodeLocks(this.run, nodes);
      const obstacle = await locks.majority(target, seen);
      const waits = obstacle?.kind === "busy" && !this.stop.aborted &&
        patience.waits(
          { holder: obstacle.holder, local: false, changing: undefined },
          clock.now() - startedAt,
        );
      if (!waits) return { locks, obstacle };
      await locks.close();
      await clock.sleep(POLL_MS, this.stop);
    }
  }

  /**
   * S19: an election or a rebooting switch looks just like a lost quorum. So the loss must last for
   * `policy.deadAfter`. Returns the end of the run if it does not.
   */
  async #confirmLoss(view: View, seen: Observation): Promise<End | undefined> {
    const { target, outside: { clock } } = this.run;
    const until = clock.now() + target.policy.deadAfterMs;
    this.method.watching(target.policy.deadAfterMs);
    let now = seen;
    while (true) {
      const serving = servesNow(now);
      const leftMs = until - clock.now();
      const isOver = leftMs <= 0;
      this.run.outside.onChecked?.(now, serving === undefined ? this.#outage(now, isOver) : undefined);
      if (serving !== undefined) return this.#refused([serving]);
      if (this.stop.aborted) return { outcome: "failed", changed: 0, why: whyStopped(this.stop) };
      if (isOver) return undefined;
      await clock.sleep(Math.min(POLL_MS, leftMs), this.stop);
      view.invalidate();
      this.#isWatching = true;
      now = await view.see("all");
      this.#isWatching = false;
    }
  }

  /**
   * The outage that a check proves, for the history. No other run can record it, because this one holds the service's
   * lock until the new cluster serves.
   */
  #outage(seen: Observation, hasLasted: boolean): Refusal | undefined {
    const isProven = hasLasted || !mayBeElecting(situationOf(this.run, seen));
    return isProven ? outageIn(seen) : undefined;
  }

  #reached(seen: Observation): readonly string[] {
    return this.run.target.nodes.map((node) => node.name).filter((node) =>
      seen.nodes[node]?.reached === true
    );
  }

  /** The reachable nodes that the recovery involves. Any other active manager holds the lock of one of them. */
  #nodesToLock({ begins, seen }: Proposal): readonly string[] {
    const involved = [begins.node, ...begins.others, ...this.run.target.desired].map((node) => node.name);
    return this.#reached(seen).filter((node) => involved.includes(node));
  }

  async #carryOut(
    { begins, change, seen }: Proposal,
    view: View,
    locks: Locks,
    recheck: (mayRankAgain?: boolean) => Promise<Proposal | readonly Refusal[]>,
  ): Promise<Attempt> {
    const { service, target } = this.run;
    let steps = stepsFor(service, target, change, stepContext(target, seen));
    const loading = loadSteps(service, change, seen);
    const all = [...loading.map(({ step }) => step), ...steps];
    const wrongOrder = badOrder(steps, false);
    if (wrongOrder !== undefined) return this.#refused([wrongOrder]);
    const reportDone = reportStart({ run: this.run, emit: this.emit }, {
      case: change.case,
      subject: subjectOf(change),
    }, all);
    // S19: a host that returns meanwhile may hold the old cluster's data, so all hosts are checked, including those
    // that are not under `members:`.
    view.concern(target.nodes.map((node) => node.name));
    const execution = {
      run: this.run,
      view,
      locks,
      lease: this.held.lease,
      emit: (event: Happening) => {
        const step = event.event === "stepDone" ? steps.find(({ id }) => id === event.step.id) : undefined;
        this.#hasSucceeded ||= step?.effect.does === "succeeds";
        this.emit(numbered(event, all));
      },
      stop: this.stop,
      deadlineAt: Infinity,
    };
    if (loading.length > 0) {
      const { loads, end } = await loadDisks(execution, loading, begins.node.name);
      this.#loads = new Map([...this.#loads, ...loads]);
      if (end !== undefined) return this.#endOf(end, afterFailedLoad(this.#loads));
      const now = await recheck(true);
      if (isRefused(now)) return this.#refused(now);
      if (now.isRevised) return now;
      steps = stepsFor(service, target, now.change, stepContext(target, seen));
      const disordered = badOrder(steps, false);
      if (disordered !== undefined) return this.#refused([disordered]);
    }
    // The steps before the first fence are tests, and can take as long as the replay of a log. A majority may have
    // returned meanwhile, accepted writes, and failed again. So the proposal is checked once more before anything is
    // stopped.
    const firstFence = Math.max(0, steps.findIndex((step) => step.effect.does === "fences"));
    let end = await runSteps(execution, steps.slice(0, firstFence));
    if (end.kind === "done") {
      const now = firstFence === 0 ? undefined : await recheck();
      if (now !== undefined && isRefused(now)) return this.#refused(now);
      const afterFences = steps.findLastIndex((step) => step.effect.does === "fences") + 1;
      // A crash loop may have begun while the disks were loaded or tested.
      const crashing = target.nodes.filter(({ name }) =>
        mayHaveServed(seen.nodes[name]) || mayHaveServed(view.newest.nodes[name])
      );
      if (begins.kind === "disk" && crashing.length > 0) {
        end = await runSteps(execution, steps.slice(firstFence, afterFences));
        const refusal = end.kind === "done" ? await this.#confirmChoice(begins, crashing) : undefined;
        if (refusal !== undefined) end = { ...end, kind: "refused", refusal };
        if (end.kind === "done") end = await runSteps(execution, steps.slice(afterFences));
      } else {
        end = await runSteps(execution, steps.slice(firstFence));
      }
    }
    await this.#remember(view.newest);
    if (end.kind === "done") reportDone();
    return this.#endOf(end);
  }

  /** Reads the disks of members that were crashing, now that they are fenced. */
  async #confirmChoice(begins: FromDisk, fenced: readonly HostNode[]): Promise<Refusal | undefined> {
    const { service, outside } = this.run;
    const refusals = await Promise.all(
      fenced.map(async (node) =>
        overtakenDisk(begins, node.name, await outside.checks.survey(service, node, []))
      ),
    );
    return refusals.find((refusal) => refusal !== undefined);
  }

  /** Converts the result of the steps to the end of the run. `advice` is appended to the text of a failure. */
  #endOf(end: ChangeEnd, advice = ""): End | undefined {
    const toContinue = this.#hasSucceeded
      ? `run \`quorate apply ${this.run.target.service}\` to finish the new cluster`
      : "run the same command again to continue";
    switch (end.kind) {
      case "done":
        return undefined;
      case "refused":
        this.emit({ event: "refused", refusals: [end.refusal] });
        return {
          outcome: "unfinished",
          changed: 0,
          why: `${end.refusal.evidence}; ${toContinue}`,
        };
      case "yielded":
        return { outcome: "unfinished", changed: 0, why: busy(end.holder) };
      case "interrupted":
        return {
          outcome: "unfinished",
          changed: 0,
          why: `${end.why}; ${toContinue}`,
        };
      case "failed":
        return { outcome: "failed", changed: 0, why: failureText(end.failure) + advice };
    }
  }

  /**
   * Stores the id of the new cluster in the manager's memory. A failed write is ignored, because the latches forbid
   * everything that the memory would.
   */
  async #remember(seen: Observation): Promise<void> {
    const { store, clock } = this.run.outside;
    try {
      await store.writeMemory(remember(await store.readMemory(), seen, clock.wall()));
    } catch (error) {
      if (!(error instanceof StateError)) throw error;
    }
  }

  #refused(refusals: readonly Refusal[]): End {
    this.emit({ event: "refused", refusals });
    return { outcome: "refused", changed: 0, why: refusals[0]?.evidence ?? "" };
  }
}

/**
 * Whether the member is in a crash loop, and so may have served between two crashes. A check may find it with or
 * without a process. systemd, which counts restarts, has given up on a failed unit, but the kubelet never gives up.
 */
const mayHaveServed = (facts: NodeFacts | undefined): boolean =>
  facts !== undefined && hasFailed(facts) &&
  (facts.unit.active !== "failed" || facts.unit.restarts === undefined);

/** Renumbers the step in an event. The steps run in several batches, but are reported as one list. */
function numbered(event: Happening, steps: readonly Step[]): Happening {
  if (!isOfStep(event)) return event;
  const { step } = event;
  const index = steps.findIndex(({ id }) => id === step.id) + 1;
  return index === 0 ? event : { ...event, step: { ...step, index, total: steps.length } };
}

const isOfStep = (event: Happening): event is Extract<Happening, { readonly step: StepName }> =>
  "step" in event && typeof event.step === "object";

function afterFailedLoad(loads: Loads): string {
  const flags = [...loads].flatMap(([node, line]) => line === undefined ? [] : `--from ${node}`);
  return `; nothing was stopped${
    flags.length === 0 ? "" : `. To use a disk that has loaded, add ${flags.join(" or ")}`
  }`;
}

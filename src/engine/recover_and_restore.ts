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
import { approving, workKinds } from "../model/allowed_work.ts";
import { subjectOf } from "../model/change.ts";
import type { Happening, StepName } from "../model/event.ts";
import { type Observation, stepContext } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { withoutElectionWait } from "../node/check.ts";
import { badOrder } from "../rules/order.ts";
import { servesNow } from "../rules/recovery/s19_split_brain.ts";
import { loopOver } from "./apply.ts";
import { cannotRecord } from "./run_memory.ts";
import { type Applied, begin, type End, type Held } from "./run_lock.ts";
import { reportStart } from "./steps/change.ts";
import { type ChangeEnd, failureText, runSteps } from "./steps/runner.ts";
import { nodeLocks } from "./node_locks.ts";
import { remember } from "./stored_memory.ts";
import type { ServiceRun } from "./outside.ts";
import { whyStopped } from "./steps/step_context.ts";
import { StateError } from "../state/state_error.ts";
import { inTurn, otherRunText, type Patience } from "./lock_wait.ts";
import { isRefused, POLL_MS, type Proposal, propose, type RecoveryMethod } from "./recovery_proposal.ts";
import { type View, viewOf } from "./facts/view.ts";
import { loadSteps } from "../plan/load_steps.ts";
import type { Step } from "../playbook/dsl/step.ts";
import { nodesAhead } from "../playbook/survey/lost_writes.ts";
import { loadDisks, type Loads } from "./recovery_loads.ts";

/** Lets a service begin again. Trouble on nodes is an outcome, never an exception. */
export async function runRecovery(
  run: ServiceRun,
  how: RecoveryMethod,
  emit: (h: Happening) => void,
  stop: AbortSignal,
): Promise<Applied> {
  const patience = patienceOf(run, how);
  // A timer may leave the work to another run in silence. A person has asked for this one, and has to run it again.
  const told = (h: Happening): void => {
    if (h.event === "yielded") return;
    emit(h.event === "runEnded" && h.outcome === "yielded" ? { ...h, outcome: "failed" } : h);
  };
  const end = await inTurn(run, patience, told, stop, (emit) =>
    begin(run, emit, (held) => {
      run.outside.store.announce?.("recover or restore");
      return new Beginning(run, how, held, emit, stop).run();
    }));
  return end.outcome === "yielded" ? { ...end, outcome: "failed" } : end;
}

/** The timer stops a run five minutes after `policy.deadline`, and gives its last step ten more. */
const OVERTIME_MS = 15 * 60_000;

/** Waits for as long as a run of the timer can take. */
function patienceOf({ target }: ServiceRun, { waiting }: RecoveryMethod): Patience {
  let reported = false;
  return {
    waits(other, waitedMs) {
      if (!reported) waiting?.(otherRunText(other));
      reported = true;
      return waitedMs < target.policy.deadlineMs + OVERTIME_MS;
    },
    why: (other) => busy(otherRunText(other)),
  };
}

const busy = (holder: string): string =>
  `another run is changing the service (${holder}); when that has ended, run the same command again`;

/** The end of the run, or a revised proposal that needs another confirmation. Undefined: the new cluster serves. */
type Attempt = End | Proposal | undefined;

class Beginning {
  #isWatching = false;
  #loads: Loads = new Map();

  constructor(
    readonly service: ServiceRun,
    readonly how: RecoveryMethod,
    readonly held: Held,
    readonly emit: (h: Happening) => void,
    readonly stop: AbortSignal,
  ) {}

  async run(): Promise<End> {
    const { outside } = this.service;
    const unwritten = this.held.unwritten ?? await outside.store.trouble();
    if (unwritten !== undefined) return this.#refused([cannotRecord(unwritten)]);
    const view = this.#view();
    const token = outside.token();
    const first = await propose(this.service, this.how, view, token);
    if (isRefused(first)) return this.#refused(first);
    // What was decided on before is not watched again.
    const back = first.begins.kind === "decided" ? undefined : await this.#watch(view, first.seen);
    if (back !== undefined) return back;
    let next: Attempt = first;
    while (next !== undefined && "begins" in next) next = await this.#attempt(next, view, token);
    if (next !== undefined) return next;
    // The operator has asked for a whole cluster, but not for an upgrade or a task that waits for approval.
    const kinds = workKinds.filter((kind) => kind !== "upgrade" && kind !== "tasks");
    const target = { ...this.service.target, policy: approving(this.service.target.policy, kinds) };
    const rest = await loopOver(
      { ...this.service, target, afterRecovery: true },
      this.held,
      this.emit,
      this.stop,
    );
    const outcome = rest.outcome === "steady"
      ? "converged"
      : rest.outcome === "refused" || rest.outcome === "yielded"
      ? "unfinished"
      : rest.outcome;
    return { ...rest, outcome, changed: rest.changed + 1 };
  }

  /** Asks for confirmation, and only then takes the locks. */
  async #attempt(shown: Proposal, view: View, token: string): Promise<Attempt> {
    if (!await this.how.confirm(shown)) {
      const why = `not confirmed, nothing was ${shown.isRevised ? "stopped" : "changed"}`;
      return { outcome: "failed", changed: 0, why };
    }
    const nodes = this.#locked(shown);
    const unissued = shown.certificates.length === 0
      ? undefined
      : await this.how.certificates?.install(shown.seen, this.held, this.emit, this.stop);
    if (unissued !== undefined) return { ...unissued, changed: 0 };
    const { locks, short } = await this.#lock(nodes, shown.seen);
    try {
      if (short?.kind === "refused") return this.#refused([short.refusal]);
      if (short?.kind === "busy") return { outcome: "failed", changed: 0, why: busy(short.holder) };
      // The operator may have taken long to answer, and other managers may have been at work.
      const judgedNow = async (mayRankAgain = false): Promise<Proposal | readonly Refusal[]> => {
        view.forget();
        const now = await propose(this.service, this.how, view, token, false, this.#loads);
        if (isRefused(now)) return now;
        if (mayRankAgain && now.logs.join() === shown.logs.join() && contradicts(now, shown)) {
          // Another node has to pass the tests of a first proposal.
          const revised = await propose(this.service, this.how, view, token, true, this.#loads);
          if (isRefused(revised)) return revised;
          return revised.logs.join() === shown.logs.join() ? { ...revised, isRevised: true } : [CHANGED];
        }
        const same = nameOf(now) === nameOf(shown) && this.#locked(now).every((n) => nodes.includes(n));
        return same ? now : [CHANGED];
      };
      const now = await judgedNow();
      return isRefused(now) ? this.#refused(now) : await this.#carryOut(now, view, locks, judgedNow);
    } finally {
      await locks.close();
    }
  }

  /** `#watch` rules out an election, so no other check has to wait for one. */
  #view(): View {
    const { service } = this.service, quick = withoutElectionWait(service);
    const check: typeof service.check = (node, reads) =>
      (this.#isWatching ? service : quick).check(node, reads);
    return viewOf({ ...this.service, service: { ...service, check } });
  }

  /** Takes the node locks. While another manager holds one of them this run holds none, so the two cannot block each other. */
  async #lock(nodes: readonly string[], seen: Observation) {
    const { target, outside: { clock } } = this.service;
    const patience = patienceOf(this.service, this.how);
    for (const began = clock.now();;) {
      const locks = nodeLocks(this.service, nodes);
      const short = await locks.majority(target, seen);
      const waits = short?.kind === "busy" && !this.stop.aborted &&
        patience.waits({ holder: short.holder, local: false, changing: undefined }, clock.now() - began);
      if (!waits) return { locks, short };
      await locks.close();
      await clock.sleep(POLL_MS, this.stop);
    }
  }

  /** S19: the loss has to last. An election, or a switch that starts again, looks just like one. */
  async #watch(view: View, seen: Observation): Promise<End | undefined> {
    const { target, outside: { clock } } = this.service;
    const until = clock.now() + target.policy.deadAfterMs;
    this.how.watching(target.policy.deadAfterMs);
    for (let now = seen;;) {
      const serving = servesNow(now);
      if (serving !== undefined) return this.#refused([serving]);
      if (this.stop.aborted) return { outcome: "failed", changed: 0, why: whyStopped(this.stop) };
      if (clock.now() >= until) return undefined;
      await clock.sleep(Math.min(POLL_MS, until - clock.now()), this.stop);
      view.invalidate();
      this.#isWatching = true;
      now = await view.see("all");
      this.#isWatching = false;
    }
  }

  #reached(seen: Observation): readonly string[] {
    return this.service.target.nodes.map((n) => n.name).filter((n) => seen.nodes[n]?.reached === true);
  }

  /** Every node that can be reached and has a part in it: whoever else is at work holds one of these locks. */
  #locked({ begins, seen }: Proposal): readonly string[] {
    const part = [begins.node, ...begins.others, ...this.service.target.desired].map((n) => n.name);
    return this.#reached(seen).filter((n) => part.includes(n));
  }

  async #carryOut(
    { begins, change, seen }: Proposal,
    view: View,
    locks: ReturnType<typeof nodeLocks>,
    judgedNow: (mayRankAgain?: boolean) => Promise<Proposal | readonly Refusal[]>,
  ): Promise<Attempt> {
    const { service, target } = this.service;
    let steps = service.steps(change, stepContext(target, seen));
    const loading = loadSteps(service, change, seen), all = [...loading.map(({ step }) => step), ...steps];
    const bad = badOrder(steps, false);
    if (bad !== undefined) return this.#refused([bad]);
    const reportDone = reportStart({ run: this.service, emit: this.emit }, {
      case: change.case,
      subject: subjectOf(change),
    }, all);
    // A host that comes back meanwhile may hold what is given up, whatever the config wants of it (S19).
    view.concern(target.nodes.map((n) => n.name));
    const execution = {
      run: this.service,
      view,
      locks,
      lease: this.held.lease,
      emit: (event: Happening) => this.emit(numbered(event, all)),
      stop: this.stop,
      deadlineAt: Infinity,
    };
    if (loading.length > 0) {
      const { loads, end } = await loadDisks(execution, loading, begins.node.name);
      this.#loads = new Map([...this.#loads, ...loads]);
      if (end !== undefined) return this.#endOf(end, afterFailedLoad(this.#loads));
      const now = await judgedNow(true);
      if (isRefused(now)) return this.#refused(now);
      if (now.isRevised) return now;
      steps = service.steps(now.change, stepContext(target, seen));
      const disordered = badOrder(steps, false);
      if (disordered !== undefined) return this.#refused([disordered]);
    }
    // What must be known to work comes before the first fence. It may take as long as the replay of a log, and a majority may
    // have come back meanwhile, served and gone again: so all is judged once more.
    const fence = Math.max(0, steps.findIndex((s) => s.effect.does === "fences"));
    let end = await runSteps(execution, steps.slice(0, fence));
    if (end.kind === "done") {
      const now = fence === 0 ? undefined : await judgedNow();
      if (now !== undefined && isRefused(now)) return this.#refused(now);
      end = await runSteps(execution, steps.slice(fence));
    }
    await this.#remember(view.newest);
    if (end.kind === "done") reportDone();
    return this.#endOf(end);
  }

  /** `advice` follows the text of a failure. */
  #endOf(end: ChangeEnd, advice = ""): End | undefined {
    switch (end.kind) {
      case "done":
        return undefined;
      case "refused":
        this.emit({ event: "refused", refusals: [end.refusal] });
        return {
          outcome: "unfinished",
          changed: 0,
          why: `${end.refusal.evidence}; run the same command again to continue`,
        };
      case "yielded":
        return { outcome: "unfinished", changed: 0, why: busy(end.holder) };
      case "interrupted":
        return {
          outcome: "unfinished",
          changed: 0,
          why: `${end.why}; run the same command again to continue`,
        };
      case "failed":
        return { outcome: "failed", changed: 0, why: failureText(end.failure) + advice };
    }
  }

  /** It only forbids what latches forbid, too: where it cannot be written any more, what was begun is told all the same. */
  async #remember(seen: Observation): Promise<void> {
    const { store, clock } = this.service.outside;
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

/** The steps run in several parts, but are reported as one list. */
function numbered(event: Happening, steps: readonly Step[]): Happening {
  if (!isOfStep(event)) return event;
  const { step } = event, index = steps.findIndex(({ id }) => id === step.id) + 1;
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

/** The service's own results lead to another disk, or to a greater loss than the operator has confirmed. */
function contradicts(now: Proposal, shown: Proposal): boolean {
  const confirmed = risksOf(shown);
  return now.begins.node.name !== shown.begins.node.name || lastIndexOf(now) < lastIndexOf(shown) ||
    risksOf(now).some((risk) => !confirmed.includes(risk));
}

const lastIndexOf = ({ begins }: Proposal): bigint =>
  begins.kind === "disk" && begins.survivors.find(({ node }) => node.name === begins.node.name)?.log.index ||
  0n;

const risksOf = ({ begins, change, consequences: { drops = [] } }: Proposal): readonly string[] => [
  ...begins.kind === "disk" ? nodesAhead(begins).map((node) => `ahead ${node}`) : [],
  ...change.case === "recover" && change.behind ? ["behind"] : [],
  ...drops.filter(({ present }) => present !== "no").map(({ what }) => `drops ${what}`),
];

const CHANGED: Refusal = {
  rule: "S19",
  evidence: "the state of the hosts has changed since the confirmation prompt was shown",
  unblock: "run the command again, and check what it would do now",
  reason: { kind: "changedMeanwhile" },
  remedies: [{ do: "again", args: [] }],
};

/** What a person said yes to. A member without a quorum adds nothing to its log. */
const nameOf = ({ begins: b, logs }: Proposal): string =>
  [b.kind, b.node.name, b.memberId, ...b.others.map((n) => n.name), ...b.former, ...logs].join(" ");

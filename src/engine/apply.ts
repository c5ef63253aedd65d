/**
 * The loop: observe, name the difference, carry out the one next change, look again. From one turn to the next it keeps
 * only the count of removals (S9), and what can only delay or forbid a change.
 *
 * @module
 */
import { classify } from "../classify/classify.ts";
import { caseTraits, type Change, disturbs, subjectOf, tryKey, type Verdict } from "../model/change.ts";
import type { Happening } from "../model/event.ts";
import type { HostNode, NodeFacts } from "../model/node.ts";
import { type Observation, type Target, voters } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { isExclusive, type Request, toRebuild } from "../model/request.ts";
import { expiryTimes } from "../rules/reports/certificate_expiry.ts";
import type { Input } from "../classify/input.ts";
import { badOrder } from "../rules/order.ts";
import { noRoomFor } from "../rules/node_fit.ts";
import { serviceOfAnother } from "../rules/s01_bootstrap.ts";
import { inRunOrder, snapshotStepsIn } from "../rules/s18_snapshot.ts";
import { joinsTooEarly } from "../rules/s27_diverged.ts";
import { joinersOf, mayOpenPorts } from "../rules/s28_network.ts";
import { manageable, standing } from "../rules/reports/refused_writes_and_alarms.ts";
import { titleOf } from "../playbook/dsl/step.ts";
import { answerOn } from "./facts/command_probe.ts";
import { failureText, runSteps } from "./steps/runner.ts";
import { type Applied, begin, type End, type Held } from "./run_lock.ts";
import { inputOf } from "./read_only_check.ts";
import { Findings } from "./facts/findings.ts";
import { checkNetwork, isInDoubt } from "./facts/data_and_network_checks.ts";
import type { Lease } from "./lease.ts";
import { type Locks, nodeLocks } from "./node_locks.ts";
import { Unable } from "./steps/failed_preflight.ts";
import {
  afterComparison,
  atRest,
  bootBefore,
  completedKey,
  failedOnce,
  joinTimeLeft,
  remember,
  withoutFailures,
} from "./stored_memory.ts";
import { backupsForbid } from "./facts/backups_check.ts";
import { unfound } from "./facts/dns_check.ts";
import type { ServiceRun } from "./outside.ts";
import { reusedSnapshot, takeSnapshotEarly } from "./snapshot_reuse.ts";
import type { Scene } from "./steps/step_context.ts";
import { stabilize } from "./stabilize.ts";
import { type View, viewOf } from "./facts/view.ts";
import { countStalls } from "../classify/stalled.ts";
import { afterTask } from "../classify/tasks.ts";
import { upcomingReplacement, type WithSpares, withSpares } from "../spares/desired.ts";
import { shareReturns } from "./shared_returns.ts";
import { afterEarlySnapshot } from "../spares/downtime.ts";
import { stepsFor } from "../plan/requests.ts";
import { publish, publishingFirst } from "./publish.ts";
import { type Ending, type Preparation, RunEnd } from "./run_end.ts";
import { cannotRecord, RunMemory } from "./run_memory.ts";
import { RemovalWindow } from "./removal_window.ts";

/** What is worth a second look gets at least this long before it is a refusal. */
const PATIENCE_MS = 15_000;
const POLL_MS = 300;
const WINDOW_POLL_MS = 2_000;
/** What was seen longer ago is looked at again once the locks are held. */
const OLD_MS = 5_000;
/** As often may the same change be completed in one run and yet be found again. */
const SAME_CHANGE_LIMIT = 3;

/**
 * Brings one service to what its config says, as far as is safe now. Trouble on nodes is an outcome, never an
 * exception. When `stop` aborts, the running step is finished and no other is begun.
 */
export function applyService(
  run: ServiceRun,
  emit: (h: Happening) => void,
  stop: AbortSignal,
): Promise<Applied> {
  return begin(run, emit, (held) => loopOver(run, held, emit, stop));
}

/** The loop of a run that has begun. */
export async function loopOver(
  run: ServiceRun,
  { lease, unwritten }: Held,
  emit: (h: Happening) => void,
  stop: AbortSignal,
  preparation?: Preparation,
): Promise<End> {
  const locks = nodeLocks(run);
  const deadlineAt = run.outside.clock.now() + run.target.policy.deadlineMs;
  try {
    const loop = new Loop(run, locks, lease, emit, stop, deadlineAt, unwritten, preparation);
    return { ...await loop.run(), changed: loop.changed };
  } finally {
    await locks.close();
  }
}

class Loop {
  changed = 0;
  /** The configured service, with the nodes that are desired now. */
  service: ServiceRun;
  readonly #end: RunEnd;
  #locked = false;
  readonly #stored: RunMemory;
  readonly #window: RemovalWindow;
  #awaitsWindow = false;
  #waitingSince: number | undefined;
  /** Nodes whose start brought no quorum back. */
  #startedInVain: readonly string[] | undefined;
  /** The next try of a change was waited for. */
  #paused = false;
  readonly #view: View;
  readonly #completed = new Map<string, number>();
  readonly #warnings = new Set<string>();
  readonly #unable = new Unable();
  readonly #findings: Findings;
  #hasSnapshotEarly = false;
  #request: Request | undefined;

  constructor(
    readonly configured: ServiceRun,
    readonly locks: Locks,
    readonly lease: Lease,
    readonly emit: (h: Happening) => void,
    readonly stop: AbortSignal,
    readonly deadlineAt: number,
    trouble: string | undefined,
    readonly preparation: Preparation | undefined,
  ) {
    const service = this.service = configured;
    this.#end = new RunEnd(service.outside.clock, lease, emit, stop, deadlineAt, preparation);
    this.#stored = new RunMemory(service.outside.store, trouble);
    this.#request = service.request;
    this.#window = new RemovalWindow(service.target.policy, service.outside.clock.wall());
    this.#view = viewOf(service, answerOn(service));
    const onCompared = (isDiverged: boolean) =>
      this.#stored.write(afterComparison(this.#stored.now, isDiverged));
    this.#findings = new Findings(this.#view, this.#unable, emit, onCompared);
  }

  async run(): Promise<Ending> {
    await this.#stored.read();
    if (this.#request?.do === "retry") await this.#stored.write(withoutFailures(this.#stored.now));
    for (;;) {
      const seen = await this.#observe();
      if (this.preparation?.isDue(seen)) {
        await this.#unlock();
        const end = await this.preparation.carryOut(seen);
        if (end !== undefined) return end;
        this.#waitingSince = undefined;
        continue;
      }
      const verdict = this.#classify(seen);
      switch (verdict.kind) {
        case "steady": {
          await this.#stored.write(atRest(this.#stored.now));
          const unpublished = await this.#publish(seen);
          if (unpublished.length > 0) return await this.#end.refused(unpublished);
          return {
            outcome: this.#end.hasActed || this.changed > 0 ? "converged" : "steady",
            ...(this.#stored.unwritten === undefined ? {} : { why: this.#stored.unwritten }),
          };
        }
        case "refused": {
          const early = await this.#snapshotEarly(seen);
          if (early === true) continue;
          if (early !== false) return early;
          if (await this.#pause(verdict.refusals) || await this.#awaitWindow(verdict.refusals)) continue;
          return await this.#end.refused([...verdict.refusals, ...await this.#publish(seen)]);
        }
        case "quorumLost":
          return await this.#end.quorumLost(verdict.refusal);
        case "wait":
          if (this.#end.isDue()) return this.#end.interrupted();
          this.#waitingSince ??= this.service.outside.clock.now();
          await this.service.outside.clock.sleep(POLL_MS, this.stop);
          this.#view.invalidate();
          continue;
        case "change": {
          if (this.#end.isDue()) return this.#end.interrupted();
          const end = await this.#change(verdict.change, seen);
          if (end !== undefined) return end;
        }
      }
    }
  }

  /** An operator's request does not fail for this; the next ordinary run reports it. */
  async #publish(seen: Observation): Promise<readonly Refusal[]> {
    if (this.service.outside.publish === undefined || isExclusive(this.#request)) return [];
    return [await publish(this.service, seen)].filter((refusal) => refusal !== undefined);
  }

  async #observe(): Promise<Observation> {
    const { outside } = this.service;
    const began = outside.clock.now();
    const hasty = await this.#view.observe(true);
    // A host that does not answer holds up no change that is due without it, and nothing is due where all is as it should be.
    // Any other word may come from its silence alone, and so may a trouble that is told of it.
    const { kind } = this.#classify(hasty);
    const isEnough = kind === "change" || (kind === "steady" && standing(hasty).length === 0);
    const checked = isEnough ? hasty : await this.#view.awaited(kind !== "wait") ?? hasty;
    const seen = isInDoubt(checked, this.#stored.now)
      ? await this.#findings.compare(this.service, checked)
      : checked;
    // What may not be this service at all must not be remembered as its cluster.
    const own = seen.conflicts.length === 0 && serviceOfAnother(this.service.target, seen).length === 0;
    const memory = own ? remember(this.#stored.now, seen, outside.clock.wall()) : this.#stored.now;
    await this.#stored.write(countStalls(memory, seen, outside.clock.wall()));
    if (this.configured.target.spares !== undefined) {
      const counted = this.#withSpares(seen).input.memory;
      const shared = await shareReturns(this.configured, seen, this.#stored.now, counted);
      for (const text of shared.warnings.filter((one) => !this.#warnings.has(one))) {
        this.#warnings.add(text);
        this.emit({ event: "warned", text });
      }
      await this.#stored.write(shared.memory);
    }
    this.#window.open(seen, this.#stored.now, outside.clock.wall());
    const ms = outside.clock.now() - began, maintenance = voters(seen).filter((m) => m.maintenance).length;
    const expiries = expiryTimes(seen);
    this.emit({
      event: "observed",
      case: this.#classify(seen).kind,
      state: seen.state,
      quorum: seen.quorum,
      ms,
      manageable: manageable(seen),
      troubles: standing(seen),
      ...(expiries && { expiries }),
      ...(maintenance > 0 && { maintenance }),
    });
    return seen;
  }

  #classify(seen: Observation): Verdict {
    const { input, explained } = this.#withSpares(seen);
    const names = ({ desired }: Target): string => desired.map((n) => n.name).join();
    if (names(input.target) !== names(this.service.target)) {
      this.service = { ...this.configured, target: input.target };
      // A majority of other nodes has to be locked now.
      this.#locked = false;
    }
    return explained(classify(input));
  }

  #withSpares(seen: Observation): WithSpares {
    return withSpares(this.#input(seen));
  }

  #input(seen: Observation): Input {
    const { clock } = this.service.outside;
    const { stabilizeMs, deadlineMs } = this.service.target.policy;
    // Waiting ends early enough to act on its result in the same run.
    const patience = Math.min(Math.max(2 * stabilizeMs, PATIENCE_MS), deadlineMs / 2);
    const patient = this.#waitingSince === undefined || clock.now() - this.#waitingSince < patience;
    const input = inputOf(this.configured, seen, this.#stored.now, patient, this.#window.removals);
    return {
      ...input,
      judge: this.#unable.judge(input.judge),
      startedInVain: this.#startedInVain,
      request: this.#request,
    };
  }

  /** "locked" if a change may begin; else the end of the run, or undefined if the nodes must be checked again. */
  async #lock(seen: Observation, only?: readonly string[]): Promise<Ending | "locked" | undefined> {
    const unwritten = await this.#stored.obstacle();
    if (unwritten !== undefined) return this.#end.refused([cannotRecord(unwritten)]);
    if (this.locks.narrowTo(only)) this.#locked = false;
    if (!this.#locked) {
      const busy = await this.locks.majority(this.service.target, seen);
      if (busy?.kind === "refused") return this.#end.refused([busy.refusal]);
      if (busy?.kind === "busy") return this.#end.yielded(busy.holder);
      this.#locked = true;
      // What was seen before the lock was held may have been another manager's work: then look again under it. Otherwise what
      // is due stays due, and each step looks at what it may touch; only a proof that nothing exists has to be of this moment.
      const quiet = this.locks.quietSince(seen);
      if (!quiet) this.#view.forget();
      if (!quiet || seen.state !== "held" || this.service.outside.clock.now() - seen.at > OLD_MS) {
        return undefined;
      }
    }
    return "locked";
  }

  async #unlock(): Promise<void> {
    await this.locks.close();
    this.#locked = false;
    this.#view.forget();
  }

  #scene(): Scene {
    const { service: run, locks, lease, emit, stop, deadlineAt } = this;
    return { run, view: this.#view, locks, lease, emit, stop, deadlineAt };
  }

  /** S18: takes the snapshot for a replacement that will soon be due. Returns whether to check again, or the end of the run. */
  async #snapshotEarly(seen: Observation): Promise<Ending | boolean> {
    const { service, target, outside } = this.service;
    if (this.#hasSnapshotEarly || this.#end.isDue()) return false;
    const change = upcomingReplacement(this.#input(seen));
    if (change === undefined) return false;
    const desired = target.desired.map((n) => n.name === change.member.node ? change.node : n);
    const steps = stepsFor(service, target, change, {
      seen,
      desired,
      backup: target.policy.backup !== false,
      joinTimeoutMs: 0,
    });
    const snapshot = snapshotStepsIn(steps);
    if (snapshot.length === 0 || await reusedSnapshot(this.service, change, steps, this.#stored.now)) {
      return false;
    }
    const locked = await this.#lock(seen);
    if (locked !== "locked") return locked ?? true;
    this.#hasSnapshotEarly = true;
    if ((await this.#findings.compare(this.service, seen)).divergence !== undefined) return true;
    const end = await takeSnapshotEarly(this.#scene(), snapshot, change.member.node ?? change.member.id);
    await this.#stored.write(afterEarlySnapshot(this.#stored.now, outside.clock.wall(), target.policy));
    this.#view.invalidate();
    // After any other end, the replacement takes its own snapshot.
    return end.kind === "failed" ? { outcome: "failed", why: failureText(end.failure) } : true;
  }

  /** One change, or the reason why the run ends here. */
  async #change(change: Change, seen: Observation): Promise<Ending | undefined> {
    // An impostor has no vote, and must also be fenced while the majority is down.
    const isAlone = change.case === "retire" && change.impostor && seen.state !== "held";
    const locked = await this.#lock(seen, isAlone ? [change.node.name] : undefined);
    if (locked !== "locked") return locked;
    const { service, target, outside } = this.service;
    const grace = "node" in change && change.node !== undefined
      ? joinTimeLeft(
        this.#stored.now,
        seen,
        change.node.name,
        target.policy.joinTimeoutMs,
        outside.clock.wall(),
      )
      : target.policy.joinTimeoutMs;
    const backup = target.policy.backup !== false;
    const listed = stepsFor(service, target, change, {
      seen,
      desired: target.desired,
      backup,
      joinTimeoutMs: grace,
    });
    const steps = inRunOrder(listed, change, seen);
    const bad = badOrder(listed, backup && seen.state === "held") ??
      joinsTooEarly(seen, steps.map((s) => s.effect));
    if (bad !== undefined) return this.#end.refused([bad]);
    const backedUp = await backupsForbid(this.service, change, seen);
    if (backedUp !== undefined) return this.#end.refused([backedUp]);
    const lost = await unfound(this.service, change, seen);
    if (lost !== undefined) return this.#unable.note(change, lost) ? undefined : this.#end.refused([lost]);
    const joiners = joinersOf(change);
    const isLate = joiners.length > 0 && mayOpenPorts(steps);
    if (await this.#findings.inspect(this.service, change, seen, isLate ? [] : joiners)) return undefined;
    let late: Promise<Refusal | undefined> | undefined;

    const subject = subjectOf(change);
    const began = outside.clock.now();
    const names = steps.map((s) => ({ id: s.id, title: titleOf(s) }));
    const cures = change.case === "task" && change.cures;
    this.emit({
      event: "changeStarted",
      case: change.case,
      subject,
      steps: names,
      ...cures && { cures },
    });
    this.#view.concern(steps.flatMap(({ effect }) => "node" in effect ? [effect.node] : []));
    const end = await runSteps({
      ...this.#scene(),
      skipped: await reusedSnapshot(this.service, change, steps, this.#stored.now),
      dead: "member" in change && change.member?.health === "unhealthy" ? change.member.id : undefined,
      reboot: {
        before: bootBefore(this.#stored.now, change, outside.clock.wall()),
        note: (boot) =>
          this.#stored.write({
            ...this.#stored.now,
            reboot: { change: tryKey(change), boot, atMs: outside.clock.wall() },
          }),
      },
      beforeStep: publishingFirst(this.service, this.#view, change),
      lateNetworkCheck: isLate
        ? () => late ??= checkNetwork(this.service, seen, joiners, true).then(({ refusal }) => refusal)
        : undefined,
    }, steps);
    this.#end.hasActed ||= end.acted;
    await this.#stored.write(this.#window.count(change, seen, end, this.#stored.now));
    if (end.kind === "outdated") return undefined;
    if (end.kind === "refused") {
      return this.#unable.note(change, end.refusal) ? undefined : this.#end.refused([end.refusal]);
    }
    if (end.kind === "yielded") return this.#end.yielded(end.holder);
    if (end.kind === "interrupted") return { outcome: "unfinished", why: end.why };
    if (end.kind === "failed") {
      const after = "node" in change ? await this.#factsNow(change.node) : undefined;
      // The next run refuses the change for this obstacle, and makes it as soon as the obstacle is gone.
      if (noRoomFor(change, after) === undefined) {
        await this.#stored.write(failedOnce(this.#stored.now, change, outside.clock.wall()));
      }
      // A start that has failed may prove that the data is damaged. Then this run rebuilds the member.
      if (change.case === "repairCrashed" && after?.data.state === "damaged") return undefined;
      const inVain = change.case === "restart" && end.failure.cause === "notTrueInTime";
      const failed: Ending = { outcome: "failed", why: failureText(end.failure) };
      return inVain ? await this.#lostAfter(change.nodes, failed) : failed;
    }
    this.changed++;
    await this.#stored.write(afterTask(this.#stored.now, change, outside.clock.wall()));
    // A task may change what the next task measures, whatever its effects are.
    if (change.case === "task") this.#view.invalidate();
    if (steps.some(({ effect }) => effect.does === "reboots")) {
      // The reboot has ended the lock on that node. The next change takes all locks again, like a new run.
      const { reboot: _, ...memory } = this.#stored.now;
      await this.#stored.write(memory);
      await this.#unlock();
    }
    const rebuilt = toRebuild(this.#request);
    // Once its data is gone, the member is repaired like any other.
    if (
      caseTraits(change.case).renewsData && "node" in change && rebuilt !== undefined &&
      change.node?.name === rebuilt
    ) {
      this.#request = undefined;
    }
    this.#findings.clear();
    this.emit({ event: "changeDone", case: change.case, subject, ms: outside.clock.now() - began });
    const key = completedKey(change);
    const times = (this.#completed.get(key) ?? 0) + 1;
    this.#completed.set(key, times);
    if (times >= SAME_CHANGE_LIMIT) {
      await this.#stored.write(failedOnce(this.#stored.now, change, outside.clock.wall()));
      return {
        outcome: "failed",
        why: `${change.case} of ${subject} was completed ${times} times, but is needed again`,
      };
    }
    // Only a completed change restarts a wait that has timed out; taking the locks does not.
    this.#waitingSince = undefined;
    if (disturbs(change)) await stabilize(this.service, this.#view, this.emit, this.stop, this.deadlineAt);
    return undefined;
  }

  async #factsNow(node: HostNode | undefined): Promise<NodeFacts | undefined> {
    if (node === undefined) return undefined;
    this.#view.invalidate();
    return (await this.#view.see("all")).nodes[node.name];
  }

  /**
   * These members were started, and the quorum did not come back in time. Then it is lost, unless one more look shows that the
   * cluster serves by now, or that other members can be started. This run starts those: the next one would begin with the same
   * members again, and never report the loss.
   */
  async #lostAfter(started: readonly HostNode[], failed: Ending): Promise<Ending | undefined> {
    const tried = this.#startedInVain = [...this.#startedInVain ?? [], ...started.map((n) => n.name)];
    this.#waitingSince = -Infinity;
    this.#view.invalidate();
    const verdict = this.#classify(await this.#observe());
    if (verdict.kind === "quorumLost") return await this.#end.quorumLost(verdict.refusal);
    const next = verdict.kind === "change" && verdict.change.case === "restart" ? verdict.change.nodes : [];
    return next.some((n) => !tried.includes(n.name)) ? undefined : failed;
  }

  /** S9: waits a moment if only the window of an earlier run is in the way. Repairs go on meanwhile. */
  async #awaitWindow(refusals: readonly Refusal[]): Promise<boolean> {
    if (this.#window.hasRemoved || this.#end.isDue() || refusals.every((r) => r.rule !== "S9")) return false;
    if (!this.#awaitsWindow) {
      this.emit({ event: "warned", text: "the next removal waits for the end of policy.removalWindow (S9)" });
    }
    this.#awaitsWindow = true;
    await this.service.outside.clock.sleep(WINDOW_POLL_MS, this.stop);
    this.#view.invalidate();
    return true;
  }

  /** Waits for the next try of a change where that is due within seconds: the next run would come later. */
  async #pause(refusals: readonly Refusal[]): Promise<boolean> {
    const { clock } = this.service.outside;
    const waits = refusals.flatMap(({ reason }) => reason?.kind === "triedJustNow" ? reason.waitMs : []);
    const ms = Math.min(...waits);
    if (this.#paused || ms > PATIENCE_MS || clock.now() + ms > this.deadlineAt || this.#end.isDue()) {
      return false;
    }
    this.#paused = true;
    await clock.sleep(ms, this.stop);
    this.#view.invalidate();
    return true;
  }
}

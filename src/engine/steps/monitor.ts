/**
 * Keeps checking the whole service while a run waits, and reports what it finds. A wait that polls ends as soon as the
 * service is worse than before. A command cannot be ended safely, and its result must still be verified. So a lost
 * quorum is repaired during the command and its verification.
 *  That repair only starts stopped members on their own data, and only on nodes that the change does not act on. A unit
 * with `Restart=always` may do the same at any time, so every rule already allows for it.
 *
 * @module
 */
import { outageOf } from "../../classify/no_quorum/outage.ts";
import { silentMember } from "../../classify/repairs/crashed_or_wiped.ts";
import { advised } from "../../classify/advice/refusal_advice.ts";
import type { Verdict } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import {
  type Member,
  memberById,
  type Memory,
  type Observation,
  showsNoQuorum,
  voters,
} from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { Baseline } from "../../observe/baseline.ts";
import { PLANNED_ELECTION_MS } from "../../observe/election_limits.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { isJoint, quiet } from "../../playbook/dsl/effect_traits.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { observedEvent } from "../view/observed_event.ts";
import { viewOf, WHOLE_CHECK_MS } from "../view/view.ts";
import { canVote } from "../waits/election.ts";
import type { Execution, Monitoring } from "./step_context.ts";
import { situationOf } from "../decision/situation.ts";
import { imagine } from "../../classify/imagine.ts";
import { decide } from "../../classify/decide.ts";
import type { Input } from "../../classify/input.ts";

/** An unchanged state is reported this often, because some alerts depend on how long a problem has lasted. */
const REPEAT_MS = 30_000;

type Monitored = Pick<Execution, "run" | "view" | "emit">;

/** Starts these members. It must not throw for a problem on a node. */
type StartMembers = (nodes: readonly HostNode[], seen: Observation) => Promise<void>;

export class Monitor implements Monitoring, AsyncDisposable {
  worse: string | undefined;
  #baseline: Baseline;
  /** The nodes whose members the steps have stopped, started or removed since the baseline. */
  readonly #touched = new Set<string>();
  /** The node of each command that is running. */
  readonly #busy: string[] = [];
  readonly #started = new Set<string>();
  readonly #starts: Promise<void>[] = [];
  readonly #ended = new AbortController();
  readonly #listener: Disposable;
  /** Increases with each event that makes a running check obsolete. */
  #generation = 0;
  #checkedAt: number;
  #reported: { readonly at: number; readonly key: string };
  /** Since when stopped members have been needed for the quorum. */
  #neededSince: number | undefined;
  #lostSince: number | undefined;
  /** When the last command that may cause an election has ended. */
  #disturbedAt = -Infinity;
  /** An exception of the background work. It is thrown when the monitor is disposed. */
  #defect: { readonly error: unknown } | undefined;

  /** `memory` is used only to forbid starts, never to permit them (S4). */
  constructor(
    readonly execution: Monitored,
    readonly memory: Memory,
    readonly steps: readonly Step[] = [],
    readonly start?: StartMembers,
  ) {
    const { newest } = execution.view;
    this.#baseline = new Baseline(newest);
    this.#checkedAt = this.#now;
    this.#lostSince = newest.state === "held" ? undefined : this.#now;
    this.#reported = { at: this.#now, key: stateKey(newest) };
    this.#listener = execution.view.onWholeCheck((seen, ms) => this.#judge(seen, ms));
    this.#checkBesideCommands().catch((error) => this.#defect ??= { error });
  }

  get #now(): number {
    return this.execution.run.outside.clock.now();
  }

  runs(effect: Effect, on: readonly string[]): Disposable {
    if (!quiet(effect)) {
      for (const node of nodesOf(effect, this.#baseline.seen)) this.#touched.add(node);
    }
    this.#busy.push(...on);
    return {
      [Symbol.dispose]: () => {
        for (const node of on) this.#busy.splice(this.#busy.indexOf(node), 1);
        if (!quiet(effect)) this.#disturbedAt = this.#now;
        this.#generation++;
      },
    };
  }

  settled(seen: Observation): void {
    this.#baseline = new Baseline(seen);
    this.#touched.clear();
    this.worse = undefined;
    this.#generation++;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    this.#listener[Symbol.dispose]();
    await Promise.all(this.#starts);
    if (this.#defect !== undefined) throw this.#defect.error;
  }

  /**
   * Checks the service in the background while commands run. It uses a separate view, so that it never invalidates the
   * facts that a step relies on.
   */
  async #checkBesideCommands(): Promise<void> {
    const { run } = this.execution;
    const { timer } = run.outside;
    const { signal } = this.#ended;
    if (timer === undefined) return;
    const view = viewOf(run);
    while (true) {
      // A step that polls checks the service more often than this, and then the background check is skipped.
      await timer(this.#checkedAt + WHOLE_CHECK_MS + 500 - this.#now, signal);
      if (signal.aborted) return;
      if (this.#now - this.#checkedAt <= WHOLE_CHECK_MS) continue;
      const generation = this.#generation;
      const startedAt = this.#now;
      view.concern(this.#baseline.seen.members.flatMap((member) => member.node ?? []));
      view.invalidate();
      const seen = await view.see("all");
      if (signal.aborted) return;
      this.#checkedAt = this.#now;
      if (generation === this.#generation) this.#judge(seen, this.#now - startedAt);
    }
  }

  /** Compares a check with the state before the change, reports it, and starts the members that the quorum needs. */
  #judge(seen: Observation, ms: number): void {
    const { run } = this.execution;
    const now = this.#now;
    this.#checkedAt = now;
    // The change itself explains why these members are down.
    const excused = new Set([...this.#touched, ...this.#busy]);
    const verdict = showsNoQuorum(seen)
      ? decide({ ...this.#situation(seen), request: undefined }).verdict
      : undefined;
    const stopped = this.#membersToStart(seen, verdict).filter(({ name }) =>
      !excused.has(name) && !this.#isSpareInElection(name, seen)
    );
    const decline = this.#baseline.worse(seen, now, excused, ms);
    let fault = decline?.what;
    if (stopped.length > 0) fault ??= `${stopped.map((node) => node.name).join(", ")} must be started`;

    const hasQuorum = seen.state === "held";
    const quorumHasReturned = hasQuorum && this.#lostSince !== undefined;
    this.#lostSince = hasQuorum ? undefined : this.#lostSince ?? now;
    // An election that the change has caused is no outage.
    const mayBePlannedElection = fault === undefined && now - (this.#lostSince ?? now) < PLANNED_ELECTION_MS;
    const outage = verdict === undefined || mayBePlannedElection ? undefined : outageOf(seen, verdict);

    // If the quorum is lost although all other members run, the change is the likely cause. Only undoing it helps, and
    // an undo follows only a failure. So let the wait continue until it fails.
    const needsUndo = decline?.mayBeOwnFault && !hasQuorum && stopped.length === 0 &&
      this.steps.some(({ undo }) => undo);
    const consequence = outage === undefined ? "" : ", and the quorum is lost";
    const worse = fault === undefined || needsUndo ? undefined : fault + consequence;
    const isUrgent = quorumHasReturned || worse !== this.worse;
    this.worse = worse;

    run.outside.onChecked?.(seen, outage);
    this.#report(seen, ms, outage, isUrgent);
    this.#startBeside(stopped.filter(({ name }) => !this.#started.has(name)), seen);
  }

  /** The stopped members whose start would bring the quorum back. */
  #membersToStart(seen: Observation, verdict: Verdict | undefined): readonly HostNode[] {
    if (verdict?.kind !== "change" || verdict.change.case !== "restart") return [];
    return verdict.change.nodes.filter(({ name }) =>
      seen.nodes[name]?.process === "no" && !this.#isKnownStop(name)
    );
  }

  /**
   * Whether the run already knew that this member was stopped when it chose its change. The run then starts that member
   * itself, or has tried to.
   */
  #isKnownStop(node: string): boolean {
    const { state, nodes } = this.#baseline.seen;
    return nodes[node]?.process === "no" && (state !== "held" || this.#isPlanned(node));
  }

  /**
   * Whether the quorum did without this member before the change, and may only be missing because of an election that the
   * change has caused. Enough of the other voters must still run.
   */
  #isSpareInElection(node: string, { nodes }: Observation): boolean {
    const before = this.#baseline.seen;
    const running = voters(before).filter(({ health, node = "" }) =>
      health === "healthy" && !this.#touched.has(node) && canVote(nodes[node])
    );
    return before.nodes[node]?.process === "no" && before.state === "held" &&
      running.length >= before.quorum.needed && this.#now - this.#disturbedAt < PLANNED_ELECTION_MS;
  }

  /**
   * Starts these members in the background if the quorum has needed them for a while. That happens only during a
   * command or its verification, because any other wait ends at once, and the loop then starts them.
   */
  #startBeside(nodes: readonly HostNode[], seen: Observation): void {
    if (nodes.length === 0) {
      this.#neededSince = undefined;
      return;
    }
    this.#neededSince ??= this.#now;
    if (this.#now - this.#neededSince < WHOLE_CHECK_MS || this.start === undefined) return;
    for (const { name } of nodes) this.#started.add(name);
    this.#starts.push(this.start(nodes, seen).catch((error) => void (this.#defect ??= { error })));
  }

  #report(seen: Observation, ms: number, outage: Refusal | undefined, isUrgent: boolean): void {
    const key = stateKey(seen, outage);
    const sinceMs = this.#now - this.#reported.at;
    if (!isUrgent && sinceMs < (key === this.#reported.key ? REPEAT_MS : WHOLE_CHECK_MS)) return;
    this.#reported = { at: this.#now, key };
    const event = observedEvent(seen, "change", ms, outage, this.execution.run.target.desired);
    // Warn about these voters now. A run reports its refusals only when no change is left, and that may take many runs.
    const silent = voters(seen).filter(({ node = "", health, maintenance }) =>
      health === "unhealthy" && !maintenance && seen.nodes[node]?.reached === false &&
      !this.#isPlanned(node) &&
      this.execution.run.target.desired.some((other) => other.name === node)
    );
    const reportOf = (member: Member): Refusal => advised(this.#situation(seen), silentMember(member, seen));
    const troubles = [...event.troubles ?? [], ...silent.map(reportOf)];
    this.execution.emit({ ...event, troubles });
  }

  /** A step cannot wait for `gather`. The view keeps the findings from before the change, and no more are assumed. */
  #situation(seen: Observation): Input {
    return imagine({ ...situationOf(this.execution.run, seen, this.memory), mayWait: true });
  }

  /** Whether a step of the change acts on the member of this node. */
  #isPlanned(node: string): boolean {
    return this.steps.some(({ effect }) =>
      !quiet(effect) && nodesOf(effect, this.#baseline.seen).includes(node)
    );
  }
}

const stateKey = ({ state, quorum }: Observation, outage?: Refusal): string =>
  JSON.stringify([state, quorum, outage !== undefined]);

/** The nodes whose members may stop because of this effect. */
function nodesOf(effect: Effect, seen: Observation): readonly string[] {
  if (isJoint(effect)) return Object.keys(seen.nodes);
  if ("node" in effect) return [effect.node];
  return effect.does === "removes" ? [memberById(seen, effect.member)?.node ?? []].flat() : [];
}

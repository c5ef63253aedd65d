/**
 * The state that one run keeps between its changes: its view of the nodes, its locks, and what it has learned for its
 * decisions.
 *
 * @module
 */
import { SAME_CHANGE_LIMIT } from "../model/runs/change_key.ts";
import type { HostNode } from "../model/facts/node.ts";
import { type Happening, outageAfter, type SideEffect } from "../model/runs/event.ts";
import type { Observation } from "../model/facts/observation.ts";
import { isExclusive, type Request } from "../model/runs/request.ts";
import type { Step } from "../playbook/dsl/step.ts";
import { notAccepted } from "../classify/assessment/accepted_cluster.ts";
import { type View, viewOf } from "./view/view.ts";
import { GracePeriod } from "./waits/grace_period.ts";
import { type Locks, nodeLocks } from "./locks/node_locks.ts";
import type { ServiceRun } from "./outside.ts";
import type { RemovalWindow } from "./memory/removal_window.ts";
import { type Next, type Preparation, RunEnd } from "./run_end.ts";
import type { Held } from "./locks/run_lock.ts";
import { cannotRecord, RunMemory } from "./memory/run_memory.ts";
import type { Execution } from "./steps/step_context.ts";
import { Decider } from "./decision/decider.ts";
import type { Inspector } from "./decision/inspector.ts";

/** If the observation is older than this once the locks are held, the nodes are checked again. */
const MAX_AGE_MS = 5_000;

export class RunState {
  /** The operator's request. A request to rebuild is cleared once the member's data is set aside. */
  request: Request | undefined;
  /** The number of completed changes. */
  changed = 0;
  /** What the run has done outside the cluster. */
  readonly sideEffects = new Set<SideEffect>();
  /** S18: the steps of a snapshot that the joins after a recovery have not taken yet. */
  owedSnapshot: readonly Step[] = [];
  /** The nodes whose members this run has started, after which the quorum did not return. */
  startedWithoutQuorum: readonly string[] | undefined;
  /** The nodes whose start a new fault has interrupted, once for each such start. */
  readonly #interruptedStarts: string[] = [];
  readonly grace: GracePeriod;
  readonly emit: (event: Happening) => void;
  readonly locks: Locks;
  readonly end: RunEnd;
  readonly stored: RunMemory;
  readonly view: View;
  readonly decider: Decider;
  /** The members' nodes and the desired nodes when the locks were taken. Undefined if they have to be taken. */
  #lockedAmong: ReadonlySet<string> | undefined;
  /** The names of the desired nodes at that time. */
  #lockedFor = "";

  constructor(
    readonly configured: ServiceRun,
    { lease, unwritten }: Held,
    emit: (event: Happening) => void,
    stop: AbortSignal,
    readonly preparation?: Preparation,
  ) {
    const { target: { policy }, outside: { clock, store } } = configured;
    this.request = configured.request;
    this.emit = (event) => {
      // An exclusive request, such as `restart`, does not track the outage. Without a quorum it ends with the exit code
      // of a refusal.
      if (event.event === "observed" && !isExclusive(this.request)) {
        this.end.outage = outageAfter(this.end.outage, event);
      }
      emit(event);
    };
    this.locks = nodeLocks(configured, undefined, stop);
    this.end = new RunEnd(clock, lease, emit, stop, clock.now() + policy.deadlineMs, preparation);
    this.stored = new RunMemory(store, unwritten);
    this.grace = new GracePeriod(clock, policy);
    this.view = viewOf(configured);
    this.decider = new Decider(this.view, this.stored, this);
  }

  /** The configured service, with the nodes that are desired now. */
  get run(): ServiceRun {
    return this.decider.run;
  }

  get inspector(): Inspector {
    return this.decider.inspector;
  }

  get window(): RemovalWindow {
    return this.decider.window;
  }

  get execution(): Execution {
    const { run, view, locks, emit, end: { lease, stop, deadlineAt } } = this;
    return { run, view, locks, lease, emit, stop, deadlineAt, monitored: this.stored.now };
  }

  /** Notes that starting these nodes has not restored the quorum. Returns all such nodes of this run. */
  noteStartWithoutQuorum(nodes: readonly HostNode[]): readonly string[] {
    return this.startedWithoutQuorum = [...this.startedWithoutQuorum ?? [], ...nodes.map(({ name }) => name)];
  }

  /**
   * Notes that a new fault has ended the wait for a quorum after this start. A member that keeps exiting ends every such
   * wait, so a node's start counts as failed after a few of them.
   */
  noteInterruptedStart(nodes: readonly HostNode[]): void {
    this.#interruptedStarts.push(...nodes.map(({ name }) => name));
    const inVain = nodes.filter(({ name }) =>
      this.#interruptedStarts.filter((one) => one === name).length >= SAME_CHANGE_LIMIT
    );
    if (inVain.length > 0) this.noteStartWithoutQuorum(inVain);
  }

  /** Whether clients may be sent to the cluster in `seen`, by `publish:` or by a hook. */
  accepts(seen: Observation): boolean {
    // The clients may belong to the other cluster with this id.
    if (this.inspector.adoption !== undefined) return false;
    return notAccepted({ target: this.run.target, seen, memory: this.stored.now }) === undefined;
  }

  /** Locks a majority of the nodes, or `only` these. A change may begin only if the result is "locked". */
  async lock(seen: Observation, only?: readonly string[]): Promise<"locked" | Next> {
    const unwritten = await this.stored.obstacle();
    if (unwritten !== undefined) return this.end.refused([cannotRecord(unwritten)]);
    // If other nodes are desired by now, a majority of those has to be locked.
    const desired = this.run.target.desired.map(({ name }) => name);
    if (this.locks.narrowTo(only) || desired.join() !== this.#lockedFor) this.#lockedAmong = undefined;
    // Locks that were taken without a quorum may lack members, because the member list was not known.
    const memberNodes = seen.members.flatMap(({ node }) => node ?? []);
    if (this.#lockedAmong?.isSupersetOf(new Set(memberNodes))) return "locked";
    const obstacle = await this.locks.majority(this.run.target, seen);
    if (obstacle?.kind === "refused") return this.end.refused([obstacle.refusal]);
    if (obstacle?.kind === "busy") return this.end.yielded(obstacle.holder);
    this.#lockedAmong = new Set([...memberNodes, ...desired]);
    this.#lockedFor = desired.join();
    // If another manager held a lock since the observation, the nodes must be checked again, because it may have left
    // unfinished work. Otherwise a recent observation is still valid, and each step checks its own nodes. Without a
    // quorum, the check is always repeated under the locks, because it may have to prove that no cluster exists.
    const isQuiet = this.locks.quietSince(seen);
    if (!isQuiet) this.view.forget();
    const isCurrent = isQuiet && seen.state === "held" &&
      this.run.outside.clock.now() - seen.at <= MAX_AGE_MS;
    return isCurrent ? "locked" : "checkAgain";
  }

  /** Releases the locks. The next change takes all of them again, like a new run. */
  async unlock(): Promise<void> {
    await this.locks.close();
    this.#lockedAmong = undefined;
    this.view.forget();
  }
}

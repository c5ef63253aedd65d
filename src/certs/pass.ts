/**
 * Orders the changes of certificates: the marks of a rotation, the files of one node at a time, and the restarts of expired
 * members. They need neither a quorum nor the service's API, so they also work when everything has expired. A majority of the
 * members may be unknown then, so the pass locks every node that it can reach (S20).
 *
 * @module
 */
import { type Locks, nodeLocks } from "../engine/node_locks.ts";
import type { Ending } from "../engine/run_end.ts";
import type { Held } from "../engine/run_lock.ts";
import { cannotRecord } from "../engine/run_memory.ts";
import { stabilize } from "../engine/stabilize.ts";
import { failureText, runSteps } from "../engine/steps/runner.ts";
import { brokenOff, type Scene } from "../engine/steps/step_context.ts";
import type { Happening } from "../model/event.ts";
import type { HostNode } from "../model/node.ts";
import { memberText, type Observation } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { CERTIFICATES } from "../playbook/certificates.ts";
import { isJoint, quiet } from "../playbook/dsl/effect_traits.ts";
import { settled } from "../playbook/dsl/probe.ts";
import { type Step, titleOf } from "../playbook/dsl/step.ts";
import { paused } from "../rules/s23_paused.ts";
import { unclearCluster } from "../rules/unclear_cluster.ts";
import { isUrgent, type Situation, workOf } from "./due_files.ts";
import { CertificateError } from "./error.ts";
import { expiredRestarts, restartStep } from "./expired_restart.ts";
import { installation } from "./installation.ts";
import { inventoriesIn, type Inventory, runsExpired } from "./inventory.ts";
import { withRequestedPhase } from "./rotation.ts";
import {
  type CertificateRun,
  type Managed,
  requestedPhase,
  situationOf,
  viewWithFiles,
} from "./situation.ts";

/** How long a restarted member is waited for, before the next one is judged. */
const REJOIN_MS = 60_000;

export class CertificatePass {
  changed = 0;
  refusals: readonly Refusal[] = [];
  /** Of the first change that has failed. */
  failure: string | undefined;
  /** Members have to be restarted one at a time. */
  restartsDue = false;
  /** The run must end with this. */
  #end: Ending | undefined;
  readonly #scene: Scene;
  readonly #locks: Locks;

  constructor(
    readonly run: CertificateRun,
    readonly certificates: Managed,
    readonly held: Held,
    emit: (h: Happening) => void,
    stop: AbortSignal,
  ) {
    const locks = this.#locks = nodeLocks(run), view = viewWithFiles(run, certificates);
    const deadlineAt = run.outside.clock.now() + run.target.policy.deadlineMs;
    this.#scene = { run, view, locks, lease: held.lease, emit, stop, deadlineAt };
  }

  /** Makes the changes on these nodes. Returns the end of the run if it cannot go on. */
  async on(nodes: readonly string[]): Promise<Ending | undefined> {
    const trouble = this.held.unwritten ?? await this.run.outside.store.trouble();
    const forbidden = trouble === undefined ? paused(this.run.target) : cannotRecord(trouble);
    this.refusals = forbidden === undefined ? [] : [forbidden];
    try {
      if (forbidden === undefined && await this.#lock(nodes)) await this.#changes();
    } catch (error) {
      if (!(error instanceof CertificateError)) throw error;
      this.#refuse(error.refusal);
    } finally {
      await this.#locks.close();
    }
    return this.#end;
  }

  #refuse(...refusals: readonly Refusal[]): void {
    this.refusals = [...this.refusals, ...refusals];
  }

  #yield(holder: string): void {
    this.#scene.emit({ event: "yielded", holder });
    this.#end = { outcome: this.changed > 0 ? "unfinished" : "yielded" };
  }

  /** A node that cannot be locked holds up no other. */
  async #lock(nodes: readonly string[]): Promise<boolean> {
    for (const node of nodes.toSorted()) {
      const reply = await this.#locks.on(node);
      if (reply.kind === "refused") this.#refuse(reply.refusal);
      if (reply.kind !== "busy") continue;
      this.#yield(reply.holder);
      return false;
    }
    return true;
  }

  /** Checks all nodes, and returns the files of those that are locked. Undefined if the cluster may not be this service. */
  async #check(): Promise<{ seen: Observation; inventories: readonly Inventory[] } | undefined> {
    const { run } = this, { view } = this.#scene;
    view.forget();
    const alive = await this.#locks.alive(), seen = await view.observe();
    const unclear = unclearCluster(run.target, seen, await run.outside.store.readMemory());
    this.#refuse(...unclear);
    const inventories = inventoriesIn(run, seen).filter(({ node }) => alive.has(node.name));
    return unclear.length > 0 ? undefined : { seen, inventories };
  }

  async #changes(): Promise<void> {
    const { run, certificates } = this, checked = await this.#check();
    if (checked === undefined) return;
    const { seen, inventories } = checked;
    const { s, marks } = withRequestedPhase(run, situationOf(run, certificates, inventories, seen), seen);
    if (marks.length > 0 && !await this.#change(inventories.map(({ node }) => node), marks)) return;
    const { nodes, refusals } = workOf(s);
    this.#refuse(...refusals);
    let isWell = true;
    for (const work of nodes) {
      // After a failure, members whose files still work keep them.
      if (!isWell && !isUrgent(work)) continue;
      const { steps, ...issuer } = await installation(run, s, work, seen);
      isWell = await this.#change([work.on.node], steps, issuer) && isWell;
      if (this.#end !== undefined) return;
    }
    const mayNeedRestart = !certificates.reloads || nodes.some(({ bundles }) => bundles.length > 0) ||
      inventories.some(({ restart }) => restart !== undefined);
    if (mayNeedRestart) await this.#restartExpired();
    if (requestedPhase(run) === "renew") this.#refuse(...notRenewed(run, s, seen));
  }

  /** Restarts the members that run with expired files. The others are left to the rolling restart. */
  async #restartExpired(): Promise<void> {
    const { run, certificates } = this,
      { view, emit, stop, deadlineAt } = this.#scene,
      { clock } = run.outside;
    const restarted = new Set<string>();
    for (let checked = await this.#check(); checked !== undefined; checked = await this.#check()) {
      const { inventories } = checked;
      this.restartsDue ||= inventories.some(({ running, restart }) => running && restart !== undefined);
      const found = expiredRestarts({ ...run, ...checked, certificates, nowMs: clock.wall() });
      const { nodes, jointly } = found, [first, ...others] = nodes;
      const isDue = first !== undefined && brokenOff(this.#scene) === undefined &&
        nodes.every(({ name }) => !restarted.has(name));
      if (
        !isDue || !await this.#change(nodes, [restartStep(run, certificates, [first, ...others], jointly)])
      ) {
        return this.#refuse(...found.refusals);
      }
      nodes.forEach(({ name }) => restarted.add(name));
      const isLast = jointly !== undefined ||
        !inventories.some((one) => runsExpired(one, clock.wall()) && !restarted.has(one.node.name));
      // While all members are starting, none answers, and the run would end with a refusal.
      if (jointly !== undefined || !isLast) {
        view.forget();
        const until = clock.now() + REJOIN_MS;
        await view.until(settled(nodes), () => clock.now() > until || stop.aborted);
      }
      if (isLast) return this.#refuse(...found.refusals);
      await stabilize(run, view, emit, stop, deadlineAt);
    }
  }

  /** Returns whether the change is complete. */
  async #change(
    nodes: readonly HostNode[],
    steps: readonly Step[],
    issuer?: Pick<Scene, "sign" | "values">,
  ): Promise<boolean> {
    const { emit } = this.#scene, { clock } = this.run.outside;
    const names = nodes.map(({ name }) => name), began = clock.now();
    const change = { case: CERTIFICATES, subject: names.join(",") };
    // A step that takes one vote away needs the locks of a majority, as in any other change.
    this.#locks.narrowTo(steps.every(({ effect }) => quiet(effect) || isJoint(effect)) ? names : undefined);
    emit({
      event: "changeStarted",
      ...change,
      steps: steps.map((one) => ({ id: one.id, title: titleOf(one) })),
    });
    const end = await runSteps({ ...this.#scene, ...issuer }, steps);
    if (end.kind === "failed") this.failure ??= failureText(end.failure);
    if (end.kind === "refused") this.#refuse(end.refusal);
    if (end.kind === "yielded") this.#yield(end.holder);
    if (end.kind === "interrupted") this.#end = { outcome: "unfinished", why: end.why };
    if (end.kind !== "done") return false;
    this.changed++;
    emit({ event: "changeDone", ...change, ms: clock.now() - began });
    return true;
  }
}

function notRenewed(
  { target }: CertificateRun,
  { inventories }: Situation,
  seen: Observation,
): readonly Refusal[] {
  const members = seen.state === "held" ? seen.members.map(memberText) : target.desired.map((n) => n.name);
  const missed = members.filter((name) => !inventories.some(({ node }) => node.name === name));
  return missed.length === 0 ? [] : [{
    rule: "node",
    evidence: `the certificates of ${missed.join(", ")} could not be read, and were not renewed`,
    unblock: "see `quorate hosts`, and run this command again",
  }];
}

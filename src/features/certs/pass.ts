/**
 * Orders the changes of certificates: the marks of a rotation, the files of one node at a time, and the restarts of
 * expired members. They need neither a quorum nor the service's API, so they also work when everything has expired. The
 * member list may be unknown then, so the pass locks every node that it can reach (S20).
 *
 * @module
 */
import type { Input } from "../../classify/input.ts";
import { clusterObjections } from "../../classify/objections.ts";
import { lackingNodes } from "../../engine/probes/join_needs.ts";
import { nodeLocks } from "../../engine/locks/node_locks.ts";
import type { Ending, Preparation } from "../../engine/run_end.ts";
import type { Held } from "../../engine/locks/run_lock.ts";
import { cannotRecord } from "../../engine/memory/run_memory.ts";
import { stabilize } from "../../engine/waits/stabilize.ts";
import { runChange } from "../../engine/steps/change.ts";
import { failureText } from "../../engine/steps/runner.ts";
import { type Execution, whyInterrupted } from "../../engine/steps/step_context.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Happening } from "../../model/runs/event.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberText, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { Baseline } from "../../observe/baseline.ts";
import { CERTIFICATES } from "../../playbook/certificates.ts";
import { isJoint, quiet } from "../../playbook/dsl/effect_traits.ts";
import { settled } from "../../playbook/dsl/probe.ts";
import type { CertificateStep } from "../../playbook/standard/host_cases.ts";
import { dueOn } from "./due.ts";
import { isUrgent } from "./work.ts";
import { expiredRestarts, restartStep } from "./expired_restart.ts";
import { installation } from "./installation.ts";
import { inventoriesIn, type Inventory, runsExpired } from "./inventory.ts";
import { objectionToInstallation } from "./objection.ts";
import { amended, type ManagedRun, viewWithFiles } from "./situation.ts";
import { situationOf } from "../../engine/decision/situation.ts";

/** How long to wait for a restarted member before the next restart is checked against the rules. */
const REJOIN_MS = 60_000;

interface Checked {
  readonly seen: Observation;
  /** The inventories of the nodes that are locked. */
  readonly inventories: readonly Inventory[];
}

export class CertificatePass implements Preparation {
  changed = 0;
  refusals: Refusal[] = [];
  /** The error of the first change that has failed. */
  failure: string | undefined;
  /** True if members have to be restarted one at a time. */
  restartsDue = false;
  #hasBegun = false;
  /** Set if the run must end now, with this result. */
  #end: Ending | undefined;
  readonly #execution: Execution;

  constructor(
    readonly run: ManagedRun,
    readonly held: Held,
    emit: (happening: Happening) => void,
    stop: AbortSignal,
  ) {
    const deadlineAt = run.outside.clock.now() + run.target.policy.deadlineMs;
    this.#execution = {
      run,
      view: viewWithFiles(run),
      locks: nodeLocks(run),
      lease: held.lease,
      emit,
      stop,
      deadlineAt,
    };
  }

  /**
   * Whether any certificate work is due. The ordinary node check already lists the PEM files, so this costs no extra
   * round trip.
   */
  isDue(seen: Observation): boolean {
    if (this.#hasBegun) return false;
    const { situation, nodes, refusals } = dueOn(this.run, seen);
    this.refusals = [...refusals];
    return nodes.length > 0 ||
      situation?.inventories.some((one) => runsExpired(one, situation.nowMs)) === true;
  }

  async carryOut(seen: Observation): Promise<Ending | undefined> {
    const { run } = this;
    const { locks } = this.#execution;
    const trouble = this.held.unwritten ?? await run.outside.store.trouble();
    const forbidden = trouble === undefined
      ? objectionToInstallation(await this.#input(seen), inventoriesIn(run, seen))
      : cannotRecord(trouble);
    this.#hasBegun = true;
    this.refusals = forbidden === undefined ? [] : [forbidden];
    if (forbidden !== undefined) return undefined;
    try {
      for (const name of inventoriesIn(run, seen).map(({ node }) => node.name).toSorted()) {
        const reply = await locks.on(name);
        if (reply.kind === "busy") return this.#yielded(reply.holder);
        if (reply.kind === "refused") this.refusals.push(reply.refusal);
      }
      const checked = await this.#check();
      if (checked !== undefined) await this.#install(checked);
      return this.#end;
    } finally {
      await locks.close();
    }
  }

  async #input(seen: Observation): Promise<Input> {
    return situationOf(this.run, seen, await this.run.outside.store.readMemory());
  }

  #yielded(holder: string): Ending {
    this.#execution.emit({ event: "yielded", holder });
    return { outcome: this.changed > 0 ? "unfinished" : "yielded" };
  }

  /** Checks the nodes under their locks. Undefined if the cluster may not be this service. */
  async #check(): Promise<Checked | undefined> {
    const { run } = this;
    const { view, locks } = this.#execution;
    view.forget();
    const alive = await locks.alive();
    const seen = await view.observe();
    const unclear = clusterObjections({ ...await this.#input(seen), path: "certificates" });
    this.refusals.push(...unclear);
    const inventories = inventoriesIn(run, seen).filter(({ node }) => alive.has(node.name));
    return unclear.length > 0 ? undefined : { seen, inventories };
  }

  async #install(checked: Checked): Promise<void> {
    const { run } = this;
    const { seen, inventories } = checked;
    const { situation, marks, nodes, refusals } = dueOn(run, seen, inventories);
    if (marks.length > 0 && !await this.#change(inventories.map(({ node }) => node), marks)) return;
    this.refusals.push(...refusals);
    if (situation === undefined) return;
    let hasFailed = false;
    // Nothing is written to a node that could not join. The loop reports what it lacks.
    const lacking = nodes.length === 0 ? {} : await lackingNodes(run, seen);
    for (const work of nodes.filter(({ on }) => !(on.node.name in lacking))) {
      // After a failure, members whose files still work keep them.
      if (hasFailed && !isUrgent(work)) continue;
      const { steps, ...issuer } = await installation(run, situation, work, seen);
      if (!await this.#change([work.on.node], steps, issuer)) hasFailed = true;
      if (this.#end !== undefined) return;
    }
    const mayNeedRestart = !situation.certificates.reloads ||
      nodes.some(({ bundles }) => bundles.length > 0) ||
      inventories.some(({ restart }) => restart !== undefined);
    const notRestarted = mayNeedRestart ? await this.#restartExpired() : [];
    this.refusals.push(...notRestarted, ...situation.request === "renew" ? notRenewed(run, checked) : []);
  }

  /**
   * Restarts the members that run with expired certificates, and returns the refusals for any that it cannot. All other
   * members get the ordinary rolling restart.
   */
  async #restartExpired(): Promise<readonly Refusal[]> {
    const { run } = this;
    const { view, stop } = this.#execution;
    const { clock } = run.outside;
    for (const restarted = new Set<HostNode>();;) {
      const checked = await this.#check();
      if (checked === undefined) return [];
      const { inventories } = checked;
      const { certificates } = run.service;
      this.restartsDue ||= inventories.some(({ running, restart }) => running && restart !== undefined);
      const { nodes, jointly, refusals } = expiredRestarts(
        await this.#input(checked.seen),
        certificates,
        inventories,
      );
      const [first, ...others] = nodes;
      if (first === undefined || whyInterrupted(this.#execution) || nodes.some((n) => restarted.has(n))) {
        return refusals;
      }
      if (!await this.#change(nodes, [restartStep(run, [first, ...others], jointly)])) return refusals;
      restarted.add(first);
      const isLast = !inventories.some((one) => runsExpired(one, clock.wall()) && !restarted.has(one.node));
      if (isLast && jointly === undefined) return refusals;
      // Wait for the members to return. Right after a joint restart none of them answers, and the run would end with a
      // refusal.
      view.forget();
      const until = clock.now() + REJOIN_MS;
      const baseline = new Baseline(checked.seen);
      const own = new Set(nodes.map(({ name }) => name));
      let isWorse = false;
      await view.until(settled(nodes), (_, seen) => {
        isWorse = baseline.worse(seen, clock.now(), own) !== undefined;
        return isWorse || clock.now() > until || stop.aborted;
      });
      if (jointly !== undefined || isWorse) return refusals;
      await stabilize(this.#execution);
    }
  }

  /** Runs the steps of one certificate change, and returns whether it is complete. */
  async #change(
    nodes: readonly HostNode[],
    own: readonly CertificateStep[],
    issuer?: Partial<Execution>,
  ): Promise<boolean> {
    const names = nodes.map(({ name }) => name);
    const monitored = await this.run.outside.store.readMemory();
    const execution = { ...this.#execution, ...issuer, monitored };
    const steps = amended(this.run, execution.view.newest, nodes, own);
    // A step that stops a single voter needs the locks of a majority, as in any other change.
    execution.locks.narrowTo(
      steps.every(({ effect }) => quiet(effect) || isJoint(effect)) ? names : undefined,
    );
    const end = await runChange(execution, { case: CERTIFICATES, subject: names.join(",") }, steps);
    if (end.kind === "done") this.changed++;
    if (end.kind === "failed") this.failure ??= failureText(end.failure);
    if (end.kind === "refused") this.refusals.push(end.refusal);
    if (end.kind === "yielded") this.#end = this.#yielded(end.holder);
    if (end.kind === "interrupted") this.#end = { outcome: "unfinished", why: end.why };
    return end.kind === "done";
  }
}

function notRenewed({ target }: ManagedRun, { seen, inventories }: Checked): readonly Refusal[] {
  const members = seen.state === "held" ? seen.members.map(memberText) : target.desired.map((n) => n.name);
  const missed = members.filter((name) => !inventories.some(({ node }) => node.name === name));
  return missed.length === 0 ? [] : [{
    rule: "node",
    evidence: `the certificates of ${missed.join(", ")} could not be read, and were not renewed`,
    unblock: advise({ see: "quorate hosts" }, "and", { again: "this command" }),
    preconditions: [{ kind: "membersConnected", nodes: [] }],
  }];
}

/**
 * Judges the steps and the outcome of single runs. final_state.ts judges where all runs have led.
 *
 * @module
 */
import type { SimulatedManager } from "../manager.ts";
import type { Result } from "../operator.ts";
import { isVoter } from "../peer.ts";
import type { World } from "../world.ts";
import { untrue } from "./refusal_reasons.ts";
import { lost, type Truth } from "./true_state.ts";

export class RunJudge {
  readonly #world: World;
  readonly #managers: readonly SimulatedManager[];
  readonly #failedOnce = new Set<string>();

  constructor(world: World, managers: readonly SimulatedManager[]) {
    this.#world = world;
    this.#managers = managers;
  }

  /**
   * Checks that a learner is in sync when the wait for that ends. S8 would hold back an early promotion anyway, so only this
   * check finds a playbook that does not wait.
   */
  sync(step: string): void {
    const [id, name = ""] = step.split(":");
    const host = this.#world.hosts.get(name);
    if (id === "wait-in-sync" && host?.broken !== undefined && (host.peer ?? host.own.disk) === undefined) {
      this.#world.violate("a join waits for its learner", `${name} has never started`);
    }
  }

  /** A change has failed while no fault is injected. Its first failure may still be the result of an earlier fault. */
  failure(change: string): void {
    const hosts = [...this.#world.hosts.values()];
    if (hosts.some((host) => host.full || (host.broken ?? host.own.disk?.damage ?? host.closedSince))) return;
    if (this.#failedOnce.has(change)) this.#world.violate("no change keeps failing on healthy hosts", change);
    this.#failedOnce.add(change);
  }

  /** S13: after a failed join, a run that can still reach every host must remove the learner that it has registered. */
  undo(before: ReadonlySet<string>): void {
    const world = this.#world;
    const all = [...world.hosts.keys()];
    if (!all.every((a) => this.#managers.every((member) => world.linked(a, member.name)))) return;
    // A learner that runs well stays, and the next run continues its join. A learner whose id the others count as a voter
    // stays too, because it has taken over the id of a dead member.
    const left = world.record()?.find((member) =>
      member.role === "learner" && world.registered.has(member.id) && !before.has(member.id) &&
      [...world.cluster.peers].every((peer) =>
        (peer.id !== member.id || !peer.ready) && !isVoter(peer.electorate, member.id)
      )
    );
    if (left !== undefined) {
      world.violate("a join that failed is taken back", `${left.id} is left as a learner`);
    }
  }

  /**
   * In a schedule without faults, no run may be refused. A run may fail only because of a host that could never start its
   * service.
   */
  smoothness(truth: Truth, { outcome, refusals, failedOn }: Result): void {
    if (outcome === "failed" && this.#wantsBroken(truth, failedOn)) return;
    // The other members may have ignored the new member for longer than `policy.restartAfter`.
    const joiner = outcome === "failed" ? this.#world.hosts.get(failedOn ?? "") : undefined;
    if (joiner !== undefined && this.#world.cluster.wasIgnored?.(joiner)) return;
    // The wait for the end of the removal window may use up a run's deadline.
    const { removalWindowMs = 0, deadlineMs } = truth.target.policy;
    if (outcome === "unfinished" && refusals.length === 0 && removalWindowMs >= deadlineMs) return;
    const wrong = refusals.map((r) => untrue(r, truth)).find((why) => why !== undefined);
    if (refusals.length > 0 && wrong === undefined) return;
    // Only etcd has a preflight before every join. Other services find a broken host only by failing.
    const { hosts, cluster } = this.#world;
    if (!cluster.notifies && [...hosts.values()].some((host) => host.broken !== undefined)) return;
    this.#world.violate("without faults every run reaches the config", `${outcome}, ${wrong ?? ""}`);
  }

  /** Whether a step failed on a host that cannot start its service, or the other hosts are no quorum without that host. */
  #wantsBroken(truth: Truth, failedOn: string | undefined): boolean {
    const { hosts } = this.#world;
    return hosts.get(failedOn ?? "")?.broken !== undefined ||
      ([...hosts.values()].some((host) => host.broken !== undefined) && lost(truth));
  }
}

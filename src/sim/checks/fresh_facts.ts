/**
 * The invariant that a run changes the members only on facts from after its own earlier steps. A check that began before a
 * step had ended may show the state before that step.
 *
 * @module
 */
import type { Effect } from "../../playbook/dsl/effect.ts";
import type { World } from "../world.ts";

/** The effects that all members notice. */
const NOTICED: readonly Effect["does"][] = ["registersLearner", "promotes", "restarts", "movesLeaderFrom"];
const COUNTS_VOTES: readonly Effect["does"][] = ["registersLearner", "promotes", "removes"];

/** Tracks which hosts one run has to check again. */
export class CheckLog {
  /** By host: the step that has ended since the last check of that host began. */
  readonly #uncheckedSince = new Map<string, string>();
  /** The hosts that the run has facts of. It has none of a member whose line the config lacks. */
  readonly #checked = new Set<string>();
  /** The host of each check that is in progress. */
  readonly #pending: string[] = [];

  /** Is called when a check begins. Dispose the result when it has ended. */
  begin(host: string): Disposable {
    this.#checked.add(host);
    this.#uncheckedSince.delete(host);
    this.#pending.push(host);
    return { [Symbol.dispose]: () => void this.#pending.splice(this.#pending.indexOf(host), 1) };
  }

  /** Is called when the run learns that a step has succeeded. */
  afterStep(world: World, step: string, effect: Effect): void {
    const ownHost = effect.does === "starts" ? [effect.node] : [];
    const members = memberHosts(world);
    for (const host of NOTICED.includes(effect.does) ? members : ownHost) {
      if (members.includes(host) && this.#checked.has(host)) this.#uncheckedSince.set(host, step);
    }
  }

  /** Is called when the run sends a step. It need not wait for a host that is slow, or that it has `missed`. */
  beforeStep(world: World, step: string, effect: Effect, missed: ReadonlyMap<string, number>): void {
    if (!COUNTS_VOTES.includes(effect.does)) return;
    for (const host of memberHosts(world)) {
      const earlier = this.#uncheckedSince.get(host);
      if (earlier === undefined || missed.has(host) || this.#pending.includes(host)) continue;
      world.violate(
        "votes are counted on facts from after the previous step",
        `${step} is sent, but no check of ${host} has begun since ${earlier}`,
      );
    }
  }
}

const memberHosts = (world: World): readonly string[] =>
  (world.record() ?? []).flatMap((member) => world.nodeOf(member)?.name ?? []);

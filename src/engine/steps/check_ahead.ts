/**
 * Checks ahead: while a step runs or waits, the facts for the next count of votes are kept fresh, so that the count need
 * not wait for them.
 *
 * This only saves time, and permits nothing. The rules still judge right before the command, with their own limit on the
 * age. A check is dated by its beginning, so one that overlaps with a step is stale wherever that step has an effect
 * (`../view/fact_cache.ts`). Such nodes are left out here, because their check would be wasted.
 *
 * @module
 */
import { preflightNodeOf } from "../../playbook/dsl/effect.ts";
import { hostOf } from "../../playbook/dsl/effect_traits.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { scopeOfEffect } from "../view/refresh_scope.ts";
import type { View } from "../view/view.ts";
import { isCritical } from "./guard_and_rules.ts";
import { stepsBeside } from "./parallel_lanes.ts";
import type { CheckingAhead } from "./step_context.ts";

/** Checks put load on the members. After a step of this length, the time of one more check no longer matters. */
const LONGEST_MS = 10_000;

export class CheckAhead implements CheckingAhead {
  constructor(readonly view: View, readonly steps: readonly Step[]) {}

  during(step: Step): Disposable | undefined {
    // S4: a removal needs a new check of its member. The check of the condition before it serves both.
    const { effect } = this.steps[this.steps.indexOf(step) + 1] ?? {};
    if (step.action.do === "must" && effect?.does === "removes") this.view.recheck(effect.member);
    return this.#keepFresh(step, [step]);
  }

  after(step: Step): Disposable | undefined {
    return this.#keepFresh(step, []);
  }

  /** `unfinished` has the present step, unless its effect is recorded already. */
  #keepFresh(present: Step, unfinished: readonly Step[]): Disposable | undefined {
    const { view, steps } = this;
    const seen = view.newest;
    if (seen.state !== "held" || !steps.includes(present)) return undefined;
    const later = steps.slice(steps.indexOf(present) + 1);
    const countAt = later.findIndex(({ effect, on }) =>
      isCritical(effect) && scopeOfEffect(effect, on, seen) === "all"
    );
    if (countAt < 0) return undefined;
    const between = later.slice(0, countAt);
    // Facts from before a start would expire during it.
    if (between.some(({ effect }) => effect.does === "starts")) return undefined;

    const affected = [...unfinished, ...between, ...stepsBeside(steps, present)]
      .map((step) => this.#nodesAffectedBy(step));
    if (affected.includes("all")) return undefined;
    const nodes = seen.members.flatMap(({ node, health }) =>
      node === undefined || health !== "healthy" || affected.flat().includes(node) ? [] : [node]
    );
    return nodes.length === 0 ? undefined : view.keepFresh(nodes, LONGEST_MS);
  }

  #nodesAffectedBy({ action, effect, custom, inHook }: Step): "all" | readonly string[] {
    // The cache cannot know what such a command changes.
    const isUndeclared = custom || inHook || (effect.does === "nothing" && effect.tries === undefined);
    if (action.do === "run" && isUndeclared) return "all";
    const others = this.view.othersAffectedBy(effect);
    // A check during a preflight may mistake the test process for the service.
    const host = hostOf(effect) ?? preflightNodeOf(effect);
    return others === "all" || host === undefined ? others : [...others, host];
  }
}

/**
 * S12: tracks the nodes that passed their preflight in this change. A long snapshot or an unresponsive host can delay the
 * membership change that depends on it. So a stale preflight is repeated once, right before that change.
 *
 * @module
 */
import { memberOn } from "../../model/facts/observation.ts";
import { isRestartPreflight } from "../../plan/restart_preflight.ts";
import { type Effect, preflightNodeOf } from "../../playbook/dsl/effect.ts";
import { isActing } from "../../playbook/dsl/step.ts";
import { type Renewal, runCommandStep } from "./command_step.ts";
import type { NamedStep } from "./parallel_lanes.ts";
import type { Execution, StepEnd } from "./step_context.ts";

/** A preflight older than this is repeated. */
const MAX_AGE_MS = 5_000;

export class PreflightRenewal {
  readonly #passed = new Map<string, { readonly preflight: NamedStep; readonly at: number }>();
  /** By node: the test that its member would come back after a restart. Later preflights test other things. */
  readonly #beforeRestart = new Map<string, NamedStep>();

  constructor(readonly execution: Execution) {}

  /** Records a step that has succeeded, if it is a preflight. */
  done(named: NamedStep): void {
    const { effect } = named.step;
    const node = effect.does === "nothing" && effect.once ? undefined : preflightNodeOf(effect);
    if (node !== undefined) this.#passed.set(node, { preflight: named, at: this.#now() });
    if (node !== undefined && isRestartPreflight(named.step)) this.#beforeRestart.set(node, named);
    // Once the learner is registered, its real start shows whether the service works, so the preflight is no longer
    // renewed.
    if (effect.does === "registersLearner") this.#passed.delete(effect.node);
  }

  /**
   * The renewal for a step with this effect, if it needs one. It repeats the preflights at most once: the rules are
   * checked again afterwards, and on slow hosts that check would make each further result stale too.
   */
  renewalBefore(effect: Effect): Renewal | undefined {
    if (effect.does === "restarts") return this.#renewalOfRestart(effect.node);
    if (effect.does !== "removes" && effect.does !== "registersLearner") return undefined;
    let hasRenewed = false;
    const renewal = {
      spentMs: 0,
      renew: async (): Promise<StepEnd | undefined> => {
        const startedAt = this.#now();
        const needed = [...this.#passed].flatMap(([node, passed]) => this.#votes(node) ? [] : passed);
        if (hasRenewed || needed.every(({ at }) => startedAt - at <= MAX_AGE_MS)) return undefined;
        hasRenewed = true;
        // The preflights are on different nodes, so repeat them in parallel. In sequence, they would make each other
        // stale.
        const ends = await Promise.all(needed.map(({ preflight }) => this.#repeat(preflight)));
        renewal.spentMs = this.#now() - startedAt;
        return ends.find((end) => end?.kind === "failed") ?? ends.find((end) => end !== undefined);
      },
    };
    return renewal;
  }

  /** A restart is sent again if its reply is lost. That may be a minute later, so the node's preflight is repeated first. */
  #renewalOfRestart(node: string): Renewal {
    let renewedAfter = 0;
    return {
      spentMs: 0,
      renew: async (lostReplies): Promise<StepEnd | undefined> => {
        const preflight = this.#beforeRestart.get(node);
        // A member that is down loses nothing by a restart, whose failure then leads to the undo.
        if (preflight === undefined || lostReplies === renewedAfter || !this.#votes(node)) return undefined;
        renewedAfter = lostReplies;
        return await this.#repeat(preflight);
      },
    };
  }

  /** Whether the node has a healthy voter. The change then does not depend on a first start there. */
  #votes(node: string): boolean {
    const member = memberOn(this.execution.view.newest, node);
    return member?.role === "voter" && member.health === "healthy";
  }

  /** Repeats one preflight. Returns its result, or undefined if it passed. */
  async #repeat(preflight: NamedStep): Promise<StepEnd | undefined> {
    const { action } = preflight.step;
    if (!isActing(action)) return undefined;
    const end = await runCommandStep(this.execution, preflight.step, action, preflight.name);
    if (end.kind !== "done" && end.kind !== "skipped") return end;
    this.done(preflight);
    return undefined;
  }

  #now(): number {
    return this.execution.run.outside.clock.now();
  }
}

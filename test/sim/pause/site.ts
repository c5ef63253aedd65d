/**
 * A simulated cluster with two management nodes, on which operators pause and resume.
 *
 * @module
 */
import assert from "node:assert/strict";
import { applyService } from "../../../src/engine/apply.ts";
import type { ServiceRun } from "../../../src/engine/outside.ts";
import { type PauseResult, setPause } from "../../../src/features/maintenance/pause.ts";
import type { Target } from "../../../src/model/facts/observation.ts";
import { type Urgency, urgencyOf } from "../../../src/model/problems/urgency.ts";
import { ASSESSED, type Assessed, type Happening } from "../../../src/model/runs/event.ts";
import { type Run, SimulatedManager } from "../../../src/sim/manager.ts";
import { Random } from "../../../src/sim/random.ts";
import { World } from "../../../src/sim/world.ts";
import { finished, newRun } from "../runs.ts";
import { etcdOnFive } from "../subject.ts";

export const HOUR_MS = 3_600_000;

interface Applied {
  readonly outcome: string;
  readonly isPaused: boolean;
  readonly urgency: Urgency;
  /** The changes that the run has begun. */
  readonly changes: readonly string[];
  readonly problems: string;
}

export class PauseSite {
  readonly #subject = etcdOnFive();
  readonly world: World;
  readonly first = new SimulatedManager("first");
  readonly second = new SimulatedManager("second");
  target: Target = this.#subject.target;

  static async formed(seed = 1): Promise<PauseSite> {
    const site = new PauseSite(new Random(seed));
    site.world.cluster.form(site.target.desired);
    await site.world.settle(3_000);
    assert.equal((await site.apply(site.first)).outcome, "converged");
    return site;
  }

  private constructor(readonly random: Random) {
    const { target, model, service } = this.#subject;
    this.world = new World(random.fork(), target.nodes, model, model.versions[0] ?? "", service.dataDir);
  }

  get members(): readonly string[] {
    return this.target.desired.map(({ name }) => name);
  }

  /** Only these members answer the management nodes. The cluster itself is not affected. */
  answering(...nodes: readonly string[]): void {
    for (const { name } of [this.first, this.second]) {
      for (const node of this.members) this.world.cut(name, node, !nodes.includes(node));
    }
  }

  pause(manager: SimulatedManager, reason = "a test", forMs = HOUR_MS): Promise<PauseResult> {
    const sinceMs = manager.clockMs + this.world.time.now;
    const pause = { by: "ops", reason, sinceMs, untilMs: sinceMs + forMs };
    return this.#in(manager, (run) => setPause(run, pause));
  }

  resume(manager: SimulatedManager): Promise<PauseResult> {
    return this.#in(manager, (run) => setPause(run, undefined));
  }

  async apply(manager: SimulatedManager, onEvent?: (event: Happening) => void): Promise<Applied> {
    const changes: string[] = [];
    const ends: (Assessed | undefined)[] = [];
    const { outcome } = await this.#in(manager, (run, process) =>
      applyService(run, (event) => {
        process.follow(event);
        onEvent?.(event);
        if (event.event === "runEnded") ends.push(event[ASSESSED]);
        if (event.event === "changeStarted") changes.push(`${event.case} ${event.subject}`);
      }, new AbortController().signal));
    const assessed = ends[0] ?? assert.fail("the run has no assessment");
    const problems = assessed.assessment.problems.map(({ evidence }) => evidence).join("\n");
    return {
      outcome,
      isPaused: assessed.target.policy.paused,
      urgency: urgencyOf(assessed),
      changes,
      problems,
    };
  }

  async #in<T>(manager: SimulatedManager, work: (run: ServiceRun, process: Run) => Promise<T>): Promise<T> {
    const { world, target } = this;
    const process = newRun(world, manager, this.random.fork(), target);
    const run = { service: this.#subject.service, target, outside: process.outside() };
    const result = await finished(world, work(run, process));
    assert.equal(world.violation, undefined);
    return result ?? assert.fail("the command hangs");
  }
}

/**
 * Counts the elections and exits since the stored check. It reads the members' logs only if the counters have risen.
 *
 * @module
 */
import { memberOn, type Memory, type Observation, voters } from "../../model/facts/observation.ts";
import type { Logged, Stability } from "../../model/facts/stability.ts";
import { disturbanceQuestion, readDisturbances } from "../../node/disturbance_log.ts";
import { countDisturbances, logsNeededSince } from "../../observe/stability/count.ts";
import { stabilityOf } from "../../observe/stability/window.ts";
import type { View } from "../view/view.ts";

type Counted = ReturnType<typeof countDisturbances>;

interface WithStability {
  readonly seen: Observation;
  readonly memory: Memory;
}

interface Situation {
  /** True if this run has changed something. */
  readonly isWorking: boolean;
  /**
   * Whether a change is due that does not depend on the number of elections and exits (S30). Such a change does not
   * wait for the logs to be read.
   */
  isUrgent(): boolean;
}

/** Counts the elections and exits after each check of one run. */
export class StabilityCounter {
  /** Makes the count of an earlier check, whose logs are read only after the repair. */
  #postponed: (() => Promise<Counted>) | undefined;

  constructor(readonly view: View) {}

  async count(seen: Observation, memory: Memory, situation: Situation): Promise<WithStability> {
    const { run } = this.view;
    const { isWorking, isUrgent } = situation;
    // The count stays postponed until the urgent repair has begun, and while the quorum is lost.
    const mustNotWait = !isWorking || seen.state !== "held";
    if (this.#postponed !== undefined && mustNotWait && isUrgent()) return this.#asStored(seen, memory);
    const earlier = await this.#takePostponed();
    const stored = earlier?.counters ?? memory.counters;
    const wallMs = run.outside.clock.wall();
    const check = { seen, wallMs, stored, traits: run.service.elections, isWorking };
    const sinceMs = logsNeededSince(check);
    const count = async (): Promise<Counted> =>
      countDisturbances(
        check,
        sinceMs === undefined ? undefined : await readLogs(this.view, seen, sinceMs, wallMs),
      );
    if (sinceMs !== undefined && earlier === undefined && isUrgent()) {
      this.#postponed = mayEndProcess(seen) ? startedNow(count) : count;
      return this.#asStored(seen, memory);
    }
    const counted = await count();
    const added = [...earlier?.stability.added ?? [], ...counted.stability.added];
    return this.#include(seen, { ...counted.stability, added }, withCounters(memory, counted));
  }

  /** At the end of a run: adds a postponed count to the memory, unless a later check has already done so. */
  async finish(memory: Memory): Promise<Memory> {
    const counted = await this.#takePostponed();
    if (counted !== undefined) this.view.run.outside.onLateDisturbances?.(counted.stability.added);
    return withCounters(memory, counted);
  }

  /**
   * Uses the stability from the stored memory, so that an unstable service stays unstable until the postponed count is
   * ready.
   */
  #asStored(seen: Observation, memory: Memory): WithStability {
    const wallMs = this.view.run.outside.clock.wall();
    return this.#include(seen, stabilityOf(memory.counters?.recent ?? [], [], wallMs), memory);
  }

  #include(seen: Observation, stability: Stability, memory: Memory): WithStability {
    this.view.includeStability(stability);
    return { seen: { ...seen, stability }, memory };
  }

  #takePostponed(): Promise<Counted> | undefined {
    const postponed = this.#postponed;
    this.#postponed = undefined;
    return postponed?.();
  }
}

const withCounters = (memory: Memory, { counters }: Partial<Counted> = {}): Memory =>
  counters === undefined || counters === memory.counters ? memory : { ...memory, counters };

/** Whether a repair may end a voter's process. Log files are found through the process, so they must be read before that. */
const mayEndProcess = (seen: Observation): boolean =>
  voters(seen).some(({ node = "", health }) => health !== "healthy" && seen.nodes[node]?.process === "yes");

function startedNow(count: () => Promise<Counted>): () => Promise<Counted> {
  const pending = count();
  // Avoid an unhandled rejection. An error is thrown where the count is awaited.
  pending.catch(() => {});
  return () => pending;
}

/** Reads what the voters of `seen` have logged between these times. It skips hosts that have fallen silent since. */
async function readLogs(
  { run: { service, target, outside: { checks, clock } }, newest }: View,
  seen: Observation,
  sinceMs: number,
  untilMs: number,
): Promise<Logged> {
  const wallMs = clock.wall();
  const answers = await Promise.all(target.nodes.map(async (node) => {
    const facts = seen.nodes[node.name];
    if (!facts?.reached || memberOn(seen, node.name)?.role !== "voter") return [];
    if (newest.nodes[node.name]?.reached === false) return [];
    const asks = await checks.logs?.(
      service,
      node,
      disturbanceQuestion(facts, service.elections, wallMs - sinceMs),
    );
    return [[node.name, asks?.disturbances?.out ?? ""] as const];
  }));
  return readDisturbances(Object.fromEntries(answers.flat()), wallMs, untilMs);
}

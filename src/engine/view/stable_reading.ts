/**
 * Repeats a node check whose result about the data is doubtful, because a check is not atomic. If it overlaps with a
 * deletion, it sees only some of the files, or the directory disappears between two queries. That looks like damage, or
 * like an unmounted disk. If the process exits during a check, the check has neither the member's answers nor its last
 * error.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Asks } from "../../playbook/contract/plugin.ts";
import type { Clock } from "../clock.ts";

const PAUSE_MS = 500;
const MOST_REPEATS = 10;

export interface Reading {
  readonly facts: NodeFacts;
  /** Decodes the raw answers from which the facts were derived. */
  asks(): Asks | undefined;
}

export class StableReadings {
  /** The last doubtful reading for each key, so that a lasting fault causes only one extra check. */
  readonly #last = new Map<string, string | undefined>();

  constructor(readonly clock: Pick<Clock, "sleep">) {}

  /** Checks until the data is not in doubt, or two checks in a row agree. `key` names the service and the node. */
  async read(key: string, check: () => Promise<Reading>): Promise<NodeFacts> {
    for (let repeats = 0, last = this.#last.get(key);; repeats++) {
      const reading = await check();
      const doubt = hasMissedExit(reading) ? "exited" : doubtIn(reading);
      if (doubt === undefined || doubt === last || repeats === MOST_REPEATS) {
        this.#last.set(key, doubt);
        return reading.facts;
      }
      last = doubt;
      await this.clock.sleep(PAUSE_MS);
    }
  }
}

/** Whether the process exited during the check. The raw answers are decoded only for a member that does not serve. */
const hasMissedExit = ({ facts, asks }: Reading): boolean =>
  facts.process === "yes" && facts.view?.local !== "yes" && asks()?.exited !== undefined;

/**
 * The parts of a doubtful reading on which two checks must agree. Undefined if the data is not in doubt, or if the
 * host or its disk has not answered: a repeat would then only add a timeout.
 */
function doubtIn({ facts: { data: { state, place } }, asks }: Reading): string | undefined {
  if (state !== "unknown" && state !== "damaged") return undefined;
  const answers = asks();
  if (answers === undefined || answers["disk-free"]?.code === "timedOut") return undefined;
  return JSON.stringify([
    state,
    place,
    answers.disk?.code,
    answers["disk-place"]?.code,
    answers["data-files"]?.out,
  ]);
}

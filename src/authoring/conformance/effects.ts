/**
 * Checks the nodes before and after each command, and compares the result with the prediction from the declared effect. It wraps the
 * sessions that run the steps, so it works with the unchanged engine, on real and on simulated hosts.
 *
 * @module
 */
import { viewOf } from "../../engine/view/view.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import type { About, Fleet, Reply, Session } from "../../model/io/fleet.ts";
import type { Outcome } from "../../model/runs/event.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { project } from "../../playbook/projection.ts";
import { type Difference, differences } from "./differences.ts";

/** One command that a step ran. */
export interface Watched {
  readonly step: string;
  readonly does: string;
  /** Empty if the command had exactly its declared effect. */
  readonly differences: readonly Difference[];
}

export interface WatchedChange {
  readonly case: string;
  readonly outcome: Outcome;
  readonly why: string;
  readonly steps: readonly Watched[];
  /** Where the end of the whole change differs from what its plan had shown. */
  readonly plan: readonly Difference[];
}

/** How long to wait for an effect to become visible, such as a process that starts or a leader that takes over. */
const SETTLE_MS = 15_000;
const POLL_MS = 200;

/** A run that is stopped after its first change may be unfinished. */
export const isComplete = (outcome: Outcome): boolean => outcome === "unfinished" || outcome === "converged";

/** A command, with the observations before and after it. */
export interface ObservedCommand {
  readonly effect: Effect;
  readonly on: string;
  readonly before: Observation;
  readonly now: Observation;
}

interface WatchOptions {
  /** Ends the wait for an effect. No command is sent afterwards, including those that are already queued. */
  readonly stop?: AbortSignal;
  /** Selects the differences that are reported. Default: all. */
  readonly counts?: (difference: Difference, comparison: ObservedCommand) => boolean;
}

const NOT_SENT: Reply = {
  kind: "unreachable",
  trouble: { code: "unreachable", detail: "the check has stopped", unblock: "see its result" },
};

/** The fleet of a run, which reports each command of a step after it has succeeded. */
export function watchedFleet(
  run: ServiceRun,
  report: (watched: Watched) => void,
  { stop, counts }: WatchOptions = {},
): Fleet {
  const { fleet } = run.outside;
  // Commands run one at a time, so that each change can be attributed to its command.
  let last: Promise<unknown> = Promise.resolve();
  const inTurn = <T>(work: () => Promise<T>): Promise<T> => {
    const turn = last.then(work);
    last = turn.catch(() => {});
    return turn;
  };
  // The observation after one command is reused before the next, which saves a check. After a removal or a start it is not
  // reused, because that member may still change.
  let afterLastCommand: Observation | undefined;
  const watchedRun = async (
    session: Session,
    script: string,
    options: RunOptions,
    about: About,
  ): Promise<Reply> => {
    if (stop?.aborted) return NOT_SENT;
    const before = afterLastCommand ?? await observe(run);
    afterLastCommand = undefined;
    const reply = await session.run(script, options);
    if (reply.kind !== "exited" || reply.code !== 0) return reply;
    // A step can only declare an `Effect`, so the cast is safe.
    const effect = about.effect as Effect;
    const predicted = project(before, effect);
    const found = await settled(run, (now) => {
      if (effect.does !== "removes" && effect.does !== "starts") afterLastCommand = now;
      return differences(predicted, now, effect).filter((one) =>
        counts?.(one, { effect, on: session.node, before, now }) ?? true
      );
    }, stop);
    report({ step: about.step, does: effect.does, differences: found });
    return reply;
  };
  return {
    run: (...all) => fleet.run(...all),
    fetch: (...all) => fleet.fetch(...all),
    close: () => fleet.close(),
    lock: async (node, path) => {
      const reply = await fleet.lock(node, path);
      if (reply.kind !== "held") return reply;
      const { session } = reply;
      return {
        kind: "held",
        session: {
          node: session.node,
          found: session.found,
          get held() {
            return session.held;
          },
          alive: (withinMs) => session.alive(withinMs),
          close: () => session.close(),
          run: (script, options) => {
            const { about } = options;
            return about === undefined
              ? session.run(script, options)
              : inTurn(() => watchedRun(session, script, options, about));
          },
        },
      };
    },
  };
}
const observe = (run: ServiceRun): Promise<Observation> => viewOf(run).observe();
type RunOptions = Parameters<Session["run"]>[1];

/** Checks the nodes until nothing differs or the time is over, and returns the last differences. */
export async function settled(
  run: ServiceRun,
  compare: (now: Observation) => readonly Difference[],
  stop?: AbortSignal,
): Promise<readonly Difference[]> {
  const { clock } = run.outside;
  const until = clock.now() + SETTLE_MS;
  for (;;) {
    const found = compare(await observe(run));
    if (found.length === 0 || clock.now() > until || stop?.aborted) return found;
    await clock.sleep(POLL_MS);
  }
}

/** One line for each difference from the prediction, and one if the change was not completed. */
export function mismatches({ case: kind, outcome, why, steps, plan }: WatchedChange): readonly string[] {
  const line = (where: string, difference: Difference) =>
    `${kind}, ${where}: ${difference.field} is ${JSON.stringify(difference.observed)}, not ${
      JSON.stringify(difference.predicted)
    }`;
  return [
    ...(isComplete(outcome) ? [] : [`${kind}: ${outcome}: ${why}`]),
    ...steps.flatMap((step) =>
      step.differences.map((difference) => line(`${step.step} (${step.does})`, difference))
    ),
    ...plan.map((difference) => line("as planned", difference)),
  ];
}

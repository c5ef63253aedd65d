/**
 * Looks before and after each command of an apply, and compares what is then seen with what its declared effect
 * predicts. It stands between the engine and the sessions that run its steps; the engine knows nothing of it, and it does
 * not know whether the hosts are real.
 *
 * @module
 */
import { applyService } from "../../src/engine/apply.ts";
import { checkReadOnly } from "../../src/engine/read_only_check.ts";
import type { ServiceRun } from "../../src/engine/outside.ts";
import type { About, Fleet, Reply, Session } from "../../src/model/fleet.ts";
import type { Happening, Outcome } from "../../src/model/event.ts";
import type { Observation } from "../../src/model/observation.ts";
import { planChange } from "../../src/plan/steps.ts";
import type { Effect } from "../../src/playbook/dsl/effect.ts";
import { project } from "../../src/playbook/projection.ts";
import { type Difference, differences } from "./differences.ts";

/** What a step can declare: a test of all cases sees each of them. */
export const everyEffect: readonly Effect["does"][] = [
  "configures",
  "fences",
  "formed",
  "intends",
  "latches",
  "movesLeaderFrom",
  "nothing",
  "promotes",
  "registersLearner",
  "removes",
  "restarts",
  "setsAside",
  "starts",
  "unfences",
  "unlatches",
  "updatesPeerUrl",
];

/** One command that a step ran. */
export interface Watched {
  readonly step: string;
  readonly does: string;
  /** Empty where all came as predicted. */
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

/** What a command has begun needs a moment to be seen: a process that starts, a leader that takes over. */
const SETTLE_MS = 15_000;
const POLL_MS = 200;

/** A run that is stopped after its first change may be unfinished. */
const isComplete = (outcome: Outcome): boolean => outcome === "unfinished" || outcome === "converged";

type Watchable = ServiceRun & { readonly follow?: (h: Happening) => void };

/** Applies the due changes, each in a run of its own, until none is due or one has failed. */
export async function watchChanges(most: number, newRun: () => Watchable): Promise<readonly WatchedChange[]> {
  const all: WatchedChange[] = [];
  while (all.length < most) {
    const change = await watchChange(newRun());
    if (change !== undefined) all.push(change);
    if (change === undefined || !isComplete(change.outcome)) break;
  }
  return all;
}

async function watchChange(run: Watchable): Promise<WatchedChange | undefined> {
  const { verdict, seen } = await checkReadOnly(run);
  if (verdict.kind !== "change") return undefined;
  const { after } = planChange(run.service, run.target, seen, verdict.change, true);
  const steps: Watched[] = [];
  const stop = new AbortController();
  let why = "";
  const emit = (h: Happening): void => {
    run.follow?.(h);
    // The next change would be another one's.
    if (h.event === "changeDone") stop.abort();
    if (h.event === "stepFailed") why += `${h.step.id}: ${h.failure.what} ${h.failure.output ?? ""}\n`;
    if (h.event === "refused") why += h.refusals.map((r) => `${r.rule}: ${r.evidence}\n`).join("");
  };
  const fleet = watchedFleet(run, (watched) => steps.push(watched));
  const { outcome } = await applyService({ ...run, outside: { ...run.outside, fleet } }, emit, stop.signal);
  const plan = await settled(run, (now) => differences(after, now));
  return { case: verdict.change.case, outcome, why, steps, plan };
}

function watchedFleet(run: ServiceRun, tell: (watched: Watched) => void): Fleet {
  const { fleet } = run.outside;
  // One at a time, so that what each has changed can be told.
  let last: Promise<unknown> = Promise.resolve();
  const inTurn = <T>(work: () => Promise<T>): Promise<T> => {
    const turn = last.then(work);
    last = turn.catch(() => {});
    return turn;
  };
  // What the command before has left. A member that was removed ends in its own time.
  let left: Observation | undefined;
  const watchedRun = async (
    session: Session,
    script: string,
    options: RunOptions,
    about: About,
  ): Promise<Reply> => {
    const before = left ?? await look(run);
    left = undefined;
    const reply = await session.run(script, options);
    if (reply.kind !== "exited" || reply.code !== 0) return reply;
    // Every effect that a step declares is one of these.
    const effect = about.effect as Effect;
    const predicted = project(before, effect);
    const found = await settled(run, (now) => {
      if (effect.does !== "removes") left = now;
      return differences(predicted, now, effect);
    });
    tell({ step: about.step, does: effect.does, differences: found });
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
const look = async (run: ServiceRun): Promise<Observation> => (await checkReadOnly(run)).seen;
type RunOptions = Parameters<Session["run"]>[1];

/** Looks until nothing differs, or for a while; what differs then. */
async function settled(
  run: ServiceRun,
  compare: (now: Observation) => readonly Difference[],
): Promise<readonly Difference[]> {
  const { clock } = run.outside;
  const until = clock.now() + SETTLE_MS;
  for (;;) {
    const found = compare(await look(run));
    if (found.length === 0 || clock.now() > until) return found;
    await clock.sleep(POLL_MS);
  }
}

/** What did not come as predicted, one line each; a change that was not completed among it. */
export function told({ case: kind, outcome, why, steps, plan }: WatchedChange): readonly string[] {
  const line = (where: string, d: Difference) =>
    `${kind}, ${where}: ${d.field} is ${JSON.stringify(d.observed)}, not ${JSON.stringify(d.predicted)}`;
  return [
    ...(isComplete(outcome) ? [] : [`${kind}: ${outcome}: ${why}`]),
    ...steps.flatMap((step) => step.differences.map((d) => line(`${step.step} (${step.does})`, d))),
    ...plan.map((d) => line("as planned", d)),
  ];
}

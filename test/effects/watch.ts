/**
 * Makes the due changes, and compares each command with its declared effect, and each change with its plan.
 *
 * @module
 */
import { differences } from "../../src/authoring/conformance/differences.ts";
import {
  isComplete,
  settled,
  type Watched,
  type WatchedChange,
  watchedFleet,
} from "../../src/authoring/conformance/effects.ts";
import { applyService } from "../../src/engine/apply.ts";
import type { ServiceRun } from "../../src/engine/outside.ts";
import { checkReadOnly } from "../../src/engine/decision/read_only_check.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import { planChange } from "../../src/plan/steps.ts";
import type { Effect } from "../../src/playbook/dsl/effect.ts";

/** Every effect that a step can declare. A test of all cases must see each of them. */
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

type Watchable = ServiceRun & { readonly follow?: (happening: Happening) => void };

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
  const emit = (happening: Happening): void => {
    run.follow?.(happening);
    // Stop after one change, so that each change is checked in a run of its own.
    if (happening.event === "changeDone") stop.abort();
    if (happening.event === "stepFailed") {
      why += `${happening.step.id}: ${happening.failure.what} ${happening.failure.output ?? ""}\n`;
    }
    if (happening.event === "refused") {
      why += happening.refusals.map((r) => `${r.rule}: ${r.evidence}\n`).join("");
    }
  };
  const fleet = watchedFleet(run, (watched) => steps.push(watched));
  const { outcome } = await applyService({ ...run, outside: { ...run.outside, fleet } }, emit, stop.signal);
  const plan = await settled(run, (now) => differences(after, now));
  return { case: verdict.change.case, outcome, why, steps, plan };
}

/**
 * Undoes the steps of a failed change (S13).
 *
 * @module
 */
import type { Observation } from "../../model/observation.ts";
import type { Tri } from "../../model/tri.ts";
import { type Step, titleOf } from "../../playbook/dsl/step.ts";
import { probeText, writeCommits } from "../../playbook/dsl/probe.ts";
import { resolveWhere } from "../../playbook/dsl/late_values.ts";
import { forbidsEffect } from "../../rules/effects.ts";
import { NOT_AFTER_MS } from "./command_step.ts";
import { goesOn } from "./slow_start.ts";
import { type Execution, filledIn, leaseForbids, script, sessionOn } from "./step_context.ts";
import { JUST_NOW_MS } from "../facts/view.ts";
import { changesMembership } from "../../playbook/dsl/effect_traits.ts";
import { checkEffect, type SentCommand } from "./effect_check.ts";

/** An undo may have to install a program again, and to wait for another installation before that. */
const UNDO_MS = 900_000;

/** On a host or a line that is always slow the last judgement counts, however old it is by then. */
const JUDGEMENTS = 5;

/** After this time, a member that was started has a process. */
const STARTED_MS = 5_000;

type Undo = NonNullable<Step["undo"]>;
interface Ended {
  readonly ok: boolean;
  readonly detail: string;
}

/**
 * Takes back what can and must be taken back, the last first; each only if it still is what it was. `outageMs`: a planned stop has
 * ended the writes, so their return is awaited for this many milliseconds.
 */
export async function undo(execution: Execution, tried: readonly Step[], outageMs?: number): Promise<void> {
  for (const step of [...tried].reverse()) {
    const { undo: how } = step, end = how && await takeBack(execution, step, how);
    if (end === undefined) continue;
    execution.emit({ event: "undone", step: step.id, ...end });
    if (end.ok && how?.until !== undefined && how.effect.does === "starts" && outageMs !== undefined) {
      execution.emit({ event: "warned", text: await whetherWritesReturn(execution, outageMs) });
    }
  }
}

/** A stop has ended the writes. That its member runs again does not prove that the outage is over. */
async function whetherWritesReturn({ run, view, stop }: Execution, limitMs: number): Promise<string> {
  const { clock } = run.outside, began = clock.now();
  // Without a quorum there may be no member list, so the processes are counted.
  const mayReturn = ({ nodes }: Observation): boolean =>
    2 * Object.values(nodes).filter(({ process }) => process === "yes").length > run.target.desired.length;
  const seen = await view.until(
    writeCommits,
    (_, seen) => stop.aborted || clock.now() - began > (mayReturn(seen) ? limitMs : STARTED_MS),
    "all",
  );
  const seconds = Math.ceil((clock.now() - began) / 1000);
  return seen === undefined
    ? `no write has committed in the ${seconds} s since that start: the service is still down`
    : `the stop interrupted the writes; they returned ${seconds} s after that start`;
}

async function takeBack(execution: Execution, step: Step, how: Undo): Promise<Ended | undefined> {
  const { clock } = execution.run.outside;
  for (let judgements = 1;; judgements++) {
    const judged = await judge(execution, step, how);
    if (judged === undefined || "ok" in judged) return judged;
    const { on, text } = judged;
    const judgedAt = clock.now();
    const session = await leaseForbids(execution) ?? await sessionOn(execution, on);
    const detail = `${on}: ${text}`;
    if ("kind" in session) return { ok: false, detail };
    // A lock that was lost, or the lease, may have been waited for: a member may have come back since.
    if (clock.now() - judgedAt > JUST_NOW_MS && judgements < JUDGEMENTS) continue;
    const reply = await session.run(script(text, execution.run, on), {
      timeoutMs: UNDO_MS,
      notAfterMs: NOT_AFTER_MS,
    });
    execution.view.invalidate();
    // The undo of a join removes a member, so it can hit the wrong one.
    const undoing = { ...step, title: `undo: ${titleOf(step)}` };
    const undeclared = changesMembership(step.effect)
      ? await checkEffect(execution, undoing, judged)
      : undefined;
    if (undeclared?.kind === "failed") return { ok: false, detail: undeclared.failure.what };
    const isStarting = how.effect.does === "starts" && goesOn(reply);
    return { ok: isStarting || (reply.kind === "exited" && reply.code === 0), detail };
  }
}

/** The command and its node, or why there is none; undefined: there is nothing to take back. */
async function judge(
  execution: Execution,
  step: Step,
  how: Undo,
): Promise<SentCommand | Ended | undefined> {
  const alive = await execution.locks.alive();
  const still = await isStillDue(execution, how);
  // While the members' lists differ, one that lacks the learner does not prove that it is gone.
  const isDisputed = step.effect.does === "registersLearner" &&
    execution.view.newest.conflicts.some((r) => r.rule === "S2");
  if (still === "no" && !isDisputed) return undefined;
  if (still !== "yes") return { ok: false, detail: `it is unknown whether ${probeText(how.if)}` };
  const seen = execution.view.newest;
  const stop = seen.conflicts[0] ?? forbidsEffect(seen, how.effect) ??
    execution.locks.lost(execution.run.target, seen, alive);
  const on = resolveWhere(step.on, seen);
  const text = filledIn(how.command, seen, execution.run);
  return stop !== undefined || on === undefined || text === undefined
    ? { ok: false, detail: stop?.evidence ?? "there is no node to run the step on" }
    : { on, text, before: seen };
}

/**
 * One check answers whether the undo is still due, and what its command is: between two, a learner may have become a voter.
 * The undo of a planned stop follows a wait that has just checked. Each further check would prolong the outage, and to start a
 * running unit changes nothing.
 */
async function isStillDue({ view }: Execution, how: Undo): Promise<Tri> {
  if (how.until !== undefined && how.effect.does === "starts") return "yes";
  view.invalidate();
  await view.see("all");
  return await view.ask(how.if);
}

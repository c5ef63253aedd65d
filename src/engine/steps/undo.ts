/**
 * Undoes the steps of a failed change (S13).
 *
 * @module
 */
import type { Observation } from "../../model/facts/observation.ts";
import type { Tri } from "../../model/facts/tri.ts";
import { type Step, titleOf } from "../../playbook/dsl/step.ts";
import { majorityWorks, probeText } from "../../playbook/dsl/probe.ts";
import { resolveWhere } from "../../playbook/dsl/late_values.ts";
import { forbidsEffect } from "../../rules/steps/effects.ts";
import { NOT_AFTER_MS } from "./send.ts";
import { logEntryOf } from "./log_entry.ts";
import { isStillStarting, STILL_STARTING } from "./slow_start.ts";
import { withoutSecretSettings } from "../../playbook/dsl/secret_settings.ts";
import { filledIn, script } from "./command_text.ts";
import { type Execution, leaseForbids, sessionOn } from "./step_context.ts";
import { JUST_NOW_MS } from "../view/view.ts";
import { changesMembership } from "../../playbook/dsl/effect_traits.ts";
import { checkEffect, type SentCommand } from "./effect_check.ts";
import { foreignHost } from "../../rules/identity/s33_own_hosts.ts";

/** The timeout of an undo. It may have to wait for another installation, and then reinstall a binary. */
const UNDO_MS = 900_000;

/**
 * How often the rules are asked again because their answer has become old. On a host that is always slow, the last
 * answer counts.
 */
const MOST_ATTEMPTS = 5;

/** After this time, a member that was started has a process. */
const STARTED_MS = 5_000;

type Undo = NonNullable<Step["undo"]>;
interface UndoResult {
  readonly ok: boolean;
  readonly detail: string;
}

/**
 * Undoes the steps that have an undo, in reverse order, and each only if its condition still holds. `outageMs`: a
 * planned stop has interrupted the writes, so their return is awaited for this many milliseconds.
 */
export async function undo(execution: Execution, tried: readonly Step[], outageMs?: number): Promise<void> {
  for (const step of [...tried].reverse()) {
    const { undo: reversal } = step;
    const end = reversal && await undoStep(execution, step, reversal);
    if (end === undefined) continue;
    execution.emit({ event: "undone", step: step.id, ...end });
    if (
      end.ok && reversal?.until !== undefined && reversal.effect.does === "starts" && outageMs !== undefined
    ) {
      execution.emit({ event: "warned", text: await whetherWritesReturn(execution, outageMs) });
    }
  }
}

/**
 * After a planned stop has interrupted the writes, waits for them to return, and describes the result. Restarting the
 * stopped member does not prove that the outage is over.
 */
async function whetherWritesReturn({ run, view, stop }: Execution, limitMs: number): Promise<string> {
  const { clock } = run.outside;
  const startedAt = clock.now();
  // Without a quorum there may be no member list, so the processes are counted.
  const mayReturn = ({ nodes }: Observation): boolean =>
    2 * Object.values(nodes).filter(({ process }) => process === "yes").length > run.target.desired.length;
  const seen = await view.until(
    majorityWorks(run.service),
    (_, seen) => stop.aborted || clock.now() - startedAt > (mayReturn(seen) ? limitMs : STARTED_MS),
    "all",
  );
  const seconds = Math.ceil((clock.now() - startedAt) / 1000);
  if (!run.service.testsWrites) {
    return seen === undefined
      ? `no majority has been healthy in the ${seconds} s since that start`
      : `a majority was healthy again ${seconds} s after that start`;
  }
  return seen === undefined
    ? `no write has committed in the ${seconds} s since that start: the service is still down`
    : `the stop interrupted the writes; they returned ${seconds} s after that start`;
}

async function undoStep(execution: Execution, step: Step, reversal: Undo): Promise<UndoResult | undefined> {
  const { clock } = execution.run.outside;
  for (let attempts = 1;; attempts++) {
    const prepared = await prepareUndo(execution, step, reversal);
    if (prepared === undefined || "ok" in prepared) return prepared;
    const { on, text, filled } = prepared;
    const preparedAt = clock.now();
    const session = await leaseForbids(execution) ?? await sessionOn(execution, on);
    const detail = `${on}: ${text}`;
    if ("kind" in session) return { ok: false, detail };
    // The wait for the lock or the lease took time, and a member may have come back meanwhile.
    if (clock.now() - preparedAt > JUST_NOW_MS && attempts < MOST_ATTEMPTS) continue;
    const reply = await session.run(script(filled, execution.run, on), {
      timeoutMs: UNDO_MS,
      notAfterMs: NOT_AFTER_MS,
      log: {
        ...logEntryOf(execution.run, `undo:${step.id}`),
        ...reversal.effect.does === "starts" && { unfinishedCode: STILL_STARTING },
      },
    });
    execution.view.invalidate();
    // Check the effect of the undo too. Undoing a join removes a member, and could remove the wrong one.
    const undoing = { ...step, title: `undo: ${titleOf(step)}` };
    const undeclared = changesMembership(step.effect)
      ? await checkEffect(execution, undoing, prepared)
      : undefined;
    if (undeclared?.kind === "failed") return { ok: false, detail: undeclared.failure.what };
    const isStarting = reversal.effect.does === "starts" && isStillStarting(reply);
    return { ok: isStarting || (reply.kind === "exited" && reply.code === 0), detail };
  }
}

/** Applies the rules to an undo. Returns its command, or why it must not run. Undefined if there is nothing to undo. */
async function prepareUndo(
  execution: Execution,
  step: Step,
  reversal: Undo,
): Promise<SentCommand & { readonly filled: string } | UndoResult | undefined> {
  const alive = await execution.locks.alive();
  const isDue = await isStillDue(execution, reversal);
  // While the members' lists differ, a list without the learner does not prove that the learner is gone.
  const isDisputed = step.effect.does === "registersLearner" &&
    execution.view.newest.conflicts.some((refusal) => refusal.rule === "S2");
  if (isDue === "no" && !isDisputed) return undefined;
  if (isDue !== "yes") return { ok: false, detail: `it is unknown whether ${probeText(reversal.if)}` };
  const seen = execution.view.newest;
  const objection = seen.conflicts[0] ?? forbidsEffect(seen, reversal.effect) ??
    execution.locks.lost(execution.run.target, seen, alive);
  if (objection !== undefined) return { ok: false, detail: objection.evidence };
  const on = resolveWhere(step.on, seen);
  const text = filledIn(withoutSecretSettings(reversal.command, execution.run.service), seen, execution.run);
  const filled = filledIn(reversal.command, seen, execution.run);
  if (on === undefined || text === undefined || filled === undefined) {
    return { ok: false, detail: "there is no node to run the step on" };
  }
  const foreign = foreignHost(execution.run.target, seen, [on]);
  return foreign === undefined ? { on, text, filled, before: seen } : { ok: false, detail: foreign.evidence };
}

/**
 * Whether the undo is still needed. The same check must also supply its command, because a learner may become a voter
 * between two checks.
 *
 * The undo of a planned stop makes no new check. It follows a wait that has just checked, a further check would prolong
 * the outage, and starting a running unit is harmless.
 */
async function isStillDue({ view }: Execution, reversal: Undo): Promise<Tri> {
  if (reversal.until !== undefined && reversal.effect.does === "starts") return "yes";
  view.invalidate();
  await view.see("all");
  return await view.ask(reversal.if);
}

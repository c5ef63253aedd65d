/**
 * Sends the command of a step once. The caller has asked the rules, and holds the session.
 *
 * @module
 */
import type { Reply, Session } from "../../model/fleet.ts";
import { irreversible, isJoint, writesCertificates } from "../../playbook/dsl/effect_traits.ts";
import type { Acting, Step } from "../../playbook/dsl/step.ts";
import { fetchFile } from "./download.ts";
import { runJudged } from "./judged_command.ts";
import { type InputCommand, withInput } from "./piped_input.ts";
import type { Progress } from "./progress.ts";
import { script } from "./command_text.ts";
import type { Execution } from "./step_context.ts";
import { putFile } from "./upload.ts";
import type { Observation } from "../../model/observation.ts";
import { rosterOf } from "../../model/roster.ts";
import { quote } from "../../playbook/dsl/render.ts";

/** S16: an irreversible command starts on its node within this time, or never. Later, the facts that permitted it are too old. */
export const NOT_AFTER_MS = 10_000;

interface Delivery {
  /** Undefined: the command runs on the management node. */
  readonly session: Session | undefined;
  readonly text: string;
  /** The command on another node whose output is this command's input. */
  readonly source: InputCommand | "none";
  readonly progress: Progress;
}

/** The roster is a variable, so that a custom step which calls `quorate_latch` writes it too. */
function withRoster(command: string, seen: Observation): string {
  const roster = command.includes("quorate_roster") && seen.state === "held" ? rosterOf(seen) : [];
  return roster.length === 0 ? command : `quorate_roster=${quote(JSON.stringify(roster))}\n${command}`;
}

export async function send(
  execution: Execution,
  step: Step,
  action: Acting,
  { session, text, source, progress }: Delivery,
): Promise<Reply> {
  const { run } = execution;
  const { effect, timeoutMs } = step;
  if (session === undefined) return await run.outside.here(text, { timeoutMs });
  if (action.do === "fetch") return await fetchFile(run, session, action, timeoutMs, progress);
  if (action.do === "put") return await putFile(run, session, action, timeoutMs, progress);
  if (action.command.judged !== undefined) return await runJudged(execution, step, session, action.command);

  // The time that another node takes to supply the input counts, because the facts age meanwhile.
  const latestStart = run.outside.clock.now() + NOT_AFTER_MS;
  const command = withRoster(script(text, run, session.node), execution.view.newest);
  const body = source === "none" ? command : await withInput(command, source, run, timeoutMs);
  if (typeof body !== "string") return body;
  const mustStartSoon = irreversible(effect) || writesCertificates(effect) || isJoint(effect);
  return await session.run(body, {
    timeoutMs,
    about: { step: step.id, effect },
    ...mustStartSoon && { notAfterMs: Math.max(0, latestStart - run.outside.clock.now()) },
  });
}

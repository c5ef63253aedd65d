/**
 * Runs a command that only fetches facts, and lets the plugin decide from its output.
 *
 * @module
 */
import type { Reply, Session } from "../../model/io/fleet.ts";
import type { Judgement } from "../../playbook/contract/plugin.ts";
import type { Command } from "../../playbook/dsl/command.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { REFUSES } from "./failed_preflight.ts";
import { filledIn, script } from "./command_text.ts";
import type { Execution } from "./step_context.ts";

/**
 * The output limit for a command that fetches facts. It is high, because Kafka describes a million partitions in 90 MB
 * of hex.
 */
const MAX_OUTPUT = 128 * 1024 ** 2;

/** Sends `first`, and each further command that the plugin asks for. All of them together have the step's timeout. */
export async function runJudged(
  { run, view }: Execution,
  step: Step,
  session: Session,
  first: Command,
): Promise<Reply> {
  const { clock } = run.outside;
  const deadline = clock.now() + step.timeoutMs;
  for (let command = first; clock.now() < deadline;) {
    const text = filledIn(command, view.newest, run);
    if (text === undefined) return exited(1, "", "a value that the step needs does not exist");
    const reply = await session.run(`quorate_has_judge=yes\n${script(text, run, session.node)}`, {
      timeoutMs: deadline - clock.now(),
      about: { step: step.id, effect: step.effect },
      maxOutput: MAX_OUTPUT,
    });
    if (reply.kind === "timedOut") break;
    if (reply.kind !== "exited" || command.judged === undefined) return reply;
    const decoder = new TextDecoder();
    const output = { code: reply.code, out: decoder.decode(reply.stdout), err: decoder.decode(reply.stderr) };
    const judgement: Judgement = run.service.judge?.(command.judged.question, output) ??
      { is: "failed", why: "the plugin has no `judge` that answers this step" };
    if (judgement.is !== "open") return replyFor(judgement);
    command = judgement.next;
  }
  return { kind: "timedOut", stdout: new Uint8Array(), stderr: new Uint8Array() };
}

/** Converts the plugin's judgement to the reply of a command, so that the step ends like any other. */
function replyFor(judgement: Exclude<Judgement, { readonly is: "open" }>): Reply {
  switch (judgement.is) {
    case "passed":
      return exited(0, judgement.warning === undefined ? "" : `warning: ${oneLine(judgement.warning)}`, "");
    case "refused":
      return exited(1, "", [REFUSES, judgement.evidence, judgement.unblock].map(oneLine).join("\n"));
    case "failed":
      return exited(1, "", judgement.why);
    default:
      // A custom plugin may not have been type-checked, so it can return anything.
      return exited(1, "", "the plugin's `judge` has returned no judgement");
  }
}

const oneLine = (text: string): string => text.trim().replaceAll(/\s*\n\s*/g, "; ");

const exited = (code: number, out: string, err: string): Reply => ({
  kind: "exited",
  code,
  stdout: new TextEncoder().encode(out),
  stderr: new TextEncoder().encode(err),
});

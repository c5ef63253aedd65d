/**
 * Describes a command that has failed: where it ran, what it printed, and what to do next.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { findCause } from "../../model/problems/diagnosis.ts";
import type { Failure } from "../../model/runs/event.ts";
import type { Reply } from "../../model/io/fleet.ts";
import { FROM_CURRENT_STATE, toReach } from "../../model/advice/usual_advice.ts";
import { shortened } from "../../node/last_error.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import type { InputCommand } from "./piped_input.ts";
import { lastLines } from "./step_context.ts";

/** The failure of `command`, unless the reply names another one, such as the command that supplies its input. */
export function failureOf(command: InputCommand, reply: Reply, output: string): Failure {
  const { on, text } = reply.of ?? command;
  const origin = { on, command: text, cause: reply.kind };
  // If the management node's own disk has failed, report only that error, because alerts have no room for further
  // output.
  if (reply.kind === "exited" && reply.here !== undefined && output !== "") {
    return { ...origin, what: output, next: reply.here };
  }
  return { ...origin, what: whatHappened(reply), ...output !== "" && { output }, next: adviceFor(reply, on) };
}

function whatHappened(reply: Reply): string {
  switch (reply.kind) {
    case "exited":
      return `it ended with exit code ${reply.code}`;
    case "timedOut":
      return "it did not end in time";
    case "lost":
      return "the connection was lost, so it is unknown whether the command finished";
    case "unreachable":
      return "the node cannot be reached";
  }
}

function adviceFor(reply: Reply, on: string): AdviceText {
  if (reply.kind === "unreachable") return toReach(on, reply.trouble);
  const action = on === "management"
    ? advise({ fix: "the error", on: "the management node, where this step ran" })
    : findCause(on);
  return advise(action, FROM_CURRENT_STATE);
}

/** The last lines of the command's output, or the error of its connection. */
export function outputOf(reply: Reply): string {
  if (reply.kind === "unreachable") return reply.trouble.detail;
  if (reply.kind === "lost") return reply.detail;
  return lastLines(reply.stdout, reply.stderr);
}

/**
 * Shortens a command's output. For a failed start, which prints the end of the service's log, it keeps only the fatal
 * line. Long lines are cut.
 */
export function excerptOf(service: Service, effect: Effect, output: string): string {
  if (effect.does !== "starts" && effect.does !== "restarts") return output;
  const fatal = service.fatalLine?.(output)?.line;
  return (fatal ?? output).split("\n").map(shortened).join("\n");
}

/** Names the provision command in place of the script around it. Its text may contain a secret. */
export function provisionFailure({ provision }: Service, failure: Failure): Failure {
  if (provision === undefined) return failure;
  const next = advise(
    provision.log !== undefined && { note: `its whole output is in ${provision.log}` },
    ";",
    { correct: "the provision command" },
    "and",
    { run: "quorate apply --retry" },
  );
  return { ...failure, command: "provision.command of the config", next };
}

/**
 * Pipes output from another node into a step, such as a key that new members need. The data passes only through this
 * process's memory. It appears in no event, error, file or process list.
 *
 * @module
 */
import type { Reply } from "../../model/io/fleet.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { resolveWhere } from "../../playbook/dsl/late_values.ts";
import { type Acting, withInputText } from "../../playbook/dsl/step.ts";
import type { ServiceRun } from "../outside.ts";
import { filledIn, script } from "./command_text.ts";

/** A command and the node that it runs on. */
export interface InputCommand {
  readonly on: string;
  readonly text: string;
}

/**
 * The command that supplies the input of a step. It is `none` if the step has no input, and undefined if its node or a
 * late value is unknown.
 */
export function sourceOf(
  action: Acting,
  seen: Observation,
  run: ServiceRun,
): InputCommand | "none" | undefined {
  if (action.do !== "run" || action.input === undefined) return "none";
  const on = resolveWhere(action.input.on, seen);
  const text = filledIn(action.input.of, seen, run);
  return on === undefined || text === undefined ? undefined : { on, text };
}

/** The command as events and errors show it. */
export const shown = (text: string, source: InputCommand | "none"): string =>
  source === "none" ? text : withInputText(text, source.text, source.on);

/** Returns the script with its input, or the reply of the other node if that has failed. */
export async function withInput(
  body: string,
  source: InputCommand,
  run: ServiceRun,
  timeoutMs: number,
): Promise<string | Reply> {
  const { on, text } = source;
  const reply = await run.outside.fleet.run(on, script(text, run, on), { timeoutMs });
  if (reply.kind === "unreachable" || reply.kind === "lost") return { ...reply, of: source };
  if (reply.kind === "timedOut" || reply.code !== 0) {
    return { ...reply, stdout: new Uint8Array(), of: source };
  }
  // printf is a shell builtin, so the data appears in no process's arguments.
  return `printf %s ${reply.stdout.toBase64()} | base64 -d | {\n${body}\n}\n`;
}

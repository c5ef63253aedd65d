/**
 * Turns a command into the script that a node gets.
 *
 * @module
 */
import { type Command, type Late, latesOf } from "../../playbook/dsl/command.ts";
import { placedAt } from "../../playbook/contract/placement.ts";
import { quote, renderCommand } from "../../playbook/dsl/render.ts";
import { preambleFor } from "../../node/shell.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { ServiceRun } from "../outside.ts";
import { lateValue } from "../../playbook/dsl/late_values.ts";

/** A command with its late values filled in, as the plan prints it; undefined when a value does not exist. */
export function filledIn(
  command: Command,
  seen: Observation,
  { service, target }: ServiceRun,
  values?: ReadonlyMap<string, string>,
): string | undefined {
  const valueOf = (late: Late): string | undefined =>
    (late.late === "derived" ? values?.get(late.key) : undefined) ??
      lateValue(late, seen, service, target.desired);
  if (latesOf(command).some((late) => valueOf(late) === undefined)) return undefined;
  return renderCommand(command, (late) => quote(valueOf(late) ?? ""));
}

/**
 * The script for a node: the shell functions that the command calls, then the command. `waitedMs`: how long a start
 * has already taken.
 */
export function script(
  text: string,
  { service, target }: ServiceRun,
  on: string,
  { waitedMs = 0, isReadOnly = false } = {},
): string {
  const functions = preambleFor(text, placedAt(service, target.nodes, on), isReadOnly);
  if (!functions.includes("quorate_patience")) return `${functions}\n${text}\n`;
  const waitedSeconds = Math.ceil(waitedMs / 1000);
  const limitSeconds = Math.ceil(target.policy.joinTimeoutMs / 1000);
  return `${functions}\nquorate_waited=${waitedSeconds} quorate_patience=${limitSeconds}\n${text}\n`;
}

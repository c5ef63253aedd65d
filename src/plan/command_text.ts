/**
 * The text of a step's command: for a plan, and for a runbook that an operator follows by hand.
 *
 * @module
 */
import type { Observation, Target } from "../model/facts/observation.ts";
import { preambleFor } from "../node/shell.ts";
import { placedAt } from "../playbook/contract/placement.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import type { Command, Late } from "../playbook/dsl/command.ts";
import { lateValue, resolveWhere } from "../playbook/dsl/late_values.ts";
import { quote, renderCommand } from "../playbook/dsl/render.ts";
import { withoutSecretSettings } from "../playbook/dsl/secret_settings.ts";
import { type Acting, type Step, withInputText } from "../playbook/dsl/step.ts";
import { whereText } from "../playbook/dsl/where.ts";
import { isFuture } from "../playbook/projection.ts";

type Running = Extract<Acting, { readonly do: "run" }>;

export function commandText(
  { command, input }: Running,
  seen: Observation,
  service: Service,
  target: Target,
): string {
  const text = exactText(command, seen, service, target);
  if (input === undefined) return text;
  const inputNode = resolveWhere(input.on, seen) ?? whereText(input.on);
  return withInputText(text, exactText(input.of, seen, service, target), inputNode);
}

/** A comment for the runbook, with the command on another node whose output this step reads. */
export function inputText({ input }: Running, seen: Observation, service: Service, target: Target): string {
  if (input === undefined) return "";
  const on = resolveWhere(input.on, seen) ?? whereText(input.on);
  const text = exactText(input.of, seen, service, target);
  const lines = `${preambleFor(text, placedAt(service, target.nodes, on))}${text}`.trim().split("\n");
  return [
    `this step reads the output of the following command, which runs on ${on}. The output may be a secret, so do not save it`,
    ...lines.map((line) => `  ${line}`),
  ].map((line) => `# ${line}\n`).join("");
}

/** The command as it will run. A value that is not known yet appears as a placeholder, such as `<id of n4>`. */
function exactText(command: Command, seen: Observation, service: Service, target: Target): string {
  return renderCommand(withoutSecretSettings(command, service), (late) => {
    const value = knownValue(late, seen, service, target);
    return value === undefined ? `<${lateName(late)}>` : quote(value);
  });
}

/** Undefined if the value is known only when the step runs. */
function knownValue(late: Late, seen: Observation, service: Service, target: Target): string | undefined {
  const value = mayStillChange(late, seen) ? undefined : lateValue(late, seen, service, target.desired);
  return value?.startsWith("<") ? undefined : value;
}

/** Whether this late value may have changed by the time that the step runs. */
function mayStillChange(late: Late, seen: Observation): boolean {
  if (late.late === "memberId") {
    const { of: subject } = late;
    return "node" in subject &&
      seen.members.some((member) => member.node === subject.node && isFuture(member));
  }
  switch (late.key) {
    case "initialCluster":
      return seen.members.some(isFuture);
    case "election":
      // Another election may happen before the step.
      return true;
    case "clusterId":
      return seen.clusterId?.startsWith("<") === true;
    case "version":
      // Each change of ZooKeeper's member list raises its version, and the nodes were checked before this plan's changes.
      return hasRemovedMember(seen);
    default:
      return false;
  }
}

function hasRemovedMember({ nodes, members }: Observation): boolean {
  const listedByNodes = Object.values(nodes).flatMap(({ view }) => view?.members ?? []);
  return listedByNodes.some(({ id }) => !members.some((member) => member.id === id));
}

const lateName = (late: Late): string =>
  late.late === "derived" ? late.key : `id of ${"node" in late.of ? late.of.node : late.of.member}`;

export function runbookText(
  step: Step,
  command: Command,
  seen: Observation,
  service: Service,
  target: Target,
): string {
  if (command.judged !== undefined) {
    // Only the plugin can judge this command's output, and a shell cannot run the plugin. So the runbook asks the operator,
    // and fails without a confirmation.
    const question = `Check this yourself: ${command.judged.byHand}\nType yes if it holds: `;
    return `printf %s ${quote(question)} >&2 && read -r answer </dev/tty && [ "$answer" = yes ]`;
  }
  const text = renderCommand(withoutSecretSettings(command, service), (late) => {
    const value = knownValue(late, seen, service, target);
    return value === undefined ? `"$(${service.lateShell(late, seen, target.desired)})"` : quote(value);
  });
  const body = inSubshell(
    step.retry === undefined ? text : retryLoop(text, step.retry.forMs, step.retry.everyMs),
  );
  const on = resolveWhere(step.on, seen);
  const functions = preambleFor(body, placedAt(service, target.nodes, on ?? ""));
  return functions === "" ? body : `${functions}\n${body}`;
}

/** A command with `exit` runs in a subshell, so that it does not end the operator's session. */
export const inSubshell = (command: string): string =>
  /\bexit\b/.test(command) ? `(\n${command}\n)` : command;

/** Repeats a command until it succeeds or the time is over. POSIX `sleep` takes only whole seconds. */
export function retryLoop(command: string, forMs: number, everyMs: number): string {
  const pauseMs = Math.max(everyMs, 1000);
  return [
    "tries=0",
    `until ${command}; do`,
    "  tries=$((tries + 1))",
    `  [ $tries -lt ${Math.ceil(forMs / pauseMs)} ] || exit 1`,
    `  sleep ${Math.round(pauseMs / 1000)}`,
    "done",
  ].join("\n");
}

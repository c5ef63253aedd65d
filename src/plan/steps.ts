/**
 * The steps of one change as a plan shows them: where each would run now, its exact command, whether its guard says
 * that it is already done, and what is expected to hold afterwards.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { HostNode } from "../model/facts/node.ts";
import { type Observation, stepContext, type Target } from "../model/facts/observation.ts";
import type { PlannedChange, PlannedStep } from "../model/runs/plan.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import { evaluate } from "../playbook/dsl/evaluate.ts";
import { resolveWhere } from "../playbook/dsl/late_values.ts";
import { type Probe, probeText } from "../playbook/dsl/probe.ts";
import { quote } from "../playbook/dsl/render.ts";
import { type Step, titleOf, transferText } from "../playbook/dsl/step.ts";
import { whereText } from "../playbook/dsl/where.ts";
import { stoppedBy } from "../rules/hosts/s29_dependents.ts";
import { arranged } from "./additions.ts";
import { commandText, inputText, inSubshell, retryLoop, runbookText } from "./command_text.ts";
import { afterMarks } from "./forecast.ts";
import { ownerWarnings } from "./other_owner.ts";
import { stepsFor } from "./requests.ts";
import { plannedSettings } from "./setting_changes.ts";
import { outcome, quorumAfterRestart } from "./step_expectations.ts";

/** A change with its steps, the observation that is expected after it, and the nodes on which it starts the process. */
export function planChange(
  service: Service,
  target: Target,
  seen: Observation,
  change: Change,
  exact: boolean,
): { readonly planned: PlannedChange; readonly after: Observation; readonly started: readonly HostNode[] } {
  const context = stepContext(target, seen);
  const steps = arranged(stepsFor(service, target, change, context), { service, target, change, context });
  let now = seen;
  const started = new Set<string>();
  const planned = steps.map((step): PlannedStep => {
    const skip = isDone(step, now);
    const text = planStep(step, now, service, target);
    const stops = skip ? [] : stoppedBy(step.effect, now);
    const node = skip ? undefined : startedBy(step.effect);
    if (node !== undefined) started.add(node);
    // A process that this change has started itself serves no clients yet.
    const restarts = node !== undefined && [seen, now].every(({ nodes }) => nodes[node]?.process === "yes");
    if (!skip) now = outcome(step, now, service, target.desired);
    return { ...text, ...(stops.length === 0 ? {} : { stops }), ...restarts && { restarts }, skip };
  });
  // The effect of a stop does not show that the member stays down for its maintenance.
  const quorumAfter = change.case === "restart"
    ? quorumAfterRestart(now, target.desired)
    : (change.case === "task" ? afterMarks(now, change.requested) : now).quorum;
  const settings = plannedSettings(service, change, seen);
  const otherOwner = ownerWarnings(service, change, seen);
  return {
    planned: {
      change,
      exact,
      before: seen,
      steps: planned,
      ...settings.length > 0 && { settings },
      ...otherOwner.length > 0 && { otherOwner },
      quorumAfter,
    },
    after: now,
    started: target.nodes.filter(({ name }) => started.has(name)),
  };
}

/** The node on which an effect starts a new process. */
export const startedBy = (effect: Effect): string | undefined =>
  effect.does === "starts" || effect.does === "restarts" || effect.does === "reboots"
    ? effect.node
    : undefined;

const isDone = (step: Step, seen: Observation): boolean =>
  (step.unless !== undefined && evaluate(step.unless, seen) === "yes") ||
  (step.onlyIf !== undefined && evaluate(step.onlyIf, seen) === "no");

/** What keeps a command from doing its work twice. */
function guardOf({ unless, onlyIf, effect, idempotent }: Step): Pick<PlannedStep, "guard"> {
  if (unless !== undefined) return { guard: `unless ${probeText(unless)}` };
  if (onlyIf !== undefined) return { guard: `only if ${probeText(onlyIf)}` };
  if (effect.does === "maintains") return { guard: "sent once" };
  return idempotent ? { guard: "idempotent" } : {};
}

/** Describes one step, as it would run in this state. */
export function planStep(
  step: Step,
  seen: Observation,
  service: Service,
  target: Target,
): Omit<PlannedStep, "skip"> {
  const on = resolveWhere(step.on, seen) ?? whereText(step.on);
  const common = { id: step.id, title: titleOf(step), on: step.on.on === "management" ? "management" : on };
  const { action } = step;
  switch (action.do) {
    case "run":
      return {
        ...common,
        effect: step.effect.does,
        command: commandText(action, seen, service, target),
        runbook: inputText(action, seen, service, target) +
          runbookText(step, action.command, seen, service, target),
        ...guardOf(step),
      };
    case "fetch":
      return {
        ...common,
        effect: step.effect.does,
        command: transferText(action),
        runbook:
          `# copy ${action.from} from here to a safe place, and compare its hash there with:\nsha256sum ${
            quote(action.from)
          }`,
        ...guardOf(step),
      };
    case "put":
      return {
        ...common,
        effect: step.effect.does,
        command: transferText(action),
        runbook: `# copy ${action.from} of the management node to ${action.to}, and compare its hash:\n` +
          `[ "$(sha256sum <${quote(action.to)} | cut -c 1-64)" = ${action.sha256} ]`,
        ...guardOf(step),
      };
    case "wait": {
      const test = service.probeShell(action.until, seen, target.desired);
      // The service's own tools and credentials are on its nodes.
      const runbookOn = nodeIn(action.until) ?? seen.members[0]?.node ?? target.desired[0]?.name;
      return {
        ...common,
        effect: "waits",
        guard: `until ${probeText(action.until)}`,
        ...(test === undefined || runbookOn === undefined
          ? {}
          : { runbook: inSubshell(retryLoop(test, step.timeoutMs, 1_000)), runbookOn }),
      };
    }
    case "must":
      return { ...common, effect: "must hold", guard: probeText(action.hold) };
    case "refuse":
      return { ...common, effect: "refuses", guard: action.why };
  }
}

/** The first node that a probe asks about. */
function nodeIn(probe: Probe): string | undefined {
  switch (probe.ask) {
    case "fact":
      return "node" in probe.of ? probe.of.node : undefined;
    case "settled":
      return probe.well.flatMap((subject) => "node" in subject ? [subject.node] : [])[0];
    case "all":
    case "any":
      return probe.probes.map(nodeIn).find((node) => node !== undefined);
    default:
      return undefined;
  }
}

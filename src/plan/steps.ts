/**
 * The steps of one change as a plan shows them: where each would run now, its exact command, whether its guard says
 * that it is already done, and what is expected to hold afterwards.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import type { HostNode } from "../model/node.ts";
import { type Observation, stepContext, type Target } from "../model/observation.ts";
import type { PlannedChange, PlannedStep } from "../model/plan.ts";
import { preambleFor } from "../node/shell.ts";
import { placedAt } from "../playbook/contract/placement.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import type { Command, Late } from "../playbook/dsl/command.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import { evaluate } from "../playbook/dsl/evaluate.ts";
import { lateValue, resolveWhere } from "../playbook/dsl/late_values.ts";
import { type Probe, probeText } from "../playbook/dsl/probe.ts";
import { quote, renderCommand } from "../playbook/dsl/render.ts";
import { type Acting, type Step, titleOf, transferText, withInputText } from "../playbook/dsl/step.ts";
import { whereText } from "../playbook/dsl/where.ts";
import { isFuture } from "../playbook/projection.ts";
import { inRunOrder } from "../rules/s18_snapshot.ts";
import { stoppedBy } from "../rules/s29_dependents.ts";
import { afterMarks } from "./forecast.ts";
import { loadSteps } from "./load_steps.ts";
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
  const steps = [
    ...loadSteps(service, change, seen).map(({ step }) => step),
    ...stepsFor(service, target, change, stepContext(target, seen)),
  ];
  let now = seen;
  const started = new Set<string>();
  const planned = inRunOrder(steps, change, seen).map((step): PlannedStep => {
    const skip = isDone(step, now);
    const text = planStep(step, now, service, target);
    const stops = skip ? [] : stoppedBy(step.effect, now);
    const node = skip ? undefined : startedBy(step.effect);
    if (node !== undefined) started.add(node);
    const restarts = node !== undefined && now.nodes[node]?.process === "yes";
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

/** A step without its effect on later ones. */
export function planStep(
  step: Step,
  seen: Observation,
  service: Service,
  target: Target,
): Omit<PlannedStep, "skip"> {
  const on = resolveWhere(step.on, seen) ?? whereText(step.on);
  const guard = step.unless !== undefined
    ? `unless ${probeText(step.unless)}`
    : step.onlyIf !== undefined
    ? `only if ${probeText(step.onlyIf)}`
    : step.effect.does === "maintains"
    ? "sent once"
    : step.idempotent
    ? "idempotent"
    : undefined;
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
        ...(guard === undefined ? {} : { guard }),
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
        ...(guard === undefined ? {} : { guard }),
      };
    case "put":
      return {
        ...common,
        effect: step.effect.does,
        command: transferText(action),
        runbook: `# copy ${action.from} of the management node to ${action.to}, and compare its hash:\n` +
          `[ "$(sha256sum <${quote(action.to)} | cut -c 1-64)" = ${action.sha256} ]`,
        ...(guard === undefined ? {} : { guard }),
      };
    case "wait": {
      const asked = service.probeShell(action.until, seen, target.desired);
      // The service's own tools and credentials are on its nodes.
      const runbookOn = nodeIn(action.until) ?? seen.members[0]?.node ?? target.desired[0]?.name;
      return {
        ...common,
        effect: "waits",
        guard: `until ${probeText(action.until)}`,
        ...(asked === undefined || runbookOn === undefined
          ? {}
          : { runbook: alone(bounded(asked, step.timeoutMs, 1_000)), runbookOn }),
      };
    }
    case "must":
      return { ...common, effect: "must hold", guard: probeText(action.hold) };
    case "refuse":
      return { ...common, effect: "refuses", guard: action.why };
  }
}

type Running = Extract<Acting, { readonly do: "run" }>;

const commandText = ({ command, input }: Running, seen: Observation, service: Service, target: Target) => {
  const text = exactText(command, seen, service, target);
  return input === undefined ? text : withInputText(
    text,
    exactText(input.of, seen, service, target),
    resolveWhere(input.on, seen) ?? whereText(input.on),
  );
};

/** For a person: what to run elsewhere first, as a comment. */
function inputText({ input }: Running, seen: Observation, service: Service, target: Target): string {
  if (input === undefined) return "";
  const on = resolveWhere(input.on, seen) ?? whereText(input.on);
  const text = exactText(input.of, seen, service, target);
  const lines = `${preambleFor(text, placedAt(service, target.nodes, on))}${text}`.trim().split("\n");
  return [
    `this step reads the output of the following command, which runs on ${on}. The output may be a secret, so do not save it`,
    ...lines.map((line) => `  ${line}`),
  ].map((line) => `# ${line}\n`).join("");
}

/** What runs; a value that does not exist yet stands by its name. */
function exactText(command: Command, seen: Observation, service: Service, target: Target): string {
  return renderCommand(command, (late) => {
    const value = knownValue(late, seen, service, target);
    return value === undefined ? `<${lateName(late)}>` : quote(value);
  });
}
/** A late value that exists already; that of a member that does not stands for itself as `<id of n4>`. */
function knownValue(late: Late, seen: Observation, service: Service, target: Target): string | undefined {
  const value = isOpen(late, seen) ? undefined : lateValue(late, seen, service, target.desired);
  return value?.startsWith("<") ? undefined : value;
}
/** What is derived while a member has no id yet would be a guess. */
const isOpen = (late: Late, seen: Observation): boolean => {
  if (late.late === "memberId") {
    const { of } = late;
    return "node" in of && seen.members.some((m) => m.node === of.node && isFuture(m));
  }
  return (late.key === "initialCluster" && seen.members.some(isFuture)) ||
    // There may be another one before the step.
    late.key === "election" ||
    (late.key === "clusterId" && seen.clusterId?.startsWith("<") === true) ||
    // ZooKeeper counts the changes of its list, and what was seen of that is from before those of this plan.
    (late.key === "version" && Object.values(seen.nodes).some(({ view }) => !listsAll(view?.members, seen)));
};
const listsAll = (members: readonly { readonly id: string }[] = [], seen: Observation): boolean =>
  members.every((m) => seen.members.some((now) => now.id === m.id));
const lateName = (late: Late): string =>
  late.late === "derived" ? late.key : `id of ${"node" in late.of ? late.of.node : late.of.member}`;

function runbookText(
  step: Step,
  command: Command,
  seen: Observation,
  service: Service,
  target: Target,
): string {
  if (command.judged !== undefined) {
    // No shell can run the judge. The step fails unless the operator confirms, so that a script cannot skip the check.
    const question = `Check this yourself: ${command.judged.byHand}\nType yes if it holds: `;
    return `printf %s ${quote(question)} >&2 && read -r answer </dev/tty && [ "$answer" = yes ]`;
  }
  const text = renderCommand(command, (late) => {
    const value = knownValue(late, seen, service, target);
    return value === undefined ? `"$(${service.lateShell(late, seen, target.desired)})"` : quote(value);
  });
  const body = alone(step.retry === undefined ? text : bounded(text, step.retry.forMs, step.retry.everyMs));
  const on = resolveWhere(step.on, seen);
  const functions = preambleFor(body, placedAt(service, target.nodes, on ?? ""));
  return functions === "" ? body : `${functions}\n${body}`;
}
/** The first node that a probe asks about. */
function nodeIn(probe: Probe): string | undefined {
  switch (probe.ask) {
    case "fact":
      return "node" in probe.of ? probe.of.node : undefined;
    case "settled":
      return probe.well.flatMap((s) => "node" in s ? [s.node] : [])[0];
    case "all":
    case "any":
      return probe.probes.map(nodeIn).find((n) => n !== undefined);
    default:
      return undefined;
  }
}
/** What may leave its shell gets one of its own: the person who typed it stays. */
const alone = (command: string): string => /\bexit\b/.test(command) ? `(\n${command}\n)` : command;
/** Again and again, for a while. */
const bounded = (command: string, forMs: number, everyMs: number): string =>
  `tries=0\nuntil ${command}; do\n  tries=$((tries + 1))\n  [ $tries -lt ${
    Math.ceil(forMs / Math.max(everyMs, 1000))
  } ] || exit 1\n  sleep ${Math.max(1, Math.round(everyMs / 1000))}\ndone`;

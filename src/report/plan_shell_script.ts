/**
 * `plan -o sh`: the same plan as sections of shell text, which an operator runs by hand.
 *
 * @module
 */
import { labelOf } from "./headline.ts";
import { ENVIRONMENT } from "../model/io/environment.ts";
import { subjectOf } from "../model/runs/change.ts";
import type { HostNode } from "../model/facts/node.ts";
import type { PlannedStep, ServicePlan } from "../model/runs/plan.ts";
import { quorumLine, votersText } from "./format.ts";

/** The head of the script. The steps must run on different hosts, so the script exits at once if it is run as a whole. */
const HEAD = `#!/bin/sh
# A runbook: what \`quorate apply\` would do, one section a step. Run the sections in their order, each as root in a
# POSIX shell on the host that it names. Check the output before the next one. No lock is held meanwhile, so stop the
# timer that runs \`quorate apply\`. Begin each shell with this line, as Quorate does:
#   ${ENVIRONMENT}
echo 'This is a runbook: run its sections one by one, each on the host that it names.' >&2
exit 64
`;

/** Plans as a shell script. `hosts` gives the nodes of a service's config. */
export function runbook(
  plans: readonly ServicePlan[],
  hosts: (service: string) => readonly HostNode[],
): string {
  const placeOf = (plan: ServicePlan) => (on: string): string => {
    if (on === "management") return "the management node";
    const host = hosts(plan.name).find(({ name }) => name === on)?.host ?? on;
    return host === on ? on : `${on} (${host})`;
  };
  const shared = sharedFunctions(plans);
  const functions = shared.size === 0
    ? ""
    : `${FUNCTIONS}${[...shared].join("")}# --- end of the functions\n`;
  const sections = plans.map((plan) => serviceText(withoutFunctions(plan, shared), placeOf(plan)));
  return HEAD + functions + sections.join("");
}

const FUNCTIONS = `
# --- functions: the steps call these. Paste them once into the shell on each host, before its first step.
`;

/**
 * Matches the function definitions in front of a step's command. Comments, and the variables that the functions read,
 * may come first.
 */
const PREAMBLE = /^((?:#.*\n|quorate_\w+=.*\n)*)((?:[a-z_]\w*\(\) [{(]\n(?:.*\n)*?[)}]\n)*)\n?/;
const DEFINITION = /^[a-z_]\w*\(\) [{(]\n(?:.*\n)*?[)}]\n/gm;

const definitionsIn = (text: string): readonly string[] => PREAMBLE.exec(text)?.[2]?.match(DEFINITION) ?? [];

/**
 * The shell functions that are identical in all steps. A function that differs between hosts or services stays with its
 * steps.
 */
function sharedFunctions(plans: readonly ServicePlan[]): ReadonlySet<string> {
  const steps = plans.flatMap(({ changes }) => changes.flatMap((change) => change.steps));
  const all = new Set(steps.flatMap((step) => definitionsIn(step.runbook ?? "")));
  const byName = Map.groupBy(all, (text) => text.slice(0, text.indexOf("(")));
  return new Set([...byName.values()].filter((texts) => texts.length === 1).flat());
}

const withoutFunctions = (plan: ServicePlan, shared: ReadonlySet<string>): ServicePlan => ({
  ...plan,
  changes: plan.changes.map((change) => ({
    ...change,
    steps: change.steps.map(({ runbook, ...step }) => {
      if (runbook === undefined) return step;
      const own = definitionsIn(runbook).filter((text) => !shared.has(text)).join("");
      return { ...step, runbook: runbook.replace(PREAMBLE, (_, before: string) => before + own) };
    }),
  })),
});

function serviceText(plan: ServicePlan, place: (on: string) => string): string {
  const rule = "=".repeat(100);
  const refusals = plan.refusals.flatMap((refusal) => [
    `# refused by ${labelOf(refusal)}: ${refusal.evidence}`,
    `#   to go on: ${refusal.unblock}`,
  ]);
  const head = [
    "",
    `# ${rule}`,
    `# ${plan.name} (${plan.plugin}): ${plan.case}`,
    `# now: ${quorumLine(plan.seen.state, plan.seen.quorum)}`,
    ...refusals,
  ].map(comment);
  const changes = plan.changes.flatMap(({ change, exact, steps, quorumAfter }, index) => [
    "",
    comment(
      `# --- change ${index + 1} of ${plan.changes.length}: ${change.case} ${subjectOf(change)}` +
        (exact ? "" : "; only a forecast: run `quorate plan` again before this change"),
    ),
    ...steps.map((step, position) =>
      stepText(step, `${position + 1}/${steps.length}`, place(step.runbookOn ?? step.on))
    ),
    "",
    `# quorum after this change: ${votersText(quorumAfter)}`,
  ]);
  return [...head, ...changes, ""].join("\n");
}

function stepText(step: PlannedStep, number: string, place: string): string {
  const head = [
    "",
    `# step ${number} ${step.id}, on ${place}: ${step.title}`,
    `#   effect: ${step.effect}${step.guard === undefined ? "" : `; ${step.guard}`}`,
  ];
  const body = step.runbook ?? step.command;
  if (body === undefined) return [...head, "#   nothing to run: check this yourself"].map(comment).join("\n");
  if (!step.skip) return [...head.map(comment), body.trimEnd()].join("\n");
  return [
    ...head,
    "#   already done, so there is nothing to do; it would be:",
    ...body.trimEnd().split("\n").map((line) => `#   ${line}`),
  ].map(comment).join("\n");
}

/**
 * Makes text safe for a shell comment. A line break in a host's output would end the comment, and the rest would be
 * run.
 */
const comment = (text: string): string => text.replaceAll(/[\r\n]+/g, " ");

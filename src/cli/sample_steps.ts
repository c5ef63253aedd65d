/**
 * Prints the steps of a custom playbook or plugin for `quorate check`.
 *
 * @module
 */
import type { Chosen } from "../config/config.ts";
import { targetIn } from "../config/targets.ts";
import { placeOfStep } from "../authoring/load/call_sites.ts";
import { variantsOf } from "../authoring/load/samples.ts";
import { type Case, caseNames, subjectOf } from "../model/runs/change.ts";
import { stepContext, type Target } from "../model/facts/observation.ts";
import type { PlannedStep } from "../model/runs/plan.ts";
import { stepsFor } from "../plan/requests.ts";
import { type Sample, sampleCase } from "../plan/sample.ts";
import { planChange } from "../plan/steps.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import type { Step } from "../playbook/dsl/step.ts";
import type { Line } from "../report/lines.ts";
import { type Cli, type GlobalFlags, print, say } from "./cli.ts";
import { serviceOf } from "../manager/registry.ts";

/** The cases in which a node joins a running cluster. */
const JOINS: readonly Case[] = ["add", "replace", "repairWiped"];

/** An operator's requests that interrupt a member. */
const REQUESTS = ["restartMember", "stopMember"];

/** The changes to show, each with its heading as `about`. */
function samplesToShow(service: Service, target: Target): readonly Sample[] {
  const spare = target.nodes.find((node) => !target.desired.includes(node))?.name;
  return caseNames.flatMap((kind) => {
    const { seen, change } = sampleCase(target, kind, kind === "add" ? spare : undefined);
    const about = `${kind} ${subjectOf(change)}`;
    const usual = { about, seen, change };
    if (change.case === "replace") {
      return [usual, { about: `${about}, dead`, seen, change: { ...change, dead: true } }];
    }
    if (change.case !== "task") return [usual];
    const requests = variantsOf(service, target, kind).filter((sample) => REQUESTS.includes(sample.about));
    return [
      usual,
      ...requests.map((sample) => ({ ...sample, about: `${sample.about} ${change.node.name}` })),
    ];
  });
}

/**
 * The planned steps, merged with the built-in steps that the custom playbook has removed. Each of those follows the
 * step that preceded it in the built-in plan.
 */
function withRemoved(
  planned: readonly PlannedStep[],
  builtIn: readonly PlannedStep[],
): readonly PlannedStep[] {
  const all = [...planned];
  let position = 0;
  for (const step of builtIn) {
    const index = all.findIndex(({ id }) => id === step.id);
    if (index < 0) all.splice(position, 0, step);
    position = (index < 0 ? position : index) + 1;
  }
  return all;
}

/** The steps of each case. `+` marks those of the author's playbook, and `-` those that only the plugin's own playbook has. */
export function printSampleSteps(
  cli: Cli,
  flags: GlobalFlags,
  file: string,
  { config, service }: Chosen,
): void {
  const bound = serviceOf(config, service, service.playbook?.cases);
  const original = service.playbook && serviceOf(config, service, undefined);
  const target = targetIn(config)(service);
  const isCustom = (step: Step): boolean => service.own === undefined && placeOfStep(step) !== undefined;
  const extended = new Set<Case>();
  const lines = samplesToShow(bound, target).flatMap(({ about, seen, change }): readonly Line[] => {
    const context = stepContext(target, seen);
    if (bound.steps(change, context).some(isCustom)) extended.add(change.case);
    const addedIds = stepsFor(bound, target, change, context).filter(isCustom).map(({ id }) => id);
    const plan = (of: Service) => planChange(of, target, seen, change, false).planned.steps;
    const planned = plan(bound);
    return [
      [["bold", about]],
      ...withRemoved(planned, original ? plan(original) : []).map((step): Line => {
        const where = ` on ${step.on === "management" ? "this host" : step.on}`;
        if (!planned.includes(step)) return [["red", `  - ${step.id}`], where];
        if (!addedIds.includes(step.id)) return [`    ${step.id}`, ["dim", where]];
        const command = step.command === undefined ? "" : `  $ ${step.command}`;
        return [["green", `  + ${step.id}`], where, ["cyan", command]];
      }),
    ];
  });
  const heading = service.playbook === undefined
    ? `${file}: the plugin`
    : `${file}: a playbook for the plugin`;
  print(cli, flags, [
    [`${heading} ${service.plugin.name}, with sample data; no host was contacted`],
    ...lines,
  ]);
  const extendedJoins = JOINS.filter((kind) => extended.has(kind)).join(", ");
  const otherJoins = JOINS.filter((kind) => !extended.has(kind)).join(", ");
  if (extendedJoins !== "" && otherJoins !== "") {
    say(cli, flags, [[
      ["yellow", `${file}: warning: `],
      `your steps run in ${extendedJoins}, but nodes also join during ${otherJoins}. To run a step at every join, use withHooks`,
    ]]);
  }
}

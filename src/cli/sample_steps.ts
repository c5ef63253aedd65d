/**
 * Prints the steps of a custom playbook or plugin for `quorate check`.
 *
 * @module
 */
import type { Chosen } from "../config/config.ts";
import { targetIn } from "../config/targets.ts";
import { placeOfStep } from "../authoring/load/call_sites.ts";
import { type Case, caseNames, subjectOf } from "../model/change.ts";
import { sampleCase } from "../plan/sample.ts";
import { planChange } from "../plan/steps.ts";
import type { Line } from "../report/lines.ts";
import { type Cli, type GlobalFlags, print, say } from "./cli.ts";
import { serviceOf } from "../manager/registry.ts";

/** The cases in which a node joins a running cluster. */
const JOINS: readonly Case[] = ["add", "replace", "repairWiped"];

/** The steps of each case; those of the author's own file are marked. */
export function printSampleSteps(
  cli: Cli,
  flags: GlobalFlags,
  file: string,
  { config, service }: Chosen,
): void {
  const bound = serviceOf(config, service, service.playbook?.cases);
  const target = targetIn(config)(service);
  const spare = target.nodes.find((n) => !target.desired.includes(n))?.name;
  const extended = new Set<Case>();
  const samples = caseNames.flatMap((kind) => {
    const { seen, change } = sampleCase(target, kind, kind === "add" ? spare : undefined);
    const changes = change.case === "replace" ? [change, { ...change, dead: true }] : [change];
    return changes.map((variant) => ({ kind, seen, change: variant }));
  });
  const lines = samples.flatMap(({ kind, seen, change }): readonly Line[] => {
    const { desired, policy } = target;
    const backup = policy.backup !== false;
    const steps = bound.steps(change, { seen, desired, backup, joinTimeoutMs: policy.joinTimeoutMs });
    if (service.own === undefined && steps.some((step) => placeOfStep(step) !== undefined)) {
      extended.add(kind);
    }
    const { planned } = planChange(bound, target, seen, change, false);
    return [
      [["bold", `${kind} ${subjectOf(change)}${"dead" in change && change.dead ? ", dead" : ""}`]],
      ...planned.steps.map((step): Line => {
        // A plan has the steps in the order in which they run.
        const original = steps.find(({ id }) => id === step.id);
        const isCustom = original !== undefined && placeOfStep(original) !== undefined;
        const where = ` on ${step.on === "management" ? "this host" : step.on}`;
        const line = step.command === undefined ? "" : `  $ ${step.command}`;
        return isCustom && service.own === undefined
          ? [["green", `  + ${step.id}`], where, ["cyan", line]]
          : [`    ${step.id}`, ["dim", where]];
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

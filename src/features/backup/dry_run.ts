/**
 * The plan of `quorate backup --dry-run`: the steps on the member, and a step for each copy.
 *
 * @module
 */
import { viewOf } from "../../engine/view/view.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import type { PlannedStep, ServicePlan } from "../../model/runs/plan.ts";
import { planChange } from "../../plan/steps.ts";
import { type Backups, writableTargets } from "./records.ts";
import { chooseSource } from "./choose_follower.ts";

/** Makes the same checks as a backup. Takes no lock, and does not contact the copy targets. */
export async function planBackup(run: ServiceRun, backups: Backups): Promise<ServicePlan> {
  const { service, target } = run;
  const choice = await chooseSource(run, backups, viewOf(run));
  const plan = { name: service.name, plugin: service.plugin, seen: choice.seen, changes: [], refusals: [] };
  if ("refusal" in choice) return { ...plan, case: "refused", refusals: [choice.refusal] };
  const change = { ...choice.change, why: "an operator asked for it" };
  const { planned } = planChange(service, target, choice.seen, change, true);
  const copies = writableTargets(backups).map(({ url }): PlannedStep => ({
    id: `copy:${url}`,
    title: `copy the backup to ${url}, and delete expired copies`,
    on: "management",
    effect: "nothing",
    skip: false,
  }));
  return { ...plan, case: change.case, changes: [{ ...planned, steps: [...planned.steps, ...copies] }] };
}

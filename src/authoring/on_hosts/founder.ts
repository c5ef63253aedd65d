/**
 * Finds out how a custom plugin forms its cluster.
 *
 * @module
 */
import type { Target } from "../../model/facts/observation.ts";
import { sampleCase } from "../../plan/sample.ts";
import { planChange } from "../../plan/steps.ts";
import type { Service } from "../../playbook/contract/plugin.ts";

/** Whether the plan of a bootstrap starts only one member. The others then have to join with `add`. */
export function growsFromOne(service: Service, target: Target): boolean {
  const three = { ...target, desired: target.nodes.slice(0, 3) };
  const { seen, change } = sampleCase(three, "bootstrap");
  return planChange(service, three, seen, change, false).started.length === 1;
}

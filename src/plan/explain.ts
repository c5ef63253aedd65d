/**
 * Plans one case with sample facts on the nodes of the config, for `quorate explain`. It contacts no host.
 *
 * @module
 */
import type { Case } from "../model/runs/change.ts";
import type { Target } from "../model/facts/observation.ts";
import type { ServicePlan } from "../model/runs/plan.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { ofTasks, sampleCase } from "./sample.ts";
import { planChange } from "./steps.ts";

/** Plans one case for one node, by default the last one under `members:`. */
export function explainCase(service: Service, target: Target, kind: Case, nodeName?: string): ServicePlan {
  const sample = { about: "", ...sampleCase(target, kind, nodeName) };
  const { seen } = sample;
  const changes = ofTasks(sample, service).map(({ change }) =>
    planChange(service, target, seen, change, false).planned
  );
  return { name: service.name, plugin: service.plugin, case: kind, seen, changes, refusals: [] };
}

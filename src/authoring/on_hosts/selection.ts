/**
 * The conformance scenarios that `quorate check --on` plays. They cover each case that needs no second version or changed setting,
 * and their faults touch only the service, never the host's network or disks.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import { sampleCase } from "../../plan/sample.ts";
import { stepContext } from "../../model/facts/observation.ts";
import type { Plugin } from "../../playbook/contract/define_plugin.ts";
import { missingFor } from "../../playbook/contract/missing_functions.ts";
import { destructive, keyOf, preserving } from "../conformance/scenarios.ts";
import type { Scenario } from "../conformance/steps.ts";

// deno-fmt-ignore
export const SCENARIO_KEYS: readonly string[] = [
  "bootstrap", "add", "replace", "replaceDead", "repairCrashed", "repairLeader", "repairWiped", "startedEmpty",
  "latch", "restart", "prune", "quorumLost", "maintain", "rollingRestart", "moveLeader", "rebuild", "backup",
  "recover", "restore",
];

export interface Selected {
  readonly key: string;
  readonly title: string;
  readonly scenario: Scenario;
}

/** The scenarios with these keys, in the order of the suite. The others need the cluster of `bootstrap`, so it is always among them. */
export const selected = (keys: readonly string[]): readonly Selected[] =>
  Object.entries({ ...preserving, ...destructive })
    .map(([name, scenario]) => ({ key: keyOf(name), title: name.slice(name.indexOf(":") + 2), scenario }))
    .filter(({ key }) => key === "bootstrap" || keys.includes(key));

/** Why the plugin cannot play a scenario, if it lacks an optional function. */
export function lackingFor(
  key: string,
  plugin: Plugin,
  { service, target }: Pick<ServiceRun, "service" | "target">,
): string | undefined {
  if ((key === "backup" || key === "restore") && !plugin.backup) return "it has no `backup`";
  if (key === "backup" && service.cannotVerify) return "it cannot verify a backup";
  if (key === "restore" || key === "recover") return missingFor(key, service);
  if (key !== "moveLeader") return undefined;
  const { seen, change } = sampleCase(target, "task");
  const steps = change.case === "task"
    ? service.steps({ ...change, task: "", disturbs: true }, stepContext(target, seen))
    : [];
  return steps.some(({ effect }) => effect.does === "movesLeaderFrom") ? undefined : "it has no `transfer`";
}

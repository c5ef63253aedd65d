/**
 * The steps in which the service's own binary reads each usable disk before `recover` stops anything (S19). A parser may
 * underestimate a disk, so the disks that were not chosen are loaded too.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { HostNode } from "../model/facts/node.ts";
import type { Observation } from "../model/facts/observation.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { nothing } from "../playbook/dsl/effect.ts";
import { run, type Step, step } from "../playbook/dsl/step.ts";
import { node } from "../playbook/dsl/where.ts";

/** The time limit for copying all data and replaying its log. */
const LOAD_MS = 3_600_000;

export interface LoadStep {
  readonly disk: HostNode;
  readonly step: Step;
}

export function loadSteps(
  { survey, plugin }: Service,
  change: Change,
  seen: Observation,
): readonly LoadStep[] {
  const load = survey?.load;
  if (change.case !== "recover" || load === undefined) return [];
  return (change.toLoad ?? []).map((disk) => ({
    disk,
    step: step(`load:${disk.name}`, run(load.command(disk, seen, change.diskDetails?.[disk.name])), {
      title: `let ${plugin} read a copy of the data on ${disk.name}`,
      on: node(disk),
      effect: nothing,
      idempotent: true,
      timeoutMs: load.timeoutMs ?? LOAD_MS,
    }),
  }));
}

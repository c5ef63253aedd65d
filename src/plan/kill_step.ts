/**
 * Ends the process of a member that runs but does not serve, so that the playbook can start it like a crashed one.
 *
 * @module
 */
import { placedOn } from "../playbook/contract/placement.ts";
import { sh } from "../playbook/dsl/command.ts";
import { healthy } from "../playbook/dsl/probe.ts";
import { run, type Step, step } from "../playbook/dsl/step.ts";
import { node } from "../playbook/dsl/where.ts";
import type { ChangeToPlan } from "./change_to_plan.ts";

export function withKill(steps: readonly Step[], { service, change }: ChangeToPlan): readonly Step[] {
  if (change.case !== "repairCrashed" || !change.stalled) return steps;
  const host = change.node;
  const command = sh`quorate_kill ${service.name} ${placedOn(service, host).unit}`;
  const kill = step(`kill:${host.name}`, run(command), {
    title: `kill the process on ${host.name}, which does not serve`,
    on: node(host),
    // A leader that does not serve cannot be relied on to transfer its leadership.
    effect: { does: "pauses", node: host.name, elects: true },
    unless: healthy(host),
    timeoutMs: 90_000,
  });
  return [kill, ...steps];
}

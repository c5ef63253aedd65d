/**
 * The steps that record on the nodes that a maintenance begins or ends.
 *
 * @module
 */
import { maintenanceLines } from "../node/maintenance_mark.ts";
import { sh } from "../playbook/dsl/command.ts";
import { run, type Step, step } from "../playbook/dsl/step.ts";
import { waitSettled } from "../playbook/standard/fence_latch_steps.ts";
import { type ChangeToPlan, refusesAtOnce } from "./change_to_plan.ts";

/** The marks follow the stop. If the run is killed before them, the next run starts the member again. */
export function withMaintenanceMarks(
  steps: readonly Step[],
  { service, change, context }: ChangeToPlan,
): readonly Step[] {
  if (change.case !== "task" || refusesAtOnce(steps)) return steps;
  const { requested, node } = change;
  if (requested === undefined || !("entries" in requested)) return steps;
  const state = requested.entries[node.name]?.hold === undefined ? "is back in service" : "is in maintenance";
  const command = sh`quorate_mark ${service.name} maintenance ${maintenanceLines(requested.entries)}`;
  const marks = requested.on.map((name) =>
    step(`mark:${name}`, run(command), {
      title: `record on ${name} that ${node.name} ${state}`,
      on: { on: "node", node: name },
      effect: { does: "configures", node: name, join: "unchanged" },
      idempotent: true,
    })
  );
  const waits = requested.do === "await" ? [waitSettled("wait-all", [node], context.seen)] : [];
  return [...steps, ...marks, ...waits];
}

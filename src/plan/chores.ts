/**
 * The steps of a change. Those of an operator's request are the same for all plugins, except for the leadership transfer, which
 * is the playbook's case `task`.
 *
 * @module
 */
import type { Change, Changes } from "../model/change.ts";
import type { Chore } from "../model/operation.ts";
import { maintenanceLines } from "../node/maintenance_mark.ts";
import { sh } from "../playbook/command.ts";
import { placedOn } from "../playbook/placement.ts";
import type { Service, StepContext } from "../playbook/plugin.ts";
import { waitSettled } from "../playbook/fence_latch_steps.ts";
import { refuse, run, type Step, step } from "../playbook/step.ts";
import { node } from "../playbook/where.ts";

export function stepsFor(service: Service, change: Change, context: StepContext): readonly Step[] {
  return change.case === "task" && change.chore !== undefined
    ? choreSteps(service, change, change.chore, context)
    : service.steps(change, context);
}

function choreSteps(
  service: Service,
  task: Changes["task"],
  chore: Chore,
  context: StepContext,
): readonly Step[] {
  const { name } = task.node, { unit } = placedOn(service, task.node);
  const healthy = waitSettled("wait-all", [task.node], context.seen);
  const marks = "entries" in chore ? markSteps(service.name, name, chore) : [];
  if (chore.do === "mark") return marks;
  if (chore.do === "await") return [...marks, healthy];
  // No task has this name, so these are the steps of the case alone. The last one waits until all are healthy.
  const handOver = service.steps({ ...task, case: "task", task: "", disturbs: true }, context);
  if (handOver[0]?.action.do === "refuse") return handOver;
  const transfers = handOver.some(({ effect }) => effect.does === "movesLeaderFrom");
  if (chore.do === "handOver") return transfers ? handOver : [cannotTransfer(service)];
  const how = { node: name, ...(transfers ? {} : { elects: true } as const) };
  const here = { on: node(task.node), idempotent: true, timeoutMs: 120_000 } as const;
  if (chore.do === "restart") {
    const restart = step(`restart:${name}`, run(sh`quorate_restart ${unit}`), {
      title: `restart ${service.name} on ${name}`,
      effect: { does: "restarts", ...how },
      ...here,
    });
    return [...handOver.slice(0, -1), restart, healthy];
  }
  const stop = step(
    `stop:${name}`,
    run(sh`quorate_note_dependents ${service.name} ${unit} && sv_stop ${unit} 100`),
    {
      title: `stop ${service.name} on ${name}`,
      effect: { does: "pauses", ...how },
      ...here,
    },
  );
  // The mark comes last. If the run is killed before it, the next run starts the member again.
  return [...handOver.slice(0, -1), stop, ...marks];
}

function markSteps(
  service: string,
  about: string,
  { entries, on }: Extract<Chore, { readonly on: unknown }>,
): readonly Step[] {
  const state = entries[about]?.hold === undefined ? "is back in service" : "is in maintenance";
  return on.map((name) =>
    step(`mark:${name}`, run(sh`quorate_mark ${service} maintenance ${maintenanceLines(entries)}`), {
      title: `record on ${name} that ${about} ${state}`,
      on: { on: "node", node: name },
      effect: { does: "configures", node: name, join: "unchanged" },
      idempotent: true,
    })
  );
}

const cannotTransfer = ({ name, plugin }: Service): Step =>
  step(
    "refuse",
    refuse(
      "S11",
      `${plugin} has no command that transfers leadership; it elects a leader when the current one stops`,
      `use \`quorate maintain NODE\` or \`quorate restart ${name}\`, which wait for that election`,
    ),
  );

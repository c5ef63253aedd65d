/**
 * The steps of a change: those of the playbook, with what `additions.ts` inserts. An operator's request is made of the
 * playbook's cases `task`, which transfers leadership, and `restartMember` or `stopMember`.
 *
 * @module
 */
import { memberOrNone, requestedTask } from "../classify/upkeep/requests.ts";
import { advise } from "../model/advice/advise.ts";
import type { ApprovedPlan } from "../model/policy/approval_record.ts";
import { planState } from "../model/policy/approved_plan.ts";
import type { Change, Changes } from "../model/runs/change.ts";
import type { HostNode } from "../model/facts/node.ts";
import type { Observation, Target } from "../model/facts/observation.ts";
import type { HostWork, RequestedWork } from "../model/runs/request.ts";
import { ACCEPTANCE_MARK, acceptanceLines } from "../node/acceptance_mark.ts";
import { APPROVAL_MARK, approvalLines } from "../node/approval_mark.ts";
import { sh } from "../playbook/dsl/command.ts";
import { placedOn } from "../playbook/contract/placement.ts";
import type { Service, StepContext } from "../playbook/contract/plugin.ts";
import { refuse, run, type Step, step } from "../playbook/dsl/step.ts";
import { restartStep, stopStep } from "../playbook/standard/steps.ts";
import { node } from "../playbook/dsl/where.ts";
import { withInsertions } from "./additions.ts";
import { refusesAtOnce } from "./change_to_plan.ts";
import { ownClusterSteps } from "./join_steps.ts";
import { provisionSteps } from "./provision_steps.ts";

export function stepsFor(
  service: Service,
  target: Target,
  change: Change,
  context: StepContext,
): readonly Step[] {
  // A playbook's case `retire` is written for former members, and would judge this data by its ids.
  const ownCluster = ownClusterSteps(service, change, context.seen);
  if (ownCluster !== undefined) return ownCluster;
  const steps = change.case === "task" && change.requested !== undefined
    ? requestedSteps(service, change, change.requested, context)
    : service.steps(change, context);
  return withInsertions(steps, { service, target, change, context });
}

const TASK_NAMES = {
  rebootHost: "reboot",
  runOnHost: "command",
  forget: "forget",
  hook: "hook",
  certificates: "certificates",
} as const;

/** Work on a host as a change. */
export const hostChange = (seen: Observation, on: HostNode, work: HostWork): Change =>
  requestedTask(TASK_NAMES[work.do], memberOrNone(seen, on), on, "requested", work);

const unguardStep = (host: HostNode, units: readonly string[]): Step =>
  step(
    `remove-guard:${host.name}`,
    run(sh`for guarded in ${units}; do sv_unguard "$guarded" || exit; done`),
    {
      title: `remove the start guard from ${
        units.join(", ")
      } on ${host.name}, which is not this service's own unit`,
      on: node(host),
      effect: { does: "unguards", node: host.name },
      idempotent: true,
      timeoutMs: 90_000,
    },
  );

const renameStep = ({ renaming }: Service, host: HostNode, name: string, seen: Observation): Step =>
  step(`rename:${host.name}`, run(renaming?.command(host, name, seen) ?? sh`false`), {
    title: `record on ${host.name} that it joins as ${name}`,
    on: node(host),
    effect: { does: "configures", node: host.name, join: "unchanged", newName: name },
    idempotent: true,
  });

function requestedSteps(
  service: Service,
  task: Changes["task"],
  requested: RequestedWork,
  context: StepContext,
): readonly Step[] {
  if (
    requested.do === "rebootHost" || requested.do === "runOnHost" || requested.do === "forget" ||
    requested.do === "certificates" || requested.do === "hook"
  ) {
    return service.steps({ ...task, case: "task" }, context);
  }
  if (requested.do === "unguard") return [unguardStep(task.node, requested.units)];
  if (requested.do === "rename") return [renameStep(service, task.node, requested.name, context.seen)];
  if (requested.do === "install") {
    return service.joinerVersion?.install(task.node, requested.version, context.seen) ?? [];
  }
  if (requested.do === "provision") return provisionSteps(service, task.node, requested, context.seen);
  if (requested.do === "approval") {
    return requested.nodes.map((host) => approvalStep(service.name, host, requested.plan));
  }
  if (requested.do === "acceptRollback") {
    return requested.nodes.map((host) =>
      acceptanceStep(service.name, host, acceptanceLines(requested.serial, requested.givenUp?.[host.name]))
    );
  }
  // The additions supply the marks of a maintenance.
  if (requested.do === "mark" || requested.do === "await") return [];
  // No task has an empty name, so these are the steps of the case `task` alone.
  const { requested: _, ...plain } = task;
  const transfer = service.steps({ ...plain, case: "task", task: "", disturbs: true }, context);
  if (refusesAtOnce(transfer)) return transfer;
  const transfers = transfer.some(({ effect }) => effect.does === "movesLeaderFrom");
  if (requested.do === "transfer") return transfers ? transfer : [cannotTransfer(service)];
  const own = service.steps({ ...task, case: "task" }, context);
  const unit = { service: service.name, unit: placedOn(service, task.node).unit };
  const usual = (requested.do === "restart" ? restartStep : stopStep)(
    task.node,
    unit,
    transfers ? {} : { elects: true },
  );
  return [...transfer, ...own.length > 0 ? own : [usual]];
}

const acceptanceStep = (service: string, host: HostNode, lines: readonly string[]): Step =>
  step(`accept:${host.name}`, run(sh`quorate_mark ${service} ${ACCEPTANCE_MARK} ${lines}`), {
    title: `record on ${host.name} that the cluster's present data is accepted`,
    on: node(host),
    effect: { does: "configures", node: host.name, join: "unchanged" },
    idempotent: true,
  });

const approvalStep = (service: string, host: HostNode, plan: ApprovedPlan): Step =>
  step(`approval:${host.name}`, run(sh`quorate_mark ${service} ${APPROVAL_MARK} ${approvalLines(plan)}`), {
    title: `record on ${host.name} that the plan ${plan.id} is ${planState(plan)}`,
    on: node(host),
    effect: { does: "configures", node: host.name, join: "unchanged" },
    idempotent: true,
  });

const cannotTransfer = ({ name, plugin }: Service): Step =>
  step(
    "refuse",
    refuse(
      "S11",
      `${plugin} has no command that transfers leadership; it elects a leader when the current one stops`,
      advise(
        { run: "quorate maintain NODE" },
        "or",
        { run: `quorate restart ${name}` },
        { note: "each waits for that election" },
      ),
    ),
  );

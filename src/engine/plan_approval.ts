/**
 * The plan that an id approves: everything that `apply` would do if the policy held nothing back. Pure.
 *
 * The id is a hash of the cluster's id, the voters, the digest of the config, a serial number, and the set of work,
 * such as `join n4`. The rules of the policy are left out because they read the clock and the state directory, and a
 * set does not depend on the leader. The id is no secret: a user who can run `apply` can also pass `--allow all`.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { classify } from "../classify/classify.ts";
import type { ApprovedPlan } from "../model/approval_record.ts";
import { PLAN_ID_LENGTH, planOfConfig, planOfRun, recordedPlan, taskWork } from "../model/approved_plan.ts";
import type { Change } from "../model/change.ts";
import { memberText, type Memory, type Observation, type Target, voters } from "../model/observation.ts";
import type { PlanApproval, PlannedChange } from "../model/plan.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { isListed, isPlaybookTask, workOf } from "../rules/approved_work.ts";
import { recordIfApproved } from "../rules/settings_to_apply.ts";
import { planService } from "../plan/plan.ts";

interface CheckedState {
  readonly target: Target;
  readonly seen: Observation;
  readonly memory: Memory;
  readonly wallMs: number;
}

/** Every combination of this many tasks can be tried in a few milliseconds. Further tasks are never part of an id. */
const MOST_TASKS = 10;

/** What `plan` offers for approval. Undefined if there is nothing to approve. */
export function approvalOf(service: Service, state: CheckedState): PlanApproval | undefined {
  const { seen, target } = state;
  const changes = changesToApprove(service, state);
  if (changes.length === 0) return undefined;
  const open = planOfConfig(seen, target);
  if (open?.isFinished === false && changes.every(({ change }) => isListed(open.work, target, change))) {
    return { id: open.id, isBegun: true, changes };
  }
  const all = changes.map(({ change }) => change);
  return {
    id: recordOf(state, all, tasksOf(service).filter((task) => hasTask(all, task))).id,
    isBegun: false,
    changes,
  };
}

/** The record to write if the id in `--plan` matches the present state. Undefined if not, or if it is already recorded. */
export function matchedPlan(service: Service, state: CheckedState): ApprovedPlan | undefined {
  const { seen, target } = state;
  if (target.policy.planId === undefined || planOfRun(seen, target) !== undefined) return undefined;
  if (!canBeApproved(state)) return undefined;
  const changes = changesToApprove(service, state).map(({ change }) => change);
  // Each state directory has its own times of the tasks, so the planner may have found other tasks due than this run.
  const combinations = tasksOf(service).reduce<readonly (readonly string[])[]>(
    (found, task) => [...found, ...found.map((tasks) => [...tasks, task])],
    [[]],
  );
  return combinations.map((tasks) => recordOf(state, changes, tasks)).find(({ id }) =>
    id === target.policy.planId
  );
}

const canBeApproved = ({ seen, target }: CheckedState): boolean =>
  seen.state === "held" && seen.clusterId !== undefined && target.configDigest !== undefined &&
  !target.policy.paused;

const tasksOf = ({ tasks = [] }: Service): readonly string[] =>
  tasks.filter(isPlaybookTask).map(({ name }) => name).slice(0, MOST_TASKS);

const hasTask = (changes: readonly Change[], task: string): boolean =>
  changes.some((change) => change.case === "task" && change.task === task);

/** Plans without what only one state directory knows: its failed tries, and which keys of the config it has seen edited. */
function changesToApprove(service: Service, state: CheckedState): readonly PlannedChange[] {
  if (!canBeApproved(state)) return [];
  const target: Target = { ...state.target, policy: { ...state.target.policy, previewsPlan: true } };
  const ordered = target.desired.map((node) => [
    node.name,
    recordIfApproved({ judge: service, target, seen: state.seen }, node),
  ]);
  const seen = { ...state.seen, ...state.seen.configured && { configured: Object.fromEntries(ordered) } };
  const preview = { target, seen, memory: { ...state.memory, attempts: {} }, wallMs: state.wallMs };
  const removals = { done: 0, votersAtStart: voters(seen).length };
  const verdict = classify({
    ...preview,
    judge: service,
    tasks: service.tasks,
    token: "",
    removals,
    mayWait: false,
  });
  const { changes } = planService(service, target, { ...preview, verdict });
  return changes.filter(({ change }) =>
    (workOf(target, change) ?? []).length > 0 &&
    (!isRecurring(change) || tasksOf(service).some((task) => hasTask([change], task)))
  );
}

const isRecurring = (change: Change): boolean => change.case === "task" && change.requested === undefined;

/** The id depends only on sets, because the leader decides the order of the changes, and who replaces whom. */
function recordOf(
  { seen, target }: CheckedState,
  changes: readonly Change[],
  tasks: readonly string[],
): ApprovedPlan {
  const listed = changes.filter((change) => !isRecurring(change)).flatMap((change) =>
    workOf(target, change) ?? []
  );
  const record = {
    serial: (recordedPlan(seen)?.serial ?? 0) + 1,
    clusterId: seen.clusterId ?? "",
    configDigest: target.configDigest ?? "",
    work: sortedSet([...listed, ...tasks.map(taskWork)]),
  };
  const members = sortedSet(voters(seen).map((member) => `${memberText(member)} ${member.version}`));
  // The values are left out: the config has them, and they may be secrets.
  const settings = sortedSet(
    changes.flatMap((change) =>
      change.case === "repairConfig"
        ? Object.keys(change.settings).map((key) => `${change.node.name} ${key}`)
        : []
    ),
  );
  const digest = createHash("sha256").update(JSON.stringify([record, members, settings])).digest("hex");
  return { id: digest.slice(0, PLAN_ID_LENGTH), ...record, isFinished: false };
}

const sortedSet = (texts: readonly string[]): readonly string[] => [...new Set(texts)].sort();

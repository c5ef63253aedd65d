/**
 * The plan that an id approves: everything that `apply` would do if the policy held nothing back. Pure.
 *
 * The id is a hash of the cluster's id, the versions in use, the digest of the config, a serial number, and the set of
 * reviewed work, such as `join n4`. A repair is a part of that set only if it needs an approval, or if the plan has nothing
 * else. The rules of the policy are left out because they read the clock and the state directory, and a set does not
 * depend on the leader. The id is no secret: a user who can run `apply` can also pass `--allow all`.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { decide, resolve } from "../../classify/decide.ts";
import { imagine } from "../../classify/imagine.ts";
import type { Input } from "../../classify/input.ts";
import type { ApprovedPlan } from "../../model/policy/approval_record.ts";
import {
  objectsOf,
  PLAN_ID_LENGTH,
  planOfConfig,
  planOfRun,
  recordedPlan,
  settingsWork,
  taskWork,
} from "../../model/policy/approved_plan.ts";
import type { Change } from "../../model/runs/change.ts";
import {
  memberOn,
  type Memory,
  type Observation,
  type Target,
  voters,
} from "../../model/facts/observation.ts";
import type { PlanApproval, PlannedChange } from "../../model/runs/plan.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { covers, isListed, isPlaybookTask, workOf } from "../../rules/policy/approved_work.ts";
import { isPlannedWork } from "../../rules/policy/planned_work.ts";
import { recordIfApproved } from "../../rules/policy/settings_to_apply.ts";
import { kindsOf } from "../../rules/policy/work_kinds.ts";
import { planService } from "../../plan/plan.ts";
import { reviewedWork, settingNames, withVersions } from "./reviewed_work.ts";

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
  if (!canBeApproved(state)) return undefined;
  const preview = previewOf(service, state);
  const { seen, target } = preview;
  const planned = changesToApprove(service, preview);
  const all = planned.map(({ change }) => change);
  // On a healthy cluster, only a refusal or a pause can leave a difference without a change.
  if (all.length === 0 && voters(seen).every(({ health }) => health === "healthy")) return undefined;
  const open = planOfConfig(seen, target);
  const isBegun = open?.isFinished === false &&
    all.flatMap(partsOf).every((change) =>
      isListed(open.work, target, change) ||
      !(isPlannedWork(preview, change) || needsApproval(preview, change))
    );
  const { id, work } = isBegun ? open : recordOf(preview, all, tasksOf(service).filter(isTaskIn(all)));
  if (work.length === 0) return undefined;

  const changes = planned.filter(({ change }) =>
    partsOf(change).some((part) => isListed(work, target, part))
  );
  const unplanned = sortedSet(reviewedWork(preview, all)).filter((entry) =>
    entry.startsWith("set ")
      ? !all.some((change) => change.case === "repairConfig")
      : !all.some((change) => workOf(target, change)?.some((needed) => covers(entry, needed)))
  );
  return { id, isBegun, changes, ...unplanned.length > 0 && { unplanned } };
}

/** The record to write if the id in `--plan` matches the present state. Undefined if not, or if it is already recorded. */
export function matchedPlan(service: Service, state: CheckedState): ApprovedPlan | undefined {
  const { seen, target } = state;
  if (target.policy.planId === undefined || planOfRun(seen, target) !== undefined) return undefined;
  if (!canBeApproved(state)) return undefined;
  const preview = previewOf(service, state);
  const changes = changesToApprove(service, preview).map(({ change }) => change);
  // Each state directory has its own times of the tasks, so the planner may have found other tasks due than this run.
  const combinations = tasksOf(service).reduce<readonly (readonly string[])[]>(
    (found, task) => [...found, ...found.map((tasks) => [...tasks, task])],
    [[]],
  );
  return combinations.values().map((tasks) => recordOf(preview, changes, tasks))
    .find(({ id, work }) => id === target.policy.planId && work.length > 0);
}

const canBeApproved = ({ seen, target }: CheckedState): boolean =>
  seen.state === "held" && seen.clusterId !== undefined && target.configDigest !== undefined &&
  !target.policy.paused;

const tasksOf = ({ tasks = [] }: Service): readonly string[] =>
  tasks.filter(isPlaybookTask).map(({ name }) => name).slice(0, MOST_TASKS);

const isTaskIn = (changes: readonly Change[]) => (task: string): boolean =>
  changes.some((change) => change.case === "task" && change.task === task);

/** The state without what only one state directory knows: its failed tries, and which keys of the config it has seen edited. */
function previewOf(judge: Service, state: CheckedState): Input {
  const { settingsWait: _, ...checked } = state.seen;
  const { input } = resolve(imagine({
    target: { ...state.target, policy: { ...state.target.policy, previewsPlan: true } },
    seen: checked,
    memory: { ...state.memory, attempts: {} },
    wallMs: state.wallMs,
    judge,
    removals: { done: 0, votersAtStart: voters(checked).length },
  }));
  const ordered = input.target.desired.map((node) => [node.name, recordIfApproved(input, node)]);
  return {
    ...input,
    seen: { ...input.seen, ...checked.configured && { configured: Object.fromEntries(ordered) } },
  };
}

function changesToApprove(service: Service, preview: Input): readonly PlannedChange[] {
  const { target } = preview;
  const { changes } = planService(service, target, { ...preview, verdict: decide(preview).verdict });
  return changes.filter(({ change }) =>
    (workOf(target, change) ?? []).length > 0 &&
    (!isRecurring(change) || tasksOf(service).some(isTaskIn([change])))
  );
}

const isRecurring = (change: Change): boolean => change.case === "task" && change.requested === undefined;

/** The replacement of a healthy member may pair its removal with the repair of another one. */
const partsOf = (change: Change): readonly Change[] =>
  change.case === "replace" && !change.dead
    ? [{ case: "add", node: change.node }, { case: "remove", member: change.member }]
    : [change];

/** Whether the config's own `policy.allow` holds the change back. Every plan includes the start of a stopped member. */
function needsApproval(preview: Input, change: Change): boolean {
  const { allow, configuredAllow = allow } = preview.target.policy;
  return configuredAllow !== undefined && change.case !== "repairCrashed" &&
    !kindsOf(preview, change).some((kinds) => kinds.every((kind) => configuredAllow.includes(kind)));
}

/** The id depends only on sets, because the leader decides the order of the changes, and who replaces whom. */
function recordOf(preview: Input, changes: readonly Change[], tasks: readonly string[]): ApprovedPlan {
  const { seen, target, wallMs } = preview;
  const edits = [...reviewedWork(preview, changes), ...tasks.map(taskWork)];
  const others = changes.flatMap(partsOf).filter((change) =>
    !isRecurring(change) && !isListed(edits, target, change)
  );
  const entriesOf = (some: readonly Change[]) => some.flatMap((change) => workOf(target, change) ?? []);
  const reviewed = edits.length === 0 ? entriesOf(changes.filter((change) => !isRecurring(change))) : [
    ...edits,
    ...entriesOf(others.filter((change) => !isFollowUp(change) && needsApproval(preview, change))),
  ];
  const record = {
    serial: (recordedPlan(seen)?.serial ?? 0) + 1,
    clusterId: seen.clusterId ?? "",
    configDigest: target.configDigest ?? "",
  };
  const versions = sortedSet(withVersions(seen).map(({ version = "" }) => version));
  const hash = createHash("sha256").update(JSON.stringify([record, versions, sortedSet(reviewed)]));
  const further = [
    ...entriesOf(others.filter(isFollowUp)),
    ...objectsOf(edits, "set").length > 0 ? nodesToConfigure(preview).map(settingsWork) : [],
  ];
  const { approver } = target.policy;
  return {
    id: hash.digest("hex").slice(0, PLAN_ID_LENGTH),
    ...record,
    work: sortedSet([...reviewed, ...further]),
    isFinished: false,
    ...approver !== undefined && { approvedBy: approver },
    sinceMs: Math.floor(wallMs),
  };
}

/** A joiner may need the config's settings or version afterwards. The digest fixes both, so the id need not. */
const isFollowUp = (change: Change): boolean =>
  ["repairConfig", "upgrade", "downgrade"].includes(change.case);

/** The nodes that lack the new settings, and those that a repair may still give the former ones. */
const nodesToConfigure = (preview: Input): readonly string[] =>
  [...preview.target.desired, ...preview.target.spares ?? []].filter((node) =>
    memberOn(preview.seen, node.name)?.health !== "healthy" || settingNames(preview, node).length > 0
  ).map(({ name }) => name);

const sortedSet = (texts: readonly string[]): readonly string[] => [...new Set(texts)].sort();

/**
 * Inserts the hooks `beforeStop`, `afterStart` and `afterChange`. Their places follow from the declared effects, so they also
 * surround the steps of custom playbooks and tasks.
 *
 * Their steps do not count as the operator's own for S18 and S28, because a chat message must not make a repair wait
 * for its snapshot.
 *
 * @module
 */
import { memberOrNone, requestedTask } from "../classify/upkeep/requests.ts";
import { type Change, changeTitle, namedChange, subjectOf } from "../model/runs/change.ts";
import { hookSubjectOf } from "../model/runs/failed_hook.ts";
import type { HookCall } from "../model/runs/hook_call.ts";
import { type Member, memberOn, type Observation } from "../model/facts/observation.ts";
import { numberedId } from "../playbook/contract/node_tests.ts";
import { subjectNodeOf } from "../playbook/contract/per_node_steps.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import { hostOf, isJoint } from "../playbook/dsl/effect_traits.ts";
import { baseId, type Step } from "../playbook/dsl/step.ts";
import { BACKUP } from "../playbook/standard/backup.ts";
import type { ChangeToPlan } from "./change_to_plan.ts";
import { withoutHooksOnCopy } from "./hooks_on_copy.ts";
import { mayServe, stops } from "./restart_preflight.ts";

type HookContext = Omit<ChangeToPlan, "change">;

/** One member that a change takes out of service. */
interface Interruption {
  readonly member: Member;
  /** The index of the step that `beforeStop` precedes. */
  readonly startsAt: number;
  /** The member is expected to serve again before the change ends. */
  readonly returns: boolean;
}

/** A hook, and the index of the step that it precedes. */
interface PlacedHook {
  readonly call: HookCall;
  readonly index: number;
}

/** The change that runs one hook alone. A member that has left may have no node in the config, so another node stands in. */
export function hookChange({ target, context: { seen } }: HookContext, call: HookCall): Change | undefined {
  const node = target.nodes.find(({ name }) => name === call.node) ?? target.desired[0];
  const work = { do: "hook", hook: call.hook, name: call.node, change: call.change } as const;
  return node && requestedTask("hook", memberOrNone(seen, node), node, "requested", work);
}

/** The steps of one hook; none if the playbook does not have that hook. */
export function hookSteps(subject: HookContext, call: HookCall): readonly Step[] {
  const { service, context } = subject;
  const change = service.hooks?.includes(call.hook) ? hookChange(subject, call) : undefined;
  if (change === undefined) return [];
  // `custom` would make a join wait for its snapshot and postpone its tests. A lane would let the stop overtake the hook.
  return service.steps(change, context).map(({ custom: _custom, lane: _lane, ...step }) => step);
}

export const withHookSteps = (steps: readonly Step[], subject: ChangeToPlan): readonly Step[] =>
  withoutHooksOnCopy(insertHooks(steps, subject), subject);

function insertHooks(steps: readonly Step[], subject: ChangeToPlan): readonly Step[] {
  const refuses = ({ action }: Step): boolean => action.do === "refuse";
  if (subject.service.hooks === undefined || steps.some(refuses)) return steps;
  const hooks = placeHooks(steps, subject.change, subject.context.seen)
    .map(({ call, index }) => ({ index, steps: hookSteps(subject, call) }));
  // A faulty hook refuses the whole change, so that no member is drained without a way to enable it again.
  const refusal = hooks.flatMap((hook) => hook.steps).find(refuses);
  if (refusal !== undefined) return [refusal];

  const usedIds = new Set(steps.map(({ id }) => id));
  const hooksAt = (position: number): readonly Step[] =>
    hooks.filter(({ index }) => index === position)
      .flatMap((hook) => hook.steps.map((step) => withUnusedId(step, usedIds)));
  return [...steps.flatMap((step, index) => [...hooksAt(index), step]), ...hooksAt(steps.length)];
}

/** One change may run a hook twice for the same member. The second `drain:n1` becomes `drain-2:n1`. */
function withUnusedId(step: Step, usedIds: Set<string>): Step {
  const base = baseId(step.id);
  for (let index = 0;; index++) {
    const id = numberedId(base, index) + step.id.slice(base.length);
    if (usedIds.has(id)) continue;
    usedIds.add(id);
    return { ...step, id };
  }
}

/** Each member gets its `afterStart` before the next one gets its `beforeStop`. The last one gets it after all steps. */
function placeHooks(steps: readonly Step[], change: Change, seen: Observation): readonly PlacedHook[] {
  const end = steps.length;
  const interruptions = interruptionsIn(steps, change, seen);
  const placed = interruptions.flatMap(({ member, startsAt, returns }, position): readonly PlacedHook[] => {
    const node = hookSubjectOf(member);
    const before: PlacedHook = { call: { hook: "beforeStop", node }, index: startsAt };
    const index = interruptions[position + 1]?.startsAt ?? end;
    return returns ? [before, { call: { hook: "afterStart", node }, index }] : [before];
  });
  const maintenance = maintenanceHook(change, seen);
  if (maintenance !== undefined) {
    placed.push({ call: maintenance, index: maintenance.hook === "beforeStop" ? 0 : end });
  }
  if (hasAfterChange(change)) {
    const node = subjectNodeOf(change) ?? subjectOf(change);
    const completed = { case: change.case, title: changeTitle(namedChange(change)) };
    placed.push({ call: { hook: "afterChange", node, change: completed }, index: end });
  }
  return placed;
}

function interruptionsIn(steps: readonly Step[], change: Change, seen: Observation): readonly Interruption[] {
  const work = change.case === "task" ? change.requested?.do : undefined;
  // Members with expired certificates are restarted as a repair, and so are those of a cluster without a quorum.
  if (work === "hook" || work === "certificates" || seen.state !== "held") return [];
  const leaver = leaverIn(steps, change, seen);
  const found: Interruption[] = [];
  let previousIndex = -1;
  for (const [index, { effect }] of steps.entries()) {
    const member = leaver !== undefined && takesAway(effect, leaver) ? leaver : stoppedBy(effect, seen);
    if (member === undefined) continue;
    const leaves = member.id === leaver?.id;
    // A leaving member stays drained. Consecutive stops of one member need one pair of hooks.
    const isDrained = (leaves ? found : found.slice(-1)).some((earlier) => earlier.member.id === member.id);
    if (!isDrained) {
      const transferIndex = steps.slice(0, index)
        .findLastIndex(({ effect }) => effect.does === "movesLeaderFrom" && effect.member === member.id);
      const startsAt = transferIndex > previousIndex ? transferIndex : index;
      found.push({ member, startsAt, returns: !leaves && work !== "stop" });
    }
    previousIndex = index;
  }
  return found;
}

/** The member that these steps remove, or stop in order to rebuild it. Some replacements leave the removal to the next change. */
function leaverIn(steps: readonly Step[], change: Change, seen: Observation): Member | undefined {
  if (change.case === "rebuild") return mayServe(seen, change.node.name) ? change.member : undefined;
  if (change.case !== "remove" && change.case !== "replace") return undefined;
  return steps.some(({ effect }) => takesAway(effect, change.member)) ? change.member : undefined;
}

const takesAway = (effect: Effect, member: Member): boolean =>
  (effect.does === "removes" && effect.member === member.id) ||
  (effect.does === "fences" && effect.node === member.node);

/** The serving member that this effect interrupts. To restart a member that does not serve is a repair, which no hook may delay. */
function stoppedBy(effect: Effect, seen: Observation): Member | undefined {
  const node = stops(effect) && !isJoint(effect) ? hostOf(effect) : undefined;
  return node !== undefined && mayServe(seen, node) ? memberOn(seen, node) : undefined;
}

/**
 * The hook of a maintenance that ends, or that begins while its member is already down. The end must not depend on the state
 * directory, because another management node may have begun the maintenance.
 */
function maintenanceHook(change: Change, seen: Observation): HookCall | undefined {
  if (change.case !== "task") return undefined;
  const { requested, node: { name: node } } = change;
  if (requested?.do !== "mark" && requested?.do !== "await") return undefined;
  const wasMarked = seen.maintenance?.[node]?.hold !== undefined;
  const isMarked = requested.entries[node]?.hold !== undefined;
  const isSpare = seen.state === "held" && memberOn(seen, node) === undefined;
  if (wasMarked === isMarked || isSpare) return undefined;
  return { hook: isMarked ? "beforeStop" : "afterStart", node };
}

/**
 * A backup, a repeated hook and the record of a plan change nothing. A reboot or a command belongs to a maintenance, whose
 * beginning and end are changes.
 */
function hasAfterChange(change: Change): boolean {
  if (change.case !== "task") return true;
  return change.task !== BACKUP &&
    !["hook", "approval", "rebootHost", "runOnHost"].includes(change.requested?.do ?? "");
}

/**
 * Starts a member again unless the others hold the quorum after its planned stop. The rules allow a stop by what the other
 * members have shown so far; only a quorum that serves afterwards proves that they can do without the member
 * (`src/model/quorum/quorum_without.ts`).
 *
 * A restart needs no confirmation, because the same command starts the member again.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { HostNode } from "../model/facts/node.ts";
import { type Member, memberOn, type Observation, takesPart, voters } from "../model/facts/observation.ts";
import { isStillCounted } from "../model/quorum/quorum_without.ts";
import { stopConfirmationMs } from "../observe/election_limits.ts";
import { numberedId } from "../playbook/contract/node_tests.ts";
import { sh } from "../playbook/dsl/command.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import { hostOf } from "../playbook/dsl/effect_traits.ts";
import { any, healthy, not, probeText, quorumWithout, running } from "../playbook/dsl/probe.ts";
import { isActing, type Step, step, wait } from "../playbook/dsl/step.ts";
import { isOutageAccepted } from "../rules/policy/accepted_risks.ts";
import type { ChangeToPlan } from "./change_to_plan.ts";
import { maintainedWithoutStop } from "./stop_check.ts";

const CONFIRMATION_ID = "wait-write";

/** These cases stop only processes that have no vote or do not serve. */
const WITHOUT_PLANNED_STOP: readonly Change["case"][] = [
  "bootstrap",
  "restart",
  "repairCrashed",
  "repairWiped",
  "retire",
  "recover",
  "restore",
];

/** A step that stops a voter, which then stays down. */
interface PlannedStop {
  readonly stop: Step;
  readonly member: Member;
  readonly node: HostNode;
  /** The index of the step that the confirmation follows. */
  readonly endsAt: number;
  /** The step may only be a pause that ends automatically, as a defragmentation is. */
  readonly mayReturn: boolean;
}

/** The wait comes right after the stop, so the operator's own steps and anything irreversible begin only after it. */
export function withStopConfirmation(steps: readonly Step[], subject: ChangeToPlan): readonly Step[] {
  const { change, context: { seen } } = subject;
  if (seen.state !== "held" || WITHOUT_PLANNED_STOP.includes(change.case)) return steps;
  // The stop of one voter of two, or of the only one, ends the writes by design.
  if (voters(seen).length <= seen.quorum.needed) return steps;

  const confirmed = steps.flatMap((_, index) => plannedStopAt(steps, index, subject) ?? [])
    .flatMap((planned, count) => confirm(planned, numberedId(CONFIRMATION_ID, count), subject) ?? []);
  return [
    ...confirmEarlierStop(subject),
    ...steps.flatMap((own, index) => [
      confirmed.find(({ stop }) => stop === own)?.undoable ?? own,
      ...confirmed.filter(({ endsAt }) => endsAt === index).map(({ confirmation }) => confirmation),
    ]),
  ];
}

function plannedStopAt(
  steps: readonly Step[],
  index: number,
  { target, change, context: { seen } }: ChangeToPlan,
): PlannedStop | undefined {
  const stop = steps[index];
  if (stop?.effect.does !== "pauses" && stop?.effect.does !== "fences") return undefined;
  const { node: name, does } = stop.effect;
  const member = memberOn(seen, name);
  const node = target.nodes.find((host) => host.name === name);
  if (node === undefined || member?.role !== "voter" || isOutageAccepted(seen, name)) return undefined;
  const isRemoved = steps.slice(0, index).some(({ effect }) => removes(effect, member));
  if (isRemoved) return undefined;

  const later = steps.slice(index + 1);
  const found = { stop, member, node, endsAt: index + electionStepsIn(later, name), mayReturn: false };
  if (does === "fences") return isWorthStarting(member, seen) ? found : undefined;
  if (change.case === "task" && change.requested?.do === "stop" && change.node.name === name) {
    return later.some(({ effect }) => effect.does === "pauses" && effect.node === name) ? undefined : found;
  }
  return takesPart(member) && staysDown(later, member) ? { ...found, mayReturn: true } : undefined;
}

const removes = (effect: Effect, { id }: Member): boolean =>
  effect.does === "removes" && effect.member === id;

/** The number of steps after the stop that start other members. The election may need them, so the wait follows them. */
function electionStepsIn(later: readonly Step[], stopped: string): number {
  const end = later.findIndex(({ effect }) =>
    effect.does !== "starts" || effect.as !== "itself" || effect.node === stopped
  );
  return end < 0 ? later.length : end;
}

/**
 * Whether the member may vote until its fence, and could do so again. Diverged data is never started to end an outage, because
 * it could win the election (S27).
 */
function isWorthStarting(member: Member, { nodes }: Observation): boolean {
  const mayVote = takesPart(member) || member.health === "unknown";
  return mayVote && !member.diverged && nodes[member.node ?? ""]?.data.state === "present";
}

/** Whether a later step removes the member, or starts it only after other work. */
function staysDown(later: readonly Step[], member: Member): boolean {
  const acting = later.filter(({ action }) => isActing(action)).map(({ effect }) => effect);
  const startsAt = acting.findIndex((effect) =>
    (effect.does === "starts" || effect.does === "restarts") && hostOf(effect) === member.node
  );
  return startsAt > 0 || (startsAt < 0 && acting.some((effect) => removes(effect, member)));
}

function confirm(planned: PlannedStop, id: string, subject: ChangeToPlan) {
  const { service, context: { seen } } = subject;
  const { node, mayReturn } = planned;
  const start = startAfter(planned, subject);
  if (start?.action.do !== "run") return undefined;
  const holds = quorumWithout(node);
  const confirmation = step(id, wait(mayReturn ? any(holds, healthy(node)) : holds), {
    title: `wait until ${probeText(holds)}; otherwise start ${node.name} again`,
    timeoutMs: stopConfirmationMs(service, seen),
  });
  const undo = {
    command: sh`${start.action.command} && quorate_start_dependents ${service.name}`,
    if: not(running(node)),
    effect: start.effect,
    until: id,
  };
  // In a lane, the stop would not be undone if another lane failed.
  const { lane: _lane, ...stop } = planned.stop;
  return { ...planned, undoable: { undo, ...stop }, confirmation };
}

/** The playbook's own step that starts the member on its data. After a fence, it also removes the fence. */
function startAfter(
  { stop, member, node }: PlannedStop,
  { service, context }: ChangeToPlan,
): Step | undefined {
  const { nodes } = context.seen;
  const facts = nodes[node.name];
  const seen: Observation = stop.effect.does === "fences" && facts !== undefined
    ? { ...context.seen, nodes: { ...nodes, [node.name]: { ...facts, fenced: "yes" } } }
    : context.seen;
  return service.steps({ case: "repairCrashed", member, node }, { ...context, seen })
    .find(({ effect }) => effect.does === "starts" && effect.as === "itself");
}

/**
 * The wait before a maintenance whose member has only just stopped, as after a run that was killed. If it fails, no mark keeps
 * the next `apply` from starting the member.
 */
function confirmEarlierStop({ service, change, context: { seen } }: ChangeToPlan): readonly Step[] {
  const name = maintainedWithoutStop(change, seen);
  const member = name === undefined ? undefined : memberOn(seen, name);
  if (name === undefined || member?.role !== "voter" || !isStillCounted(seen, member)) return [];
  const holds = quorumWithout({ name });
  return [
    step(CONFIRMATION_ID, wait(holds), {
      title: `wait until ${probeText(holds)}`,
      timeoutMs: stopConfirmationMs(service, seen),
    }),
  ];
}

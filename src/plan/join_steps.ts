/**
 * The steps that keep a joiner from serving a cluster of its own (`src/rules/identity/s03_joiner.ts`). They record the earlier voters on the
 * node, delete that record once those voters confirm the join, and stop a joiner that has elected itself.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { HostNode } from "../model/facts/node.ts";
import { type Observation, voters } from "../model/facts/observation.ts";
import type { JoinRecord } from "../model/quorum/join_record.ts";
import { JOIN_MARK, joinLines } from "../node/join_mark.ts";
import { readPosition } from "../observe/position.ts";
import { placedOn } from "../playbook/contract/placement.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { sh } from "../playbook/dsl/command.ts";
import { configures, effect, setsAside } from "../playbook/dsl/effect.ts";
import { all, healthy, voter } from "../playbook/dsl/probe.ts";
import { renderCommand } from "../playbook/dsl/render.ts";
import { given, run, type Step, step } from "../playbook/dsl/step.ts";
import { node } from "../playbook/dsl/where.ts";
import { setsOwnClusterAside } from "../rules/identity/s03_joiner.ts";
import { type ChangeToPlan, refusesAtOnce } from "./change_to_plan.ts";

export function withJoinRecord(
  steps: readonly Step[],
  { service, change, context: { seen } }: ChangeToPlan,
): readonly Step[] {
  if (!("node" in change) || change.node === undefined || refusesAtOnce(steps)) return steps;
  const host = change.node;
  // An interrupted run has left the record.
  if (change.case === "repairConfig" && change.latchOnly && seen.nodes[host.name]?.join !== undefined) {
    return [confirmation(service, host), ...steps];
  }

  const startAt = steps.findIndex((one) => joinerStartedBy(one) === host.name);
  const join = startAt < 0 ? undefined : joinRecordFor(host, seen);
  if (join === undefined) return steps;

  const processes = seen.nodes[host.name]?.join?.processes;
  // A join that is resumed keeps the proof of its first start.
  const lines = joinLines({ ...join, ...processes && { processes } });
  const { lane } = steps[startAt] ?? {};
  const record = step(`witnesses:${host.name}`, run(sh`quorate_mark ${service.name} ${JOIN_MARK} ${lines}`), {
    title: `record on ${host.name} which voters have to confirm its join`,
    on: node(host),
    effect: configures(host, "unchanged"),
    idempotent: true,
    ...lane !== undefined && { lane },
  });

  // A witness that leaves by plan confirms the join first. The removal of a dead member waits for nothing.
  const isPlanned = change.case === "replace" && !change.dead;
  const endsJoin = ({ effect, afterChange }: Step): boolean =>
    afterChange === true || (isPlanned && effect.does === "removes");
  const endAt = steps.findIndex((one, at) => at > startAt && endsJoin(one));
  const isEmpty = emptyJoinerOf(steps, seen) === host.name;
  return steps.map((one, at) => at === startAt && isEmpty ? withProcessRecord(one, service, host) : one)
    .toSpliced(endAt < 0 ? steps.length : endAt, 0, confirmation(service, host))
    .toSpliced(startAt, 0, record);
}

/** Undefined unless other voters hold the quorum. */
function joinRecordFor(host: HostNode, seen: Observation): JoinRecord | undefined {
  const { state, clusterId } = seen;
  const witnesses = voters(seen).filter((member) => member.node !== host.name).map(({ id }) => id);
  if (state !== "held" || clusterId === undefined || witnesses.length === 0) return undefined;
  return { clusterId, witnesses, committed: readPosition(seen, () => true)?.lowest ?? {} };
}

const joinerStartedBy = ({ effect }: Step): string | undefined =>
  effect.does === "starts" && effect.as === "existing" ? effect.node : undefined;

/** The node that these steps start as a joiner, if it has no data of a member before them. */
export function emptyJoinerOf(steps: readonly Step[], seen: Observation): string | undefined {
  const facts = seen.nodes[steps.map(joinerStartedBy).find((name) => name !== undefined) ?? ""];
  if (facts === undefined) return undefined;
  // Before its first join, a process with another role has only the data of that role.
  const hasOtherRoleOnly = facts.sharesProcess === true && facts.join === undefined;
  const isEmpty = ["empty", "pristine", "blank"].includes(facts.data.state);
  return isEmpty || hasOtherRoleOnly ? facts.node : undefined;
}

/** Matches a command that `&&` cannot continue: it has several lines or a comment, or it ends with a separator. */
const CANNOT_BE_CONTINUED = /\n|\s#|[;&]\s*$/;

/** Lets the start record its process. A step of its own would be lost if the run is killed during the start. */
function withProcessRecord(start: Step, service: Service, host: HostNode): Step {
  const { action, on } = start;
  if (action.do !== "run" || action.command.judged || on.on !== "node" || on.node !== host.name) return start;
  if (CANNOT_BE_CONTINUED.test(renderCommand(action.command, () => ""))) return start;
  const { name, unit, process, dataDir } = placedOn(service, host);
  const command = sh`${action.command} && quorate_note_joiner ${[name, unit, process, dataDir]}`;
  return { ...start, action: { ...action, command } };
}

/** While the node has the record, its member counts as healthy only if an earlier voter confirms that. */
const confirmation = (service: Service, host: HostNode): Step =>
  step(`confirm-join:${host.name}`, run(sh`quorate_unmark ${service.name} ${JOIN_MARK}`), {
    title: `record on ${host.name} that the earlier voters have confirmed its join`,
    on: node(host),
    effect: configures(host, "unchanged"),
    onlyIf: all(voter(host), healthy(host)),
  });

/**
 * The steps that stop a joiner's own cluster, or the one that an operator has given up with `rebuild`. Undefined for any other
 * change.
 */
export function ownClusterSteps(
  service: Service,
  change: Change,
  seen: Observation,
): readonly Step[] | undefined {
  if (change.case !== "retire") return undefined;
  const host = change.node;
  const facts = seen.nodes[host.name];
  if (facts?.impostor !== "joiner") return undefined;
  const join = facts.join ?? joinRecordFor(host, seen);
  if (join === undefined) return undefined;
  // Without a record on the node, only an operator's confirmation makes it such a joiner.
  const stop: JoinRecord = { ...join, servedAlone: true, ...facts.join === undefined && { isGivenUp: true } };

  const { name, unit, process, dataDir } = placedOn(service, host);
  const words = [unit, name, process, dataDir];
  // The mark comes first: once the process has stopped, its data may look like that of the real member.
  const mark = sh`quorate_mark ${name} ${JOIN_MARK} ${joinLines(stop)}`;
  const onNode = { on: node(host), idempotent: true } as const;
  return [
    step(`fence:${host.name}`, run(sh`${mark} && quorate_fence ${words}`), {
      ...onNode,
      title: `fence ${host.name}: stop the cluster that it has started, and keep it from starting`,
      effect: effect("fences", host),
    }),
    ...given(setsOwnClusterAside(facts, seen), () => [
      step(`set-aside:${host.name}`, run(sh`quorate_keep_own_cluster ${words}`), {
        ...onNode,
        title: `set the data of that cluster aside on ${host.name}; it is never deleted`,
        effect: setsAside(host, "any"),
      }),
    ]),
  ];
}

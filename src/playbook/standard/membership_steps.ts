/**
 * Steps that change the members. A plugin supplies the command; the id, the guard and the effect are the same for every service.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";
import type { ServiceLayout } from "../contract/service_layout.ts";
import { type Command, sh } from "../dsl/command.ts";
import { configures, effect, movesLeaderFrom, nothing, removes } from "../dsl/effect.ts";
import {
  all,
  any,
  caughtUp,
  healthy,
  leader,
  learner,
  markedStarted,
  member,
  not,
  recorded,
  running,
  started,
  voter,
} from "../dsl/probe.ts";
import { given, run, type Safe, type Step, step, wait } from "../dsl/step.ts";
import { anyVoter, node as onNode } from "../dsl/where.ts";

/** What a plugin may change of a standard step. */
export type StepOptions = Pick<Safe, "title" | "retry" | "timeoutMs">;

/** Writes the settings of a member of a new cluster. An enabled unit would start as `new` at boot, so it is disabled first. */
export const configureNewStep = (
  node: HostNode,
  { unit }: ServiceLayout,
  command: Command,
): Step<`configure-new:${string}`> =>
  step(`configure-new:${node.name}`, run(sh`quorate_disable ${unit} && ${command}`), {
    title: `configure ${node.name}`,
    on: onNode(node),
    effect: configures(node, "new"),
    unless: markedStarted(node),
  });

/** Adds a learner (S8). `undo` removes it again if the join fails while its process does not run (S13). */
export const registerStep = (
  node: HostNode,
  command: Command,
  { undo, ...options }: StepOptions & { readonly undo?: Command | undefined } = {},
): Step<`register-learner:${string}`> =>
  step(`register-learner:${node.name}`, run(command), {
    title: `register ${node.name} as a learner`,
    on: anyVoter(),
    effect: effect("registersLearner", node),
    unless: recorded(node),
    ...undo &&
      {
        undo: { command: undo, if: all(recorded(node), learner(node), not(running(node))), effect: nothing },
      },
    ...options,
  });

/** Writes the settings of a joining node, and enables its unit. The marks of an interrupted bootstrap no longer apply. */
export const configureStep = (
  node: HostNode,
  { service, unit }: ServiceLayout,
  command: Command,
  options: StepOptions = {},
): Step<`configure:${string}`> =>
  step(
    `configure:${node.name}`,
    run(sh`quorate_unmark ${service} intent started && ${command} && quorate_enable ${unit}`),
    {
      title: `configure ${node.name} with the live member list`,
      on: onNode(node),
      effect: configures(node, "existing"),
      unless: started(node),
      ...options,
    },
  );

/** Waits until a learner has the data (S8). In a resumed join the node may be a voter already. */
export const waitInSync = (node: HostNode, timeoutMs: number): Step<`wait-in-sync:${string}`> =>
  step(`wait-in-sync:${node.name}`, wait(any(caughtUp(node), all(voter(node), healthy(node)))), {
    title: `wait until ${node.name} is in sync`,
    timeoutMs,
  });

/** Makes a learner a voter. The leader may not consider the learner in sync yet, so the command is retried. */
export const promoteStep = (
  node: HostNode,
  command: Command,
  options: StepOptions = {},
): Step<`promote:${string}`> =>
  step(`promote:${node.name}`, run(command), {
    title: `promote ${node.name} to a voter`,
    on: anyVoter(),
    effect: effect("promotes", node),
    unless: voter(node),
    retry: { forMs: 30_000, everyMs: 300 },
    ...options,
  });

/** Transfers leadership if the member leads (S11). No steps if no other member could take over. */
export const transferSteps = (
  from: Member,
  seen: Observation,
  command: Command,
): readonly Step<`hand-over:${string}`>[] =>
  given(seen.quorum.healthy > 1, () => [
    step(`hand-over:${from.node ?? from.id}`, run(command), {
      title: `transfer leadership from ${from.node ?? from.id}`,
      // The command runs on the leader's own node if possible. The other members may be unable to connect to the leader,
      // which may be the reason for this change.
      on: from.node !== undefined && seen.nodes[from.node]?.reached
        ? onNode({ name: from.node })
        : anyVoter({ not: from.id }),
      effect: movesLeaderFrom(from),
      onlyIf: leader(member(from.id)),
      verify: not(leader(member(from.id))),
    }),
  ]);

/** Removes a member, through another voter. `elects`: the service has no leadership transfer, so a leader may be removed. */
export const removeStep = (
  leaving: Member,
  command: Command,
  { elects, ...options }: StepOptions & { readonly elects?: true } = {},
): Step<`remove:${string}`> =>
  step(`remove:${leaving.node ?? leaving.id}`, run(command), {
    title: `remove member ${leaving.id}${leaving.node === undefined ? "" : ` (${leaving.node})`}`,
    on: anyVoter({ not: leaving.id }),
    effect: removes(leaving, elects && { elects }),
    onlyIf: recorded(member(leaving.id)),
    verify: not(recorded(member(leaving.id))),
    ...options,
  });

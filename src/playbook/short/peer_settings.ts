/**
 * Keeps the settings that list a member's peers up to date, for a plugin with `peerSettings`.
 *
 * They are written right before a member's latch. The latch lists the voters, and Quorate rewrites every latch whose list is
 * outdated. So a later run catches up with a member that was unreachable, or with a change that was interrupted.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import { latchHolds } from "../../model/facts/observation.ts";
import { configures } from "../dsl/effect.ts";
import { run, type Step, step } from "../dsl/step.ts";
import { node as stepOn } from "../dsl/where.ts";
import type { StepIds } from "../standard/operations.ts";
import type { StandardPhases } from "../standard/phases.ts";
import type { PlanContext } from "../standard/steps.ts";
import { endpointOf, endpointOfMember, onNode } from "./endpoints.ts";
import { inTurn, writeSettings } from "./scripts.ts";
import type { BaseOptions, Endpoint, Spec } from "./spec.ts";
import { validatePeerSettings } from "./validate.ts";

type Context = PlanContext<BaseOptions>;
type Phases = StandardPhases<Context, StepIds>;

export function withPeerSettings(spec: Spec, phases: Phases): Phases {
  const { peerSettings } = spec;
  if (peerSettings === undefined) return phases;

  const writeStep = (node: HostNode, members: readonly Endpoint[], { options }: Context): Step => {
    const settings = peerSettings({ ...onNode(spec, node, options), members });
    validatePeerSettings(spec, settings);
    return step(`peer-settings:${node.name}`, run(inTurn(...writeSettings(spec, settings))), {
      title: `write the current members into the settings of ${node.name}`,
      on: stepOn(node),
      effect: configures(node, "unchanged"),
      idempotent: true,
    });
  };
  const beforeLatches = (steps: readonly Step[], members: readonly Endpoint[], context: Context): Step[] =>
    steps.flatMap((latch) => {
      const { effect, lane } = latch;
      const node = context.nodes.find(({ name }) => effect.does === "latches" && effect.node === name);
      if (node === undefined) return [latch];
      return [{ ...writeStep(node, members, context), ...lane !== undefined && { lane } }, latch];
    });

  const settle: Phases["settle"] = (change, context) => {
    const leaveSteps = change.case === "add" ? [] : phases.leave(change, context);
    const removedIds = leaveSteps.flatMap(({ effect }) => effect.does === "removes" ? [effect.member] : []);
    const joiner = change.case === "remove" ? undefined : change.node;
    const members = context.seen.members
      .filter(({ id, node }) => !removedIds.includes(id) && (joiner === undefined || node !== joiner.name))
      .map(endpointOfMember)
      .concat(joiner === undefined ? [] : [endpointOf(spec, joiner, context.options)]);
    return beforeLatches(phases.settle(change, context), members, context);
  };
  const latch: Phases["latch"] = (change, context) => {
    const members = change.case === "bootstrap"
      ? change.nodes.map((node) => endpointOf(spec, node, context.options))
      : context.seen.members.map(endpointOfMember);
    return beforeLatches(phases.latch(change, context), members, context);
  };
  // A member that has missed a change must not start with its old list. Without a quorum, the current list is unknown.
  const start: Phases["start"] = (change, context) => {
    const steps = phases.start(change, context);
    const { seen } = context;
    if (change.case !== "repairCrashed" || seen.state !== "held") return steps;
    const stored = seen.nodes[change.node.name]?.latch;
    if (typeof stored !== "object" || latchHolds(stored, change.member, seen)) return steps;
    return [writeStep(change.node, seen.members.map(endpointOfMember), context), ...steps];
  };
  return { ...phases, settle, latch, start };
}

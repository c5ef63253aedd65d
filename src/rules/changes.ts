/**
 * S6, S7, S8 for a change as a whole, before its first step: the effects that decide it, one after the other. The same
 * rules are asked again before each step; asked here, a change that cannot be finished costs no snapshot and no leader,
 * and does not hold back another one that would help.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import { memberOn, type Observation } from "../model/observation.ts";
import { allObjections, eachOf, type Objection, type Refusal } from "../model/refusal.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { type Effect, movesLeaderFrom, removes } from "../playbook/dsl/effect.ts";
import { votesByItself } from "../playbook/dsl/effect_traits.ts";
import { expect, project } from "../playbook/projection.ts";
import { forbidsEffect, unknown } from "./effects.ts";
import { nobodyToSpare } from "./quorum/s06_s07_quorum_margin.ts";
import type { RuleInput } from "./rule.ts";
import { whileDiverged } from "./s27_diverged.ts";

type JoinsAs = NonNullable<Service["joinsAs"]>;

/**
 * The rules that a change would break on its way, if all that it waits for comes true. `joinsAs`: how the service takes
 * new members.
 */
export function forbidsChange(
  seen: Observation,
  change: Change,
  joinsAs: JoinsAs = "learner",
): Objection | undefined {
  const spreads = whileDiverged(seen, change), others = eachOf(forbidsOnItsWay(seen, change, joinsAs));
  // A diverged member counts as unhealthy, so the rules of the quorum would only repeat that objection.
  const isRepeated = ({ reason }: Refusal): boolean =>
    spreads !== undefined && (reason?.kind === "marginAtRisk" || reason?.kind === "quorumAtRisk");
  return allObjections([spreads, ...others.filter((r) => !isRepeated(r))]);
}

/** The objections to the first effect that has any. What the later effects would find is unknown without it. */
function forbidsOnItsWay(seen: Observation, change: Change, joinsAs: JoinsAs): Objection | undefined {
  const effects = decisive(seen, change, joinsAs);
  if ("rule" in effects) return effects;
  const isUpgrade = change.case === "upgrade" || change.case === "downgrade";
  // A new version may convert the data, and the rollback of a failed upgrade needs a quorum. So no risk may be accepted.
  let now = isUpgrade ? { ...seen, accepted: [] } : seen;
  for (const effect of effects) {
    const stop = forbidsEffect(now, effect);
    if (stop !== undefined) {
      const restarts = change.case === "repairConfig" || change.case === "task" || isUpgrade;
      return allObjections(
        eachOf(stop).map(({ risk, ...objection }) => {
          const worded = objection.rule === "S6" && restarts ? nobodyToSpare(seen, change) : undefined;
          return { ...worded ?? objection, ...risk && !isUpgrade && { risk } };
        }),
      );
    }
    now = project(now, effect);
    if (effect.does === "registersLearner" || votesByItself(effect)) now = expect(now, [effect.node]);
  }
  return undefined;
}

function decisive(seen: Observation, change: Change, joinsAs: JoinsAs): readonly Effect[] | Refusal {
  const joins = joinsAs === "voter" ? startsVoting : registers;
  switch (change.case) {
    case "add":
      return memberOn(seen, change.node.name) === undefined ? joins(change.node.name) : [];
    case "remove":
      return leaves(change.member);
    case "repairWiped":
      // It joins again, so a learner that waits already has to be through first (S8).
      return [...leaves(change.member), ...joins(change.node.name)];
    case "rebuild": {
      const node = change.node.name;
      return [
        ...(change.member.leader ? [movesLeaderFrom(change.member)] : []),
        { does: "fences", node },
        { does: "setsAside", node, whose: change.member.id, rebuilds: true },
      ];
    }
    case "replace":
      return change.dead ? leaves(change.member) : [...joins(change.node.name), ...leaves(change.member)];
    case "repairConfig":
      return change.latchOnly || change.mayStop ? [] : [
        ...(change.peerUrl === undefined
          ? []
          : [{ does: "updatesPeerUrl", member: change.member.id, peerUrl: change.peerUrl } as const]),
        movesLeaderFrom(change.member),
        { does: "restarts", node: change.node.name },
      ];
    case "upgrade":
    case "downgrade":
      return [movesLeaderFrom(change.member), { does: "restarts", node: change.node.name }];
    case "task":
      return change.disturbs
        ? [movesLeaderFrom(change.member), { does: "pauses", node: change.node.name }]
        : [];
    case "repairCrashed":
      return change.stalled ? [{ does: "pauses", node: change.node.name, elects: true }] : [];
    // These take no vote away, or there is no quorum to keep.
    case "bootstrap":
    case "restart":
    case "retire":
    case "prune":
    case "recover":
    case "restore":
    case "quorumLost":
      return [];
    default:
      return unknown(change);
  }
}
const startsVoting = (node: string): readonly Effect[] => [{
  does: "starts",
  node,
  as: "existing",
  votes: true,
}];
const registers = (node: string): readonly Effect[] => [{ does: "registersLearner", node }, {
  does: "promotes",
  node,
}];
const leaves = (m: { readonly id: string }): readonly Effect[] => [movesLeaderFrom(m), removes(m)];

/** A joint restart may interrupt the service, so `s06_joint_restart.ts` judges it instead. */
export const endangersQuorum = ({ seen, judge, jointly }: RuleInput, change: Change): Objection | undefined =>
  jointly === undefined ? forbidsChange(seen, change, judge.joinsAs) : undefined;

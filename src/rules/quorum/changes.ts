/**
 * Judges a whole change before its first step, by predicting the effects that add or remove votes (S6, S7, S8, S27).
 *  The step runner judges the same effects again before each step. Judging them here first means that a change which
 * cannot finish takes no snapshot, moves no leader, and does not block another change that would help.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import { allObjections, eachOf, type Objection, type Refusal } from "../../model/problems/refusal.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { type Effect, movesLeaderFrom, removes } from "../../playbook/dsl/effect.ts";
import { votesByItself } from "../../playbook/dsl/effect_traits.ts";
import { assumeHealthy, project } from "../../playbook/projection.ts";
import { forbidsEffect, unsupportedByRules } from "../steps/effects.ts";
import { restartStopsService } from "./s06_s07_quorum_margin.ts";
import type { RuleInput } from "../rule.ts";
import { whileDiverged } from "../data/s27_diverged.ts";

type JoinsAs = NonNullable<Service["joinsAs"]>;

/** The rules that a change would break, even if every new member catches up. `joinsAs`: the first role of a new member. */
export function forbidsChange(
  seen: Observation,
  change: Change,
  joinsAs: JoinsAs = "learner",
): Objection | undefined {
  const divergence = whileDiverged(seen, change);
  const objections = eachOf(firstForbiddenEffect(seen, change, joinsAs));
  // A diverged member counts as unhealthy, so an objection of the quorum rules would only repeat the objection about
  // its data.
  const isRepeated = ({ reason }: Refusal): boolean =>
    divergence !== undefined && (reason?.kind === "marginAtRisk" || reason?.kind === "quorumAtRisk");
  return allObjections([divergence, ...objections.filter((objection) => !isRepeated(objection))]);
}

/** The objections to the first effect that has any. The later effects depend on it, so they cannot be judged. */
function firstForbiddenEffect(seen: Observation, change: Change, joinsAs: JoinsAs): Objection | undefined {
  const effects = effectsOnVotes(seen, change, joinsAs);
  if ("rule" in effects) return effects;
  // A new version may convert the data, and the rollback of a failed upgrade needs a quorum. So no risk may be accepted.
  let predicted = changesVersion(change) ? { ...seen, accepted: [] } : seen;
  for (const effect of effects) {
    const objections = eachOf(forbidsEffect(predicted, effect));
    if (objections.length > 0) {
      return allObjections(objections.map((objection) => forWholeChange(seen, change, objection)));
    }
    predicted = project(predicted, effect);
    if (effect.does === "registersLearner" || votesByItself(effect)) {
      predicted = assumeHealthy(predicted, [effect.node]);
    }
  }
  return undefined;
}

const changesVersion = (change: Change): change is Change & { readonly case: "upgrade" | "downgrade" } =>
  change.case === "upgrade" || change.case === "downgrade";

/**
 * Adapts the objection to one effect so that it describes the whole change. A restart in a cluster of one or two voters
 * gets its own advice, and an upgrade or downgrade never offers `--accept`.
 */
function forWholeChange(seen: Observation, change: Change, { risk, ...objection }: Objection): Objection {
  const isRestart = change.case === "repairConfig" || change.case === "task" || changesVersion(change);
  const specific = objection.rule === "S6" && isRestart ? restartStopsService(seen, change) : undefined;
  const reported = specific ?? objection;
  return risk === undefined || changesVersion(change) ? reported : { ...reported, risk };
}

/** The effects of a change that matter for the quorum, in their order. */
function effectsOnVotes(seen: Observation, change: Change, joinsAs: JoinsAs): readonly Effect[] | Refusal {
  const joins = joinsAs === "voter" ? joinsAsVoter : joinsAsLearner;
  switch (change.case) {
    case "add":
      return memberOn(seen, change.node.name) === undefined ? joins(change.node.name) : [];
    case "remove":
      return leaves(change.member);
    case "repairWiped":
      // The node joins again, so any other learner must finish its join first (S8).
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
      if (change.latchOnly || change.mayStop) return [];
      return [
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
    // These cases stop no voter, or happen when there is no quorum to protect.
    case "bootstrap":
    case "restart":
    case "retire":
    case "prune":
    case "recover":
    case "restore":
    case "quorumLost":
      return [];
    default:
      return unsupportedByRules(change);
  }
}

const joinsAsVoter = (node: string): readonly Effect[] => [{
  does: "starts",
  node,
  as: "existing",
  votes: true,
}];

const joinsAsLearner = (node: string): readonly Effect[] => [{ does: "registersLearner", node }, {
  does: "promotes",
  node,
}];

const leaves = (
  member: { readonly id: string },
): readonly Effect[] => [movesLeaderFrom(member), removes(member)];

/**
 * Applies the quorum rules to a change. A joint restart of all members may interrupt the service, so
 * `s06_joint_restart.ts` judges it instead.
 */
export const endangersQuorum = ({ seen, judge, jointly }: RuleInput, change: Change): Objection | undefined =>
  jointly === undefined ? forbidsChange(seen, change, judge.joinsAs) : undefined;

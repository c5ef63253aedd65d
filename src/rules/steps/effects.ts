/**
 * Judges the declared effect of a step against the newest observation, right before the step runs.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import {
  memberById,
  memberOn,
  memberText,
  type Observation,
  takesPart,
  voters,
} from "../../model/facts/observation.ts";
import { allObjections, type Objection, type Refusal } from "../../model/problems/refusal.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { changesMembership, interrupts, isJoint, votesByItself } from "../../playbook/dsl/effect_traits.ts";
import { provisionsFencedOnly } from "../hosts/provisioning.ts";
import { quorumObjections } from "../quorum/quorum_objections.ts";
import { forbidsJointRestart } from "../quorum/s06_joint_restart.ts";
import { notInMaintenance } from "../quorum/s06_maintenance.ts";
import { forbidsNewCluster } from "../recovery/s19_split_brain.ts";
import { newBesideLatched } from "../identity/s01_bootstrap.ts";
import { stillExists } from "../identity/s01_forget.ts";
import { oneLearner, promoteInSync } from "../membership/s08_learner_first.ts";
import { leaderLast } from "../membership/s11_leader_last.ts";
import { forbidsPrune } from "../data/s14_prune.ts";
import { forbidsRebuild, forbidsSetAside } from "../data/s15_set_aside.ts";
import { copiesData, copiesDiverged, diverged } from "../data/s27_diverged.ts";
import { testsOnlyTestService } from "../hosts/test_hosts.ts";
import { startsPossibleCopy } from "../identity/s03_possible_copy.ts";

/** The objections to an effect, or undefined. */
export function forbidsEffect(seen: Observation, effect: Effect): Objection | undefined {
  const noQuorum = forbidsWithoutQuorum(seen, effect);
  if (noQuorum !== undefined) return noQuorum;
  const copy = startsPossibleCopy(seen, effect);
  if (copy !== undefined) return copy;
  const divergence = copiesData(effect) ? copiesDiverged(seen) : undefined;
  if (divergence !== undefined) return divergence;
  switch (effect.does) {
    case "registersLearner":
      return allObjections([
        oneLearner(seen, effect.node),
        quorumObjections(seen, effect, `registering ${effect.node}`, undefined),
      ]);
    case "promotes": {
      const member = memberOn(seen, effect.node);
      return promoteInSync(member, effect.node) ??
        quorumObjections(seen, effect, `promoting ${effect.node}`, member);
    }
    case "starts":
      return forbidsStart(seen, effect);
    case "removes":
      return forbidsRemoval(seen, effect);
    case "restarts":
      if (effect.jointly) return forbidsJointRestart(seen, effect.jointly);
      return forbidsInterruption(seen, effect, `restarting ${effect.node}`);
    case "pauses":
      return forbidsInterruption(seen, effect, `interrupting ${effect.node}`);
    case "reboots":
      return forbidsInterruption(seen, effect, `rebooting ${effect.node}`);
    case "updatesPeerUrl":
      return quorumObjections(seen, effect, `recording ${effect.peerUrl}`, memberById(seen, effect.member));
    case "fences": {
      // Fencing the node of a working voter is judged like stopping that voter.
      const member = memberOn(seen, effect.node);
      const votes = member?.role === "voter" &&
        (takesPart(member) || member.maintenance);
      return votes ? quorumObjections(seen, effect, `stopping ${effect.node}`, member) : undefined;
    }
    case "setsAside":
      return effect.rebuilds
        ? forbidsRebuild(seen, effect.node, effect.whose)
        : forbidsSetAside(seen, effect.node);
    case "succeeds":
      return forbidsNewCluster(seen, effect.node);
    case "maintains":
      return notInMaintenance(seen, effect.node);
    case "provisions":
      return provisionsFencedOnly(seen, effect.node);
    case "tests":
      return testsOnlyTestService(seen, effect.node);
    case "forgets":
      return stillExists(seen, effect.cluster);
    case "prunes":
      return forbidsPrune(seen, effect.node, effect.paths);
    // These effects stop no voter. A leadership transfer is done by the service itself, and keeps the quorum.
    case "nothing":
    case "intends":
    case "configures":
    case "unfences":
    case "latches":
    case "unlatches":
    case "unguards":
    case "formed":
    case "movesLeaderFrom":
      return undefined;
    default:
      return unsupportedByRules(effect);
  }
}

type EffectThat<Does extends Effect["does"]> = Effect & { readonly does: Does };

function forbidsStart(seen: Observation, effect: EffectThat<"starts">): Objection | undefined {
  const secondCluster = effect.as === "new" ? newBesideLatched(seen, effect.node) : undefined;
  if (secondCluster !== undefined) return secondCluster;
  // In a service without learners, adding the second voter always loses the quorum until that voter runs. That is
  // allowed, because there is no other way to grow.
  if (!votesByItself(effect) || voters(seen).length <= 1) return undefined;
  return quorumObjections(seen, effect, `starting a new voter on ${effect.node}`, undefined);
}

function forbidsRemoval(seen: Observation, effect: EffectThat<"removes">): Objection | undefined {
  const member = memberById(seen, effect.member);
  // A learner has no vote, so its removal does not affect the quorum.
  if (member === undefined || member.role === "learner") return undefined;
  // While the members' data differs, each healthy member is needed for the majority that has the right data.
  const divergence = member.health === "healthy" ? diverged(seen) : undefined;
  const objection = divergence ?? quorumObjections(seen, effect, `removing ${memberText(member)}`, member);
  if (objection !== undefined) return objection;
  return effect.elects ? undefined : leaderLast(seen, member);
}

function forbidsInterruption(
  seen: Observation,
  effect: EffectThat<"restarts" | "pauses" | "reboots">,
  action: string,
): Objection | undefined {
  const member = memberOn(seen, effect.node);
  const objection = quorumObjections(seen, effect, action, member);
  if (objection !== undefined) return objection;
  // `elects`: the playbook accepts an election, because it cannot transfer the leadership first.
  return member === undefined || effect.elects ? undefined : leaderLast(seen, member);
}

/**
 * The refusal for an unknown case or effect. The type `never` makes the compiler check that all known ones are handled,
 * but a playbook that was not type-checked can still supply another.
 */
export const unsupportedByRules = (what: never): Refusal => ({
  rule: "playbook",
  evidence: `no safety rule covers ${JSON.stringify(what)}`,
  unblock: advise(
    { use: "a case and an effect that this version of Quorate supports" },
    { note: "`quorate check` shows where the error is" },
  ),
  reason: { kind: "wrongStep", step: "unknown" },
});

/**
 * S24: while no member serves, Quorate cannot count the healthy voters, and cannot tell an election from an outage. So it
 * neither interrupts a member nor changes the member list.
 */
export function forbidsWithoutQuorum(seen: Observation, effect: Effect): Refusal | undefined {
  const affectsVotes = (interrupts(effect) && !isJoint(effect)) || changesMembership(effect);
  if (seen.state === "held" || !affectsVotes) return undefined;
  return NO_VISIBLE_QUORUM;
}

export const NO_VISIBLE_QUORUM: Refusal = {
  rule: "S24",
  evidence: "no member serves reads at the moment, so the effect of the next step on the quorum is unknown",
  unblock: advise({ nothing: "the next run continues when the quorum is held" }),
  reason: { kind: "quorumUnknown", nodes: [] },
};

/**
 * The rules that are asked before each step, with the newest observation in hand: what would this effect do now?
 *
 * @module
 */
import {
  type Member,
  memberById,
  memberOn,
  memberText,
  type Observation,
  takesPart,
  voters,
} from "../model/observation.ts";
import { allObjections, type Objection, type Refusal } from "../model/refusal.ts";
import type { RiskName } from "../model/risk.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import { changesMembership, interrupts, isJoint, votesByItself } from "../playbook/dsl/effect_traits.ts";
import { during, recount } from "../playbook/projection.ts";
import { unlessAccepted } from "./accepted_risks.ts";
import { provisionsFencedOnly } from "./provisioning.ts";
import { forbidsJointRestart } from "./quorum/s06_joint_restart.ts";
import { notInMaintenance } from "./quorum/s06_maintenance.ts";
import { otherToolRuns } from "./quorum/s06_other_tool.ts";
import { rebootPending } from "./quorum/s06_pending_reboot.ts";
import { neverSpendSafety } from "./quorum/s06_s07_quorum_margin.ts";
import { reliesOnUntested } from "./quorum/s06_untested_voters.ts";
import { nobodyElse } from "./recovery/s19_split_brain.ts";
import { newBesideLatched } from "./s01_bootstrap.ts";
import { stillExists } from "./s01_forget.ts";
import { oneLearner, promoteInSync } from "./s08_learner_first.ts";
import { leaderLast } from "./s11_leader_last.ts";
import { onlyOlder } from "./s14_prune.ts";
import { notACurrentMember, othersHoldAll } from "./s15_set_aside.ts";
import { copiesData, copiesDiverged, diverged } from "./s27_diverged.ts";
import { cannotFindLeader, cutInTheWay, reliesOnUnprovenPath, stopsVoter } from "./s28_network.ts";

/** The objections to an effect, or undefined. */
export function forbidsEffect(seen: Observation, effect: Effect): Objection | undefined {
  const unseen = forbidsUnseen(seen, effect);
  if (unseen !== undefined) return unseen;
  const spreads = copiesData(effect) ? copiesDiverged(seen) : undefined;
  if (spreads !== undefined) return spreads;
  switch (effect.does) {
    case "registersLearner":
      return allObjections([
        oneLearner(seen, effect.node),
        quorum(seen, effect, `registering ${effect.node}`, undefined),
      ]);
    case "promotes": {
      const member = memberOn(seen, effect.node);
      return promoteInSync(member, effect.node) ?? quorum(seen, effect, `promoting ${effect.node}`, member);
    }
    case "starts":
      // A lone voter takes its second one all the same: there is no other way to more of them.
      return (effect.as === "new" ? newBesideLatched(seen, effect.node) : undefined) ??
        (votesByItself(effect) && voters(seen).length > 1
          ? quorum(seen, effect, `starting a new voter on ${effect.node}`, undefined)
          : undefined);
    case "removes": {
      const member = memberById(seen, effect.member);
      // Who has no vote takes none away.
      if (member === undefined || member.role === "learner") return undefined;
      return (member.health === "healthy" ? diverged(seen) : undefined) ??
        quorum(seen, effect, `removing ${memberText(member)}`, member) ??
        (effect.elects ? undefined : leaderLast(seen, member));
    }
    case "restarts":
    case "pauses":
    case "reboots": {
      if (effect.does === "restarts" && effect.jointly) return forbidsJointRestart(seen, effect.jointly);
      const member = memberOn(seen, effect.node);
      return quorum(
        seen,
        effect,
        `${effect.does === "pauses" ? "interrupting" : effect.does.replace(/s$/, "ing")} ${effect.node}`,
        member,
      ) ??
        (member === undefined || effect.elects ? undefined : leaderLast(seen, member));
    }
    case "updatesPeerUrl":
      return quorum(seen, effect, `recording ${effect.peerUrl}`, memberById(seen, effect.member));
    case "fences": {
      // Fencing a node whose member still counts is stopping a voter.
      const member = memberOn(seen, effect.node);
      const votes = member?.role === "voter" &&
        (takesPart(member) || member.maintenance);
      return votes ? quorum(seen, effect, `stopping ${effect.node}`, member) : undefined;
    }
    case "setsAside":
      return effect.rebuilds
        ? othersHoldAll(seen, effect.node, effect.whose)
        : notACurrentMember(seen, effect.node);
    case "succeeds":
      return nobodyElse(seen, effect.node);
    case "maintains":
      return notInMaintenance(seen, effect.node);
    case "provisions":
      return provisionsFencedOnly(seen, effect.node);
    case "forgets":
      return stillExists(seen, effect.cluster);
    case "prunes":
      return onlyOlder(seen, effect.node, effect.paths);
    // These take no vote away. A leadership transfer is the service's own, and keeps the quorum.
    case "nothing":
    case "intends":
    case "configures":
    case "unfences":
    case "latches":
    case "unlatches":
    case "formed":
    case "movesLeaderFrom":
      return undefined;
    default:
      return unknown(effect);
  }
}

/** The compiler rejects a call for any known case or effect. A playbook that was not type-checked may still give another. */
export const unknown = (what: never): Refusal => ({
  rule: "playbook",
  evidence: `no safety rule covers ${JSON.stringify(what)}`,
  unblock:
    "use a case and an effect that this version of Quorate supports; `quorate check` shows where the error is",
  reason: { kind: "wrongStep", step: "unknown" },
});

/**
 * Without a quorum in sight there is nothing that the arithmetic could be done with, and an election looks just like a
 * loss: what a change of members or a restart would leave is unknown then, and unknown never runs a step (S24).
 */
export function forbidsUnseen(seen: Observation, effect: Effect): Refusal | undefined {
  const counts = (interrupts(effect) && !isJoint(effect)) || changesMembership(effect);
  if (seen.state === "held" || !counts) return undefined;
  return NO_VISIBLE_QUORUM;
}

export const NO_VISIBLE_QUORUM: Refusal = {
  rule: "S24",
  evidence: "no member serves reads at the moment, so the effect of the next step on the quorum is unknown",
  unblock: "nothing to do: the next run continues when the quorum is held",
  reason: { kind: "quorumUnknown", nodes: [] },
};

type Counted = Extract<Effect, { readonly node: string } | { readonly member: string }>;

/** S6 and S7; they say nothing where there is no quorum to keep (bootstrap, restart). */
function quorum(
  seen: Observation,
  effect: Counted,
  what: string,
  touched: Member | undefined,
): Objection | undefined {
  if (seen.state !== "held") return undefined;
  const about = { text: what, step: effect.does, of: "node" in effect ? effect.node : effect.member };
  const judge = (now: Observation): Refusal | undefined =>
    neverSpendSafety(now, during(now, effect), about, touched === undefined ? [] : [touched.id]);
  // The member keeps its data and its vote, so a start ends the outage. Any other step may lose the quorum for good.
  const isStop = interrupts(effect);
  const unless = <R extends Refusal>(name: RiskName | undefined, objection: R | undefined): R | undefined =>
    name === undefined ? objection : unlessAccepted(seen, objection, {
      name,
      step: isStop ? "stop" : effect.does,
      of: touched?.node ?? about.of,
    });
  const counted = judge(seen), { blocked, ...open } = seen;
  // If only the network is in the way, the advice to repair members would lead nowhere.
  const cut = counted !== undefined && blocked !== undefined && judge(recount(open)) === undefined
    ? cutInTheWay(blocked, what)
    : undefined;
  const risk = counted?.rule === "S7" ? "lowerMargin" : isStop ? "outage" : undefined;
  const isCounted = effect.does === "promotes" || unless(risk, cut ?? counted) !== undefined;
  const lost = isCounted || effect.does === "removes" ? undefined : cannotFindLeader(seen, touched, what);
  // Whether the quorum depends on a doubtful vote is only a question if there are enough votes.
  const untested = isCounted ? undefined : reliesOnUntested(seen, during(seen, effect), what, touched);
  const unproven = isCounted || !stopsVoter(seen, effect)
    ? undefined
    : reliesOnUnprovenPath(during(seen, effect), what);
  return allObjections([
    unless(risk, cut ?? counted),
    unless(isStop ? "doubtfulVoter" : undefined, rebootPending(seen, what, touched?.id)),
    otherToolRuns(seen, what),
    unless(isStop ? "noRejoin" : undefined, lost),
    unless(isStop ? "doubtfulVoter" : undefined, untested),
    unless(isStop ? "outage" : undefined, unproven),
  ]);
}

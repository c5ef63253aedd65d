/**
 * Combines the rules that protect the quorum during one step. The argument has three parts:
 *
 * 1. Enough healthy voters must remain during the step (S6), and a degraded cluster must not get weaker (S7).
 * 2. Nothing else may be about to take a voter away, such as a reboot or another tool.
 * 3. The remaining voters must be proven: each stores writes, and they reach each other (S5, S28).
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { type Member, memberText, type Observation } from "../../model/facts/observation.ts";
import { allObjections, type Objection, type Refusal } from "../../model/problems/refusal.ts";
import type { RiskName } from "../../model/problems/risk.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { interrupts } from "../../playbook/dsl/effect_traits.ts";
import { during, recount } from "../../playbook/projection.ts";
import { unlessAccepted } from "../policy/accepted_risks.ts";
import { blockedPathsRefusal, cannotFindLeader, reliesOnUnprovenPath, stopsVoter } from "./s28_network.ts";
import { otherToolRuns } from "./s06_other_tool.ts";
import { rebootPending } from "./s06_pending_reboot.ts";
import { quorumOrMarginLoss } from "./s06_s07_quorum_margin.ts";
import { reliesOnUntested } from "./s06_untested_voters.ts";

type TargetedEffect = Extract<Effect, { readonly node: string } | { readonly member: string }>;

/**
 * The objections of all quorum rules to one step. `action` is the step in words, such as `restarting n1`, and `touched`
 * is the member that it acts on. There are no objections while there is no quorum to protect, as in a bootstrap.
 */
export function quorumObjections(
  seen: Observation,
  effect: TargetedEffect,
  action: string,
  touched: Member | undefined,
): Objection | undefined {
  if (seen.state !== "held") return undefined;
  const isStop = interrupts(effect);
  const subject = { step: isStop ? "stop" : effect.does, of: touched?.node ?? targetOf(effect) };
  // A stopped member keeps its data and its vote, so starting it ends an outage. Any other step may lose the quorum
  // permanently. So an operator may accept a lower margin for any step, but the other risks only for a stop.
  const withRisk = (name: RiskName, objection: Objection | undefined): Objection | undefined =>
    isStop || name === "lowerMargin" ? unlessAccepted(seen, objection, { name, ...subject }) : objection;

  const shortage = countVotes(seen, effect, action, touched);
  const tooFewVotes = shortage && withRisk(
    shortage.rule === "S7" ? "lowerMargin" : "outage",
    blamedOnNetwork(seen, effect, action, touched) ?? withMissingFunction(seen, shortage),
  );
  const objections = [
    tooFewVotes,
    withRisk("doubtfulVoter", rebootPending(seen, action, touched?.id)),
    otherToolRuns(seen, action),
  ];
  // The remaining rules question whether individual voters are reliable. They matter only if there are enough voters,
  // and if the step stops or removes one.
  if (tooFewVotes !== undefined || effect.does === "promotes") return allObjections(objections);

  const meanwhile = during(seen, effect);
  if (effect.does !== "removes") {
    objections.push(withRisk("noRejoin", cannotFindLeader(seen, touched, action)));
  }
  objections.push(withRisk("doubtfulVoter", reliesOnUntested(seen, meanwhile, action, touched)));
  if (stopsVoter(seen, effect)) objections.push(withRisk("outage", reliesOnUnprovenPath(meanwhile, action)));
  return allObjections(objections);
}

/**
 * Adds the advice to implement `askPeers` if the plugin lacks it. Without it a member's health stays unknown, so the
 * member cannot be replaced as dead (S4).
 */
function withMissingFunction({ members }: Observation, refusal: Refusal): Refusal {
  const unasked = members.filter(({ needsAskPeers }) => needsAskPeers).map(memberText).join(", ");
  if (unasked === "") return refusal;
  return {
    ...refusal,
    evidence:
      `${refusal.evidence}. The health of ${unasked} is unknown, and the plugin has no \`askPeers\` to ask the others`,
    unblock: advise({ add: ["`askPeers` and `readPeers`", "the plugin"] }, "or", refusal.unblock),
  };
}

const targetOf = (effect: TargetedEffect): string => "node" in effect ? effect.node : effect.member;

function countVotes(
  seen: Observation,
  effect: TargetedEffect,
  action: string,
  touched: Member | undefined,
): Refusal | undefined {
  const about = { text: action, step: effect.does, of: targetOf(effect) };
  return quorumOrMarginLoss(seen, during(seen, effect), about, touched === undefined ? [] : [touched.id]);
}

/**
 * If the step would be safe without the blocked network paths, returns a refusal that names those paths. Advice to
 * repair members would not help.
 */
function blamedOnNetwork(
  seen: Observation,
  effect: TargetedEffect,
  action: string,
  touched: Member | undefined,
): Refusal | undefined {
  const { blocked, ...unblocked } = seen;
  if (blocked === undefined || countVotes(recount(unblocked), effect, action, touched) !== undefined) {
    return undefined;
  }
  return blockedPathsRefusal(blocked, action);
}

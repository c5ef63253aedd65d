/**
 * Separates planned work on healthy members, which may wait, from repairs and urgent tasks, which may not. The case of a
 * change does not decide that: an `add` may be the second half of a dead member's replacement. The number of voters
 * does:
 *
 * - The memory has the usual number: the last one that equalled the number of desired members. A join below it is a
 *   repair, and a removal from one above it finishes a replacement.
 * - Without that memory, an even number counts as unfinished work. So a new state directory may begin a change of a
 *   cluster of two or four voters early, but does not leave a repair unfinished.
 *
 * Windows and approvals (S23) are evaluated after the safety rules, and between changes. So they can only hold a safe
 * change back, and leave no member stopped.
 *
 * @module
 */
import { expiriesIn } from "../model/certificate_expiry.ts";
import type { Change, Changes } from "../model/change.ts";
import type { HostNode } from "../model/node.ts";
import {
  formerClusters,
  type Member,
  memberOn,
  neverStarted,
  type Observation,
  voters,
} from "../model/observation.ts";
import { nextOpeningMs } from "../model/time_window.ts";
import { isPlaybookTask } from "./approved_work.ts";
import { refusesWrites } from "./reports/refused_writes_and_alarms.ts";
import type { RuleInput } from "./rule.ts";
import { undoesPlan } from "./undone_plan.ts";

type Situation = Pick<RuleInput, "target" | "seen" | "memory" | "wallMs">;

/** Without a window, it is unknown when held-back work will begin. No window stays closed for longer than this. */
const WEEK_MS = 7 * 86_400_000;

/** Whether the change begins work that repairs nothing, and the cluster can stay as it is until that work begins. */
export function isPlannedWork(situation: Situation, change: Change): boolean {
  if (undoesPlan(situation, change)) return true;
  switch (change.case) {
    case "add":
      return isPlannedJoin(situation, change.node);
    case "remove":
      return change.why === undefined && isPlannedRemoval(situation, change.member);
    case "replace":
      return change.member.health === "healthy";
    case "repairConfig":
      return isPlannedRestart(situation, change);
    case "upgrade":
    case "downgrade":
      return !isHalfUpgraded(situation.seen, change.member);
    case "task":
      return isPlannedTask(situation, change);
    default:
      return false;
  }
}

function isPlannedJoin(situation: Situation, { name }: HostNode): boolean {
  const { seen, target, memory: { usualVoters } } = situation;
  const hasBegun = memberOn(seen, name) !== undefined;
  if (hasBegun || target.spares?.some((spare) => spare.name === name)) return false;
  const count = voters(seen).length;
  if (usualVoters !== undefined && count < usualVoters) return false;
  // The node takes the place of a healthy member, unless it is unknown whether the cluster lacks a voter.
  if (count >= target.desired.length) return usualVoters !== undefined || !isBetweenSizes(situation);
  // A cluster that a bootstrap or a recovery has started with one member still grows to its size.
  if (count === 1) return usualVoters !== undefined && formerClusters(seen.nodes).size === 0;
  // Two voters tolerate no failure, even if the config has listed only those for a while.
  return count > 2 && !isBetweenSizes(situation);
}

function isPlannedRemoval(situation: Situation, member: Member): boolean {
  const { seen, target, memory } = situation;
  if (member.role !== "voter" || neverStarted(member) || member.health !== "healthy") return false;
  const finishesReplacement = voters(seen).length - 1 === memory.usualVoters;
  // If a desired node is missing, its repair has made the number even, and will make it odd again.
  const hasAllDesired = target.desired.every(({ name }) => memberOn(seen, name)?.role === "voter");
  return !finishesReplacement && !(hasAllDesired && isBetweenSizes(situation));
}

/** An even number of voters tolerates no more failures than one voter fewer, so it is only kept if the config has asked for it. */
function isBetweenSizes({ seen, memory }: Situation): boolean {
  const count = voters(seen).length;
  return count % 2 === 0 && count !== memory.usualVoters;
}

function isPlannedRestart(situation: Situation, change: Changes["repairConfig"]): boolean {
  const { member, node, settings, latchOnly, repairs, mayStop, why } = change;
  // With `why`, the settings belong to another change, which the policy has already permitted.
  if (latchOnly || repairs || mayStop || why !== undefined || member.health !== "healthy") return false;
  // A higher quota is the cure for NOSPACE.
  if (refusesWrites(situation.seen).length > 0) return false;
  const present = situation.seen.nodes[node.name]?.settings ?? {};
  const replacedValues = Object.keys(settings).map((key) => present[key]);
  return !expiringFirst(situation, node).some(({ path }) => replacedValues.includes(path));
}

/**
 * Whether only this member has a binary that it does not run yet. Its upgrade was interrupted, and has to finish before
 * any other restart (S26). If several members have one, another tool has installed it.
 */
function isHalfUpgraded({ members, nodes }: Observation, member: Member): boolean {
  const [first, ...others] = members.filter(({ node = "", version }) =>
    version !== undefined && (nodes[node]?.installed ?? version) !== version
  );
  return first?.id === member.id && others.length === 0;
}

function isPlannedTask(situation: Situation, change: Changes["task"]): boolean {
  const { task, node, requested, cures } = change;
  if (requested?.do === "provision") {
    const replaced = requested.replaces && memberOn(situation.seen, requested.replaces);
    return (!replaced || replaced.health === "healthy") && isPlannedJoin(situation, node);
  }
  if (requested !== undefined || !isPlaybookTask({ name: task, cures })) return false;
  // If Quorate does not renew a certificate, a task of the playbook may do that.
  return expiringFirst(situation, node).every(({ managed }) => managed);
}

/** The certificates on this node that would expire before held-back work begins. */
function expiringFirst({ seen, target: { policy }, wallMs }: Situation, { name }: HostNode) {
  const beginsMs = policy.window === undefined ? wallMs + WEEK_MS : nextOpeningMs(policy.window, wallMs);
  return expiriesIn(seen).filter(({ node, untilMs }) => node === name && untilMs <= beginsMs);
}

/**
 * Separates planned work on healthy members, which may wait, from repairs and urgent tasks, which may not. The
 * effect of a change decides that, and not its case: an `add` may be the second half of a repair (`cluster_size.ts`).
 *
 * An edit that takes a failed voter out counts as a repair if the cluster then tolerates more failures.
 * `src/classify/in_force.ts` offers such a change only if the member cannot be repaired, and has failed before the edit.
 *
 * Windows and approvals (S23) are evaluated after the safety rules, and between changes. So they can only hold a safe
 * change back, and leave no member stopped.
 *
 * @module
 */
import { expiriesIn } from "../../model/facts/certificate_expiry.ts";
import type { Change, Changes } from "../../model/runs/change.ts";
import { caseKey } from "../../model/runs/change_key.ts";
import type { HostNode } from "../../model/facts/node.ts";
import {
  type Member,
  memberOn,
  neverStarted,
  type Observation,
  voters,
} from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import { nextOpeningMs } from "../../model/policy/time_window.ts";
import { isPlaybookTask } from "./approved_work.ts";
import { isBetweenSizes, isPlannedJoin } from "./cluster_size.ts";
import { refusesWrites } from "../reports/refused_writes_and_alarms.ts";
import type { RuleInput } from "../rule.ts";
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

const isListed = ({ target }: Pick<Situation, "target">, { node }: Member): boolean =>
  target.desired.some(({ name }) => name === node);

function isPlannedRemoval(situation: Situation, member: Member): boolean {
  const { seen, target, memory } = situation;
  if (member.role !== "voter" || neverStarted(member) || isListed(situation, member)) return false;
  if (member.health !== "healthy" && gainsTolerance(situation)) return false;
  const finishesReplacement = voters(seen).length - 1 === memory.usualVoters;
  // If a desired node is missing, its repair has made the number even, and will make it odd again.
  const hasAllDesired = target.desired.every(({ name }) => memberOn(seen, name)?.role === "voter");
  return !finishesReplacement && !(hasAllDesired && isBetweenSizes(situation));
}

/** Whether the failed voters that the config does not list get successors, or the quorum is smaller without them. */
function gainsTolerance(situation: Situation): boolean {
  const all = voters(situation.seen);
  const staying = all.filter((member) => member.health === "healthy" || isListed(situation, member));
  return situation.target.desired.length >= all.length ||
    quorumOf(staying.length, 0).needed < quorumOf(all.length, 0).needed;
}

function isPlannedRestart(situation: Situation, change: Changes["repairConfig"]): boolean {
  const { member, node, settings, latchOnly, repairs, mayStop, why, isEdit } = change;
  // With `why`, the settings belong to another change, which the policy has already permitted.
  if (latchOnly || why !== undefined) return false;
  if (!isEdit && (repairs || mayStop || member.health !== "healthy")) return false;
  const hasFailedToStart =
    situation.memory.attempts[caseKey("repairCrashed", node.name)]?.error !== undefined;
  if (member.health !== "healthy" && hasFailedToStart) return false;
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

/**
 * Recognizes a config from before the recorded plan, and the changes with which it would undo that plan. Such a change
 * may look like a repair, or like the rest of a replacement. It is planned work of its own kind instead. That only ever
 * holds a change back, and never one that a member needs in order to serve.
 *
 * A digest does not show which of two configs is the newer one. So each manager remembers which plan was the newest when
 * it first had its config. Without that memory, only the members show the age of a config.
 *
 * @module
 */
import type { ApprovedPlan } from "../../model/policy/approval_record.ts";
import { objectsOf, recordedPlan } from "../../model/policy/approved_plan.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { type Member, memberOn, type Memory, type Target, voters } from "../../model/facts/observation.ts";
import type { RuleInput } from "../rule.ts";

type Situation = Pick<RuleInput, "target" | "seen" | "memory">;

/** Records since which plan this manager has its config. Returns the same object if nothing changed. */
export function withConfigSince({ seen, target, memory }: Situation): Memory {
  const { configDigest: digest, policy } = target;
  // A run with `--plan` may use the scheduler's state directory, with a config that the scheduler does not have yet.
  if (digest === undefined || seen.state !== "held" || policy.planId !== undefined) return memory;
  if (memory.configSince?.digest === digest) return memory;
  const plan = recordedPlan(seen);
  const isOlder = memory.configSince === undefined && plan !== undefined && hasFormerMembers(target, plan);
  return { ...memory, configSince: { digest, serial: (plan?.serial ?? 0) - Number(isOlder) } };
}

/** The recorded plan, if this manager's config is from before it. */
export function newerPlan(situation: Situation): ApprovedPlan | undefined {
  const plan = planOfOtherConfig(situation);
  const since = plan && withConfigSince(situation).configSince;
  if (plan === undefined || since?.digest !== situation.target.configDigest) return undefined;
  return (since?.serial ?? Infinity) < plan.serial ? plan : undefined;
}

function planOfOtherConfig({ seen, target }: Situation): ApprovedPlan | undefined {
  const plan = recordedPlan(seen);
  return plan?.configDigest === target.configDigest || plan?.withdrawnBy !== undefined ? undefined : plan;
}

const isListed = ({ desired }: Target, node: string | undefined): boolean =>
  desired.some(({ name }) => name === node);

/** Whether the plan changes the members, and the config has them as they were before. */
function hasFormerMembers(target: Target, { work }: ApprovedPlan): boolean {
  const joined = objectsOf(work, "join");
  const removed = objectsOf(work, "remove");
  return joined.length + removed.length > 0 && !joined.some((node) => isListed(target, node)) &&
    removed.every((node) => isListed(target, node));
}

/** Whether the plan adds this member, and the config does not list it. A config may lack the member's host too. */
export function isJoinerOf({ work }: ApprovedPlan, target: Target, { node }: Member): boolean {
  const unlisted = objectsOf(work, "join").filter((name) => !isListed(target, name));
  return node === undefined
    ? unlisted.some((joined) => target.nodes.every(({ name }) => name !== joined))
    : unlisted.includes(node);
}

/** Whether the change would undo work of the recorded plan, which may be unfinished. */
export function undoesPlan(situation: Situation, change: Change): boolean {
  const { target } = situation;
  const plan = planOfOtherConfig(situation);
  if (plan === undefined) return false;
  const isOlder = newerPlan(situation) !== undefined;
  const isNewHost = ({ name }: HostNode): boolean =>
    target.spares?.some((spare) => spare.name === name) || !objectsOf(plan.work, "remove").includes(name);
  switch (change.case) {
    case "add":
      return (isOlder || hasFormerMembers(target, plan)) && returnsRemoved(situation, plan, change.node.name);
    case "remove":
    case "replace":
      // A successor for a dead voter restores the cluster, unless the plan has removed that very node.
      if (change.case === "replace" && change.dead && isNewHost(change.node)) return false;
      return (isOlder || hasFormerMembers(target, plan)) && removesJoiner(situation, plan, change.member);
    case "repairConfig": {
      const isOwnRestart = !change.latchOnly && change.why === undefined;
      const mayBeOfPlan = !plan.isFinished || objectsOf(plan.work, "configure").length > 0;
      return isOlder && isOwnRestart && mayBeOfPlan && change.member.health === "healthy" &&
        isWhole(situation, plan);
    }
    case "upgrade":
    case "downgrade":
      return isOlder && plan.work.some((entry) => /^(up|down)grade /.test(entry));
    default:
      return false;
  }
}

/** An interrupted repair may have removed the node too. Its join is a repair if the cluster would otherwise lack a voter. */
function returnsRemoved({ seen, target }: Situation, { work }: ApprovedPlan, node: string): boolean {
  const removed = objectsOf(work, "remove");
  const planned = new Set([...target.desired.map(({ name }) => name), ...objectsOf(work, "join")])
    .difference(new Set(removed));
  return removed.includes(node) && memberOn(seen, node) === undefined && voters(seen).length >= planned.size;
}

/** A learner blocks the repair of every other member (S8), and a voter that has never started lowers the fault tolerance. */
function removesJoiner(situation: Situation, plan: ApprovedPlan, member: Member): boolean {
  if (!isJoinerOf(plan, situation.target, member)) return false;
  return member.role === "learner" ? isWhole(situation, plan) : member.name !== "";
}

/** Whether no member needs a repair: all voters are healthy, and only the plan has removed any. */
export const isWhole = ({ seen, target }: Situation, { work }: ApprovedPlan): boolean =>
  voters(seen).every(({ health }) => health === "healthy") &&
  target.desired.every(({ name }) =>
    memberOn(seen, name)?.role === "voter" || work.includes(`remove ${name}`)
  );

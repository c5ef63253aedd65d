/**
 * Adjusts the verdict and the memory for `quorate failback`, which replaces the spares with the configured members.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Verdict } from "../../model/runs/change.ts";
import { memberOn, type Memory } from "../../model/facts/observation.ts";
import { eachOf, type Refusal } from "../../model/problems/refusal.ts";
import type { Input } from "../input.ts";
import { cannotJoin } from "../membership/join_objection.ts";
import type { Substitution } from "./substitution.ts";

/**
 * The verdict during a failback. A spare stays a member, even if it is dead, until the node that it has replaced can
 * join.
 */
export function failbackVerdict(input: Input, verdict: Verdict, current: readonly Substitution[]): Verdict {
  if (verdict.kind === "refused") {
    return { ...verdict, refusals: verdict.refusals.map((refusal) => advised(refusal, current)) };
  }
  if (verdict.kind !== "change" || verdict.change.case !== "remove") return verdict;
  const { node } = verdict.change.member;
  const refusals = current.flatMap(({ spare, member }) =>
    spare.name === node ? eachOf(cannotJoin(input, member)) : []
  );
  return refusals.length === 0 ? verdict : failbackVerdict(input, { kind: "refused", refusals }, current);
}

/**
 * Rewrites a refusal's advice for a failback. The usual advice, to remove the node from `members:`, would also remove
 * its spare.
 */
function advised(refusal: Refusal, current: readonly Substitution[]): Refusal {
  const { reason, remedies: _, ...rest } = refusal;
  const substitution = current.find(({ member }) =>
    reason?.kind === "unreachable" && reason.node === member.name
  );
  if (substitution === undefined || reason?.kind !== "unreachable") return refusal;
  const [member, spare] = [substitution.member.name, substitution.spare.name];
  const unblock = advise(
    { once: `${member} is back`, again: true },
    { note: `the spare ${spare} stays a member until then` },
    { if: `${member} is gone for good`, replaceMember: [member, spare] },
    "and",
    { unset: ["it", "`spares:`"] },
  );
  return { ...rest, reason, unblock };
}

/** Drops the downtime of spares that the failback has removed, so that they do not count towards `policy.replaceLimit`. */
export function withoutFormerSpares({ memory, target, seen }: Input): Memory {
  const entries = Object.entries(memory.down ?? {});
  const kept = entries.filter(([node]) =>
    memberOn(seen, node) || target.desired.some((host) => host.name === node)
  );
  return kept.length === entries.length ? memory : { ...memory, down: Object.fromEntries(kept) };
}

/**
 * S23: `policy.allow` lists the kinds of work that Quorate may do without an operator. This rule comes after all others, so it only
 * holds back changes that Quorate would really have made. Its refusal is the record of that.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { allows, type WorkKind } from "../../model/policy/allowed_work.ts";
import { type Change, changeTitle, namedChange } from "../../model/runs/change.ts";
import type { Target } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { isInApprovedPlan } from "./approved_work.ts";
import type { RuleInput } from "../rule.ts";
import { kindsOf } from "./work_kinds.ts";

type Situation = Pick<RuleInput, "target" | "seen" | "memory" | "wallMs" | "path">;

/** Why `policy.allow` holds this change back, or undefined. */
export function notAllowed(situation: Situation, change: Change): Refusal | undefined {
  const { target } = situation;
  if (target.policy.allow === undefined || isInApprovedPlan(situation, change)) return undefined;
  const alternatives = kindsOf(situation, change);
  if (alternatives.some((kinds) => kinds.every((kind) => allows(target.policy, kind)))) return undefined;
  const kinds = alternatives[0] ?? [];
  if (situation.path === "certificates") return withheld(target, kinds, "issue certificates");
  const title = changeTitle(namedChange(change));
  if (change.case !== "task") return withheld(target, kinds, title);
  if (kinds.includes("reboot")) {
    return withheld(target, kinds, `reboot ${change.node.name}`, ["reboot", change.node.name]);
  }
  return withheld(target, kinds, `run the task ${title}`);
}

/**
 * The refusal of work that needs these kinds in `policy.allow`. `args` is the command that approves the work, if that
 * is not `apply`.
 */
function withheld(
  { service, policy }: Target,
  kinds: readonly WorkKind[],
  work: string,
  args?: readonly string[],
): Refusal {
  const missing = kinds.filter((kind) => !allows(policy, kind));
  const approval = args ?? ["apply", service, "--allow", missing.join()];
  return {
    rule: "S23",
    evidence: `Quorate would ${work}, but policy.allow does not list ${missing.join(" and ")}`,
    unblock: advise(
      { to: "approve it once", run: approval },
      { to: "permit such work from now on", add: [missing.join(" and "), "policy.allow"] },
    ),
    reason: { kind: "notAllowed", work, kinds: missing },
    remedies: [
      quorate(...approval),
      { do: "set", key: "policy.allow", value: [...policy.allow ?? [], ...missing] },
    ],
  };
}

/**
 * S33: the hooks of a copied config still act on the original's load balancer, DNS or firewall. So an unconfirmed copy of a
 * cluster runs none of them.
 *
 * @module
 */
import { copyNameIn, isUnconfirmedCopy } from "../model/policy/unconfirmed_copy.ts";
import { SEE_STATUS } from "../model/advice/usual_advice.ts";
import { all } from "../playbook/dsl/probe.ts";
import { must, type Step, step } from "../playbook/dsl/step.ts";
import type { ChangeToPlan } from "./change_to_plan.ts";

/** Takes the place of the hooks in the plan and in the run. Its condition is empty, so it always holds. */
const SKIP_HOOKS = step("skip-hooks", must(all(), "", SEE_STATUS), {
  title: "skip the hooks, because this cluster is a copy that the config does not confirm",
});

export function withoutHooksOnCopy(steps: readonly Step[], subject: ChangeToPlan): readonly Step[] {
  const others = steps.filter(({ inHook }) => !inHook);
  const isRefusal = steps.some(({ action }) => action.do === "refuse");
  return others.length < steps.length && !isRefusal && isOnCopy(subject) ? [...others, SKIP_HOOKS] : steps;
}

function isOnCopy({ target, change, context }: ChangeToPlan): boolean {
  if (change.case !== "recover" && change.case !== "restore") return isUnconfirmedCopy(target, context.seen);
  // These changes create the cluster, so no latch shows yet whether it is a copy.
  const name = copyNameIn(change.former);
  return name !== undefined && name !== target.policy.confirmedCopy;
}

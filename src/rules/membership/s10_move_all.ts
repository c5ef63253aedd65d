/**
 * S10: refuses a config that keeps none of the current members. That is far more often the wrong file than a planned move. With
 * `policy.moveAll: true`, the members are replaced one at a time.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { memberText, type Observation, type Target, voters } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

export function keepsNobody(target: Target, seen: Observation): Refusal | undefined {
  const recorded = voters(seen);
  if (target.policy.moveAll || recorded.length === 0) return undefined;
  if (recorded.some((member) => target.desired.some((node) => node.name === member.node))) return undefined;
  return {
    rule: "S10",
    evidence: `the config keeps none of the current members (${recorded.map(memberText).join(", ")})`,
    unblock: advise(
      { check: "that this is the right config" },
      ";",
      { to: "replace every member", set: "policy.moveAll: true under the service" },
    ),
    reason: { kind: "keepsNobody", members: recorded.map((member) => member.id) },
    remedies: [{ do: "set", key: "policy.moveAll", value: true }],
  };
}

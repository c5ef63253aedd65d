/**
 * S29: other units are not stopped without notice. systemd stops every unit that has `Requires=`, `BindsTo=` or `PartOf=` on the
 * service's unit. The plan names them, and a repair starts them again (`src/node/shell/dependents.sh`). After a removal the service is
 * fenced, so they can never start again: that needs `policy.stopDependents`.
 *
 * Source: gravitational/planet#146; pgsty/pigsty#85. Patroni is often set up like this, and stops PostgreSQL when it stops.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { unlessAccepted } from "../policy/accepted_risks.ts";

/** The other active units that an effect stops, or restarts. */
export const stoppedBy = (effect: Effect, seen: Observation): readonly string[] =>
  effect.does === "fences" || effect.does === "restarts"
    ? seen.nodes[effect.node]?.unit.dependents ?? []
    : [];

/** Refuses to stop the service on a node for good while other units need it there. */
export function stopsForGood(
  { policy, desired }: Target,
  seen: Observation,
  node: string | undefined,
): Refusal | undefined {
  const allowed = policy.stopDependents ?? [];
  // A node that stays in the config joins again, and its units are started then.
  if (node === undefined || allowed === true || desired.some((other) => other.name === node)) {
    return undefined;
  }
  const isAllowed = (unit: string): boolean =>
    allowed.some((name) => unit === name || unit === `${name}.service`);
  const units = (seen.nodes[node]?.unit.dependents ?? []).filter((unit) => !isAllowed(unit));
  if (units.length === 0) return undefined;
  const value = [...allowed, ...units];
  const refusal: Refusal = {
    rule: "S29",
    evidence: `removing ${node} would stop ${units.join(", ")} on that node permanently, because of ` +
      "a systemd dependency on the service",
    unblock: advise(
      { set: `Wants= instead of Requires=, BindsTo= or PartOf= in ${units.join(", ")}` },
      "or",
      { to: "accept the stop", set: `policy.stopDependents: [${value.join(", ")}]` },
    ),
    reason: { kind: "stopsDependents", node, units },
    remedies: [{ do: "set", key: "policy.stopDependents", value }],
  };
  return unlessAccepted(seen, refusal, { name: "stoppedDependents", step: "removes", of: node });
}

/**
 * Describes in one sentence what the first `apply` of a generated config would do.
 *
 * @module
 */
import type { ServicePlan } from "../../model/plan.ts";

/** The plan must only write latches. */
export function firstApplyText({ changes }: ServicePlan): string {
  const names = new Set(changes.flatMap(({ change }) => "node" in change ? change.node?.name ?? [] : []));
  if (names.size === 0) return "the first `quorate apply` would change nothing";
  const keys = new Set(
    changes.flatMap(({ change }) => change.case === "repairConfig" ? Object.keys(change.settings) : []),
  );
  // A step that neither writes a latch nor sets anything on a node belongs to the plugin, so its title is used.
  const others = new Set(
    changes.flatMap(({ steps }) =>
      steps.filter((s) => !s.skip && s.effect === "nothing").map((s) => s.title)
    ),
  );
  return [
    `the first \`quorate apply\` would only latch ${
      [...names].join(", ")
    }, which records each node's member ID on that node`,
    ...(keys.size === 0 ? [] : [`set ${[...keys].join(", ")} there for the next start`]),
    ...others,
  ].join("; ") + "; nothing is restarted";
}

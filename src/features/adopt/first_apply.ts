/**
 * Describes in one sentence what the first `apply` of a generated config would do.
 *
 * @module
 */
import { changeTitle, namedChange } from "../../model/runs/change.ts";
import type { ServicePlan } from "../../model/runs/plan.ts";

/** Whether a plan changes only latches and refuses nothing, as the first plan of an adopted cluster must. */
export const onlyLatches = ({ changes, refusals }: ServicePlan): boolean =>
  refusals.length === 0 && changes.every(({ change }) => change.case === "repairConfig" && change.latchOnly);

/** The planned changes that do more than write latches. */
export const beyondLatches = ({ changes }: ServicePlan): ServicePlan["changes"] =>
  changes.filter(({ change }) => change.case !== "repairConfig" || !change.latchOnly);

/** Describes the first `apply` by naming its changes. `quorate plan` shows their steps. */
export function firstApplyText(plan: ServicePlan): string {
  const { changes, refusals } = plan;
  const titles = beyondLatches(plan).map(({ change }) => changeTitle(namedChange(change)));
  if (titles.length > 0) {
    const flaw = refusals.find(({ rule }) => rule === "playbook");
    const end = flaw === undefined ? "" : `. But ${flaw.evidence}: see \`quorate plan\``;
    return `the first \`quorate apply\` would change the cluster: ${titles.join(", ")}${end}`;
  }
  const names = new Set(changes.flatMap(({ change }) => "node" in change ? change.node?.name ?? [] : []));
  if (refusals.length > 0) {
    const adoption = names.size === 0
      ? ""
      : ` after it has recorded the identity of ${[...names].join(", ")}`;
    return `the first \`quorate apply\` would be refused${adoption}`;
  }
  if (names.size === 0) return "the first `quorate apply` would change nothing";
  const keys = new Set(
    changes.flatMap(({ change }) => change.case === "repairConfig" ? Object.keys(change.settings) : []),
  );
  // Steps without an effect are the plugin's own, so describe them by their titles.
  const others = new Set(
    changes.flatMap(({ steps }) =>
      steps.filter((s) => !s.skip && s.effect === "nothing").map((s) => s.title)
    ),
  );
  return [
    `the first \`quorate apply\` would only record the identity of ${[...names].join(", ")} on those nodes`,
    ...(keys.size === 0 ? [] : [`set ${[...keys].join(", ")} there for the next start`]),
    ...others,
  ].join("; ") + "; nothing is restarted";
}

/**
 * Quorate guards, fences, starts and stops a unit only if it belongs to the service. A wrongly configured unit could be
 * anything, even sshd.
 *
 * @module
 */
import { type AdviceStep, advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { allObjections, type Refusal } from "../../model/problems/refusal.ts";
import { quote } from "../../playbook/dsl/render.ts";
import type { RuleInput } from "../rule.ts";

const OWN_UNIT = advise({ give: ["the member", "a unit of its own"] }, "and", { set: "options.unit to it" });
const FORMER_GUARD: AdviceStep = {
  once: "the former unit no longer starts the member",
  unset: ["zz-quorate-guard.conf", "its drop-ins"],
};

function foreignUnit(facts: NodeFacts | undefined): Refusal | undefined {
  if (facts?.foreignUnit === undefined) return undefined;
  const { node, unit } = facts;
  const reason = { kind: "unsupported", what: "foreignUnit", node } as const;
  if (facts.process === "no" && unit.active !== "active") {
    return {
      rule: "node",
      evidence: `${
        unit.name ?? "the unit"
      } on ${node} is not proven to be this service's own unit: ${facts.foreignUnit}`,
      unblock: advise(
        { if: "it runs only this service", add: ["the name of the service's software", "its Description="] },
        "and",
        { shell: "systemctl daemon-reload" },
        "otherwise",
        OWN_UNIT,
        FORMER_GUARD,
      ),
      reason,
      preconditions: [{ kind: "hostSetting", node }],
    };
  }
  return {
    rule: "node",
    evidence: `${unit.name ?? "the unit"} on ${node} is not this service's own unit: ${facts.foreignUnit}. ` +
      "So Quorate cannot guard, stop or repair the member",
    unblock: advise(
      OWN_UNIT,
      ".",
      {
        note:
          "`quorate init --from HOST -` prints such a unit while the member runs, and how to switch to it",
      },
      FORMER_GUARD,
      {
        if: "the unit does run only this service",
        add: ["the name of the service's software", "its Description= instead"],
      },
    ),
    reason,
    preconditions: [{ kind: "configured", key: "options.unit" }],
  };
}

/**
 * The nodes whose unit a change may touch. A recurring task is not included, because its own steps test the unit before
 * a stop.
 */
function nodesTouchedBy(change: Change): readonly (HostNode | undefined)[] {
  switch (change.case) {
    case "prune":
    case "quorumLost":
      return [];
    case "task":
      return ["stop", "restart", "provision"].includes(change.requested?.do ?? "") ? [change.node] : [];
    case "bootstrap":
    case "restart":
      return change.nodes;
    case "replace":
      return [change.node, change.oldNode];
    case "recover":
    case "restore":
      return [change.node, ...change.others];
    default:
      return [change.node];
  }
}

export const touchesForeignUnit = ({ seen }: RuleInput, change: Change): Refusal | undefined =>
  allObjections(nodesTouchedBy(change).map((node) => node && foreignUnit(seen.nodes[node.name])));

export const strayGuardText = (units: readonly string[]): string =>
  `an earlier release put the start guard on ${
    units.join(", ")
  }, which is not this service's own unit, and cannot start without the member's data`;

function strayGuard({ node, strayGuards }: NodeFacts): Refusal | undefined {
  if (strayGuards === undefined) return undefined;
  const files = strayGuards.map((unit) => quote(`/etc/systemd/system/${unit}.d/zz-quorate-guard.conf`));
  const command = `rm ${files.join(" ")} && systemctl daemon-reload`;
  return {
    rule: "node",
    evidence: `on ${node}, ${strayGuardText(strayGuards)}`,
    unblock: advise({ to: "remove that guard", shell: command, on: node }),
    reason: { kind: "unsupported", what: "strayGuard", node },
    remedies: [{ do: "run", node, command }],
  };
}

/** Reports the nodes whose configured unit does not belong to the service, even if no change is due. */
export function foreignUnitProblems({ nodes, members }: Observation): readonly Refusal[] {
  return [
    ...Object.values(nodes).flatMap((facts) => strayGuard(facts) ?? []),
    ...members.flatMap(({ node }) => foreignUnit(nodes[node ?? ""]) ?? []),
  ];
}

/**
 * The steps that ask the plugin whether a process may stop although it does other work, as a Kafka broker does.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { Observation } from "../model/facts/observation.ts";
import { preflightOn } from "../playbook/dsl/effect.ts";
import { hostOf } from "../playbook/dsl/effect_traits.ts";
import { run, type Step, step } from "../playbook/dsl/step.ts";
import { node as onNode } from "../playbook/dsl/where.ts";
import type { ChangeToPlan } from "./change_to_plan.ts";
import { stops } from "./restart_preflight.ts";
import { numberedId, testsFor } from "../playbook/contract/node_tests.ts";

/** The check comes before all steps. It is repeated before a later stop, because an installation can take minutes. */
export function withStopChecks(
  steps: readonly Step[],
  { service, target: { nodes, policy }, change, context: { seen } }: ChangeToPlan,
): readonly Step[] {
  if (steps.some(({ action }) => action.do === "refuse")) return steps;
  const check = (id: string, name: string): readonly Step[] => {
    const node = nodes.find((host) => host.name === name);
    if (node === undefined || seen.nodes[name]?.process === "no") return [];
    return testsFor(service, "stop", node, seen).map((command, index) =>
      step(`${numberedId(id, index)}:${name}`, run(command), {
        title: `check that the other work on ${name} allows a stop`,
        on: onNode(node),
        effect: preflightOn(node),
        idempotent: true,
        retry: { forMs: policy.joinTimeoutMs, everyMs: 2_000, when: "waiting: " },
        timeoutMs: 180_000,
      })
    );
  };
  const stopped = steps.map(({ effect }) => stops(effect) ? hostOf(effect) : undefined);
  const all = new Set([...stopped, maintainedWithoutStop(change, seen)].filter((name) => name !== undefined));
  return [
    ...[...all].flatMap((name) => check("may-stop", name)),
    ...steps.flatMap((ownStep, index) => {
      const name = stopped[index];
      const isLater = name !== undefined && index > 0 && stopped.indexOf(name) === index;
      return isLater ? [...check("may-stop-now", name), ownStep] : [ownStep];
    }),
  ];
}

/** The node whose maintenance begins without a stop: its member is down, or it has none. A reboot then ends its process. */
export function maintainedWithoutStop(change: Change, seen: Observation): string | undefined {
  if (change.case !== "task" || change.requested?.do !== "mark") return undefined;
  const { name } = change.node;
  return change.requested.entries[name]?.hold && !seen.nodes[name]?.hold ? name : undefined;
}

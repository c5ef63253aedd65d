/**
 * The steps before an unattended rebuild (S15). A fault of the host can make a service log the same error as damaged data
 * does, and then the member returns as soon as that fault ends. So a copy of the data must fail outside the unit's limits,
 * and the unit must start on empty data. These tests precede the steps of any playbook, and no policy turns them off.
 *
 * A member that exits at each start gets these tests once, whatever its log says; `apply --retry` repeats them. A
 * test that cannot run proves nothing. For a static pod, a container or an init script, only the binary is started.
 *
 * @module
 */
import { advise } from "../model/advice/advise.ts";
import { placedOn } from "../playbook/contract/placement.ts";
import { type Command, sh } from "../playbook/dsl/command.ts";
import { preflightOn } from "../playbook/dsl/effect.ts";
import { refuse, run, type Step, step } from "../playbook/dsl/step.ts";
import { node as onNode } from "../playbook/dsl/where.ts";
import { damageError } from "../model/facts/member_process.ts";
import { numberedId, testsFor } from "../playbook/contract/node_tests.ts";
import type { ChangeToPlan } from "./change_to_plan.ts";

/** The copy of a large database takes minutes. */
const DATA_MS = 1_800_000;
const START_MS = 300_000;

export function withDamageTests(
  steps: readonly Step[],
  { service, change, context: { seen } }: ChangeToPlan,
): readonly Step[] {
  if (change.case !== "rebuild" || change.requested || steps.some(({ action }) => action.do === "refuse")) {
    return steps;
  }
  const node = change.node;
  const tests = testsFor(service, "rebuild", node, seen, damageError(seen.nodes[node.name]) ?? "");
  if (tests.length === 0) {
    const why =
      `the plugin ${service.plugin} has no test that proves that the data on ${node.name} is damaged`;
    return [
      step(
        "refuse",
        refuse("S12", why, advise({ if: "it is", run: `quorate rebuild ${service.name} ${node.name}` })),
      ),
    ];
  }
  const { unit, dataDir } = placedOn(service, node);
  const words = [service.name, node.name, unit, dataDir];
  const test = (id: string, title: string, command: Command, timeoutMs: number): Step =>
    step(`${id}:${node.name}`, run(command), {
      title,
      on: onNode(node),
      effect: preflightOn(node),
      idempotent: true,
      timeoutMs,
    });
  const proofs = tests.flatMap(({ data, emptyStart }, index) => [
    test(
      numberedId("test-data", index),
      `check on a copy that the data on ${node.name} is damaged`,
      sh`quorate_prove_damage ${words} ${data}`,
      DATA_MS,
    ),
    test(
      numberedId("test-empty-start", index),
      `check that the service starts on ${node.name} with empty data`,
      sh`quorate_prove_empty_start ${words} ${emptyStart}`,
      START_MS,
    ),
  ]);
  return [...proofs, ...steps];
}

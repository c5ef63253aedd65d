/** The list that a static server gets after it has lost its zoo.cfg. */
import assert from "node:assert/strict";
import { derive } from "../../../plugins/zookeeper/late_values.ts";
import type { Observation } from "../../../src/model/observation.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { recount } from "../../../src/rules/project.ts";
import { detail, list, memberOf, node, options, seenOf, stepsOf, unwell, withNode } from "./lists.ts";
import { nodes } from "./options.ts";

/** The ids of the voters in the zoo.cfg that the repair writes. */
function restoredVoters(before: Observation, id: number) {
  const seen = withNode(unwell(before, `${id}`), `n${id}`, { process: "no", details: { noConfig: true } });
  const steps = stepsOf({ case: "repairCrashed", member: memberOf(seen, id), node: node(`n${id}`) }, seen);
  const action = steps.find((step) => step.id === `configure:n${id}`)?.action;
  assert.ok(action?.do === "run");
  const command = renderCommand(
    action.command,
    (late) => (late.late === "derived" ? derive(late.key, seen, options, nodes) : undefined) ?? "X",
  );
  return [...command.matchAll(/server\.(\d+)=\S+:participant/g)].map(([, voter]) => voter).join();
}

/** Server 4 was promoted, but no server was restarted for it. */
const interrupted = seenOf([1, 2, 3, 4], list(1, 2, 3));

Deno.test("a server without zoo.cfg gets the recorded list", () => {
  assert.equal(restoredVoters(interrupted, 2), "1,2,3,4");
});

Deno.test("while a joining server votes under a reused id, a server without zoo.cfg gets the leader's list", () => {
  // With the recorded voters, 2 and 4 could elect a second leader while 1 and 3 commit writes.
  const members = interrupted.members.map((m) => m.id === "3" ? { ...m, role: "learner" as const } : m);
  const seen = ["n1", "n2", "n3", "n4"].reduce(
    (all, name) => detail(all, name, { servers: list(1, 2, 4) }),
    recount({ ...interrupted, members }),
  );
  assert.deepEqual([restoredVoters(seen, 2), restoredVoters(seen, 4)], ["1,2,3", "1,2,3"]);
});

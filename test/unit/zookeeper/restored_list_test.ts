/** The list that a static server gets after it has lost its zoo.cfg. */
import assert from "node:assert/strict";
import { derive } from "../../../plugins/zookeeper/late_values.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { joining, list, memberOf, node, options, seenOf, stepsOf, unwell, why, withNode } from "./lists.ts";
import { nodes } from "./options.ts";

type Repair = "repairCrashed" | "repairConfig";

const withoutConfig = (seen: Observation, id: number) =>
  withNode(unwell(seen, `${id}`), `n${id}`, { process: "no", details: { noConfig: true } });

function repair(seen: Observation, id: number, kind: Repair) {
  const subject = { member: memberOf(seen, id), node: node(`n${id}`) };
  return kind === "repairCrashed"
    ? { case: kind, ...subject }
    : { case: kind, ...subject, latchOnly: false, settings: { maxClientCnxns: "100" } };
}

/** The ids of the voters in the zoo.cfg that the repair writes. */
function restoredVoters(before: Observation, id: number, kind: Repair = "repairCrashed") {
  const seen = withoutConfig(before, id);
  const steps = stepsOf(repair(seen, id, kind), seen);
  const action = steps.find((step) => step.id === `configure:n${id}`)?.action;
  assert.ok(action?.do === "run");
  const command = renderCommand(
    action.command,
    (late) => (late.late === "derived" ? derive(late.key, seen, options, nodes) : undefined) ?? "X",
  );
  const ids = [...command.matchAll(/server\.(\d+)=\S+:participant/g)].map(([, voter]) => voter);
  return [...new Set(ids)].join();
}

/** Server 4 was promoted, but no server was restarted for it. */
const interrupted = seenOf([1, 2, 3, 4], list(1, 2, 3));

Deno.test("a server without zoo.cfg gets the recorded list", () => {
  assert.equal(restoredVoters(interrupted, 2), "1,2,3,4");
});

/** Server 3 joins under a reused id. With the recorded voters, 2 and 4 could elect a second leader while 1 and 3 commit writes. */
const takeover = joining(list(1, 2, 3));

for (const kind of ["repairCrashed", "repairConfig"] as const) {
  Deno.test(`${kind} restores the leader's list while a joining server votes under a reused id`, () => {
    assert.deepEqual([2, 4].map((id) => restoredVoters(takeover, id, kind)), ["1,2,3", "1,2,3"]);
  });

  Deno.test(`${kind} restores no list during a join while the leader's list is unknown`, () => {
    for (const lost of [[2], [2, 4]]) {
      const seen = lost.reduce(withoutConfig, takeover);
      const blind = withNode(seen, "n1", { reached: false, details: undefined, process: "unknown" });
      assert.notEqual(why(repair(seen, 2, kind), seen), "S24: leaderNotSeen");
      assert.equal(why(repair(blind, 2, kind), blind), "S24: leaderNotSeen");
    }
  });
}

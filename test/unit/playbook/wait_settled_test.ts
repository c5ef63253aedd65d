/** Tests which members a change waits for at its end. */
import assert from "node:assert/strict";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { waitSettled } from "../../../src/playbook/standard/fence_latch_steps.ts";
import { hostOf, voterOn } from "../members.ts";

Deno.test("a change waits for a joining member, but not for an unmanaged observer", () => {
  const members = [
    voterOn("n1", { leader: true }),
    voterOn("n2"),
    voterOn("n3", { health: "unhealthy" }),
    voterOn("n4", { role: "learner" }),
    voterOn("n5", { role: "observer", node: undefined }),
  ];
  const seen: Observation = {
    service: "coordination",
    at: 0,
    members,
    clusterId: "c1",
    state: "held",
    quorum: quorumOf(3, 2),
    nodes: {},
    conflicts: [],
  };
  const waits = (leaving?: typeof members[number]) => {
    const { action } = waitSettled("wait-all", [hostOf("n1")], seen, leaving);
    assert.ok(action.do === "wait" && action.until.ask === "settled");
    return action.until.before;
  };
  assert.deepEqual(waits(), ["id-n1", "id-n2", "id-n4"]);
  assert.deepEqual(waits(members[1]), ["id-n1", "id-n4"]);
});

/** The alerts and the history must agree on a member's condition, at whichever moment the check finds it. */
import assert from "node:assert/strict";
import { clusterState } from "../../../src/features/history/cluster_state.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { voterFaults } from "../../../src/model/problems/service_state.ts";
import { facts, observation } from "../report/samples.ts";

const momentsOfCrashLoop: Readonly<Record<string, Partial<NodeFacts>>> = {
  "between two processes": {
    process: "no",
    unit: { ...facts("n3", {}).unit, active: "activating", restarts: 4 },
  },
  "just after a start": {
    process: "yes",
    activity: { run: "7@1", workBytes: 0, crashLoop: { line: "no space left", damaged: false } },
  },
};

for (const [moment, found] of Object.entries(momentsOfCrashLoop)) {
  Deno.test(`a member in a crash loop is down ${moment}, with and without a quorum`, () => {
    const { members, nodes } = observation();
    const held = observation({
      members: members.map((one) => one.node === "n3" ? { ...one, health: "unhealthy" } : one),
      nodes: { ...nodes, n3: facts("n3", { ...found, view: undefined }) },
    });
    const lost: Observation = { ...held, state: "lost" };
    assert.deepEqual([voterFaults(held), voterFaults(lost)], [{ n3: "down" }, { n3: "down" }]);
    const outage = { rule: "S19", evidence: "the quorum is lost", unblock: "start the members" } as const;
    const recorded = clusterState(lost, outage, [], undefined).members.find(({ name }) => name === "n3");
    assert.equal(recorded?.health, "unhealthy");
    assert.match(recorded?.evidence ?? "", /it is not running|it keeps crashing: no space left/);
  });
}

/** Steps run in parallel as the playbook specifies, but two steps that change votes never do. */
import assert from "node:assert/strict";
import {
  type Effect,
  effect,
  type HostNode,
  inLane,
  node,
  nothing,
  run,
  sh,
  type Step,
  step,
} from "../../../mod.ts";
import { lanesOf, stagesOf } from "../../../src/engine/steps/parallel_lanes.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { cluster, host, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { World } from "./world.ts";

const [n1, n2, n3, n4] = [host("n1"), host("n2"), host("n3"), host("n4")];
const seen: Observation = cluster(target("n1 n2 n3", "n1 n2 n3 n4"), "n1 n2 n3");
const does = (id: string, on: HostNode, what: Effect = nothing): Step =>
  step(id, run(sh`work ${id}`), { on: node(on), effect: what, idempotent: true });

const plan = (steps: readonly Step[]): readonly string[] =>
  stagesOf(steps).map((stretch) =>
    lanesOf(stretch, seen).map((lane) => lane.map(({ step }) => step.id).join(" ")).join(" | ")
  );

Deno.test("lanes run in parallel and in their own order, and a step without a lane is a barrier", () => {
  assert.deepEqual(
    plan([
      ...inLane("a", [does("a1", n1), does("a2", n1)]),
      ...inLane("b", [does("b1", n2)]),
      does("alone", n3),
      ...inLane("a", [does("a3", n1)]),
    ]),
    ["a1 a2 | b1", "alone", "a3"],
  );
});

Deno.test("two lanes that affect votes run one after the other", () => {
  const restarts = [
    ...inLane("a", [does("r1", n1, effect("restarts", n1))]),
    ...inLane("b", [
      does("r2", n2, effect("restarts", n2)),
    ]),
  ];
  assert.deepEqual(plan(restarts), ["r1 r2"]);
});

Deno.test("a fence affects votes only if its node has a member", () => {
  const beside = (fenced: HostNode) =>
    plan([
      ...inLane("a", [does("fence", fenced, effect("fences", fenced))]),
      ...inLane("b", [does("promote", n3, effect("promotes", n3))]),
    ]);
  assert.deepEqual([beside(n2), beside(n4)], [["fence promote"], ["fence | promote"]]);
});

Deno.test("a failure in one lane ends the other lanes before their next step", async () => {
  const w = new World(target("n1 n2 n3"), "n1 n2 n3", {
    ...fakeService,
    drift: (facts) => ({ settings: facts.node === "n1" ? { KEY: "value" } : {} }),
    steps: () => [
      ...inLane("a", [does("a1", n1), does("a2", n1)]),
      ...inLane("b", [does("b1", n2), does("b2", n2), does("b3", n2)]),
    ],
  });
  w.luck = (command, times) => command === "work a1" && times > 0 ? { says: "it cannot" } : undefined;
  assert.equal((await w.apply()).outcome, "failed");
  assert.ok(
    w.log.includes("n1: work a1") && !w.log.includes("n1: work a2") && !w.log.includes("n2: work b3"),
    `${w.log}`,
  );
});

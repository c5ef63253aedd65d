/** An obstacle to adoption never hides an outage, and the rules judge its advice. */
import assert from "node:assert/strict";
import { assessRemark, assessUnmanaged } from "../../../src/classify/assessment/before_adoption.ts";
import type { SetupObstacle } from "../../../src/playbook/contract/adopt.ts";
import { cluster, down, input, target } from "../core_samples.ts";

const THREE = "n1 n2 n3";
const three = target(THREE);
const healthy = input(three, cluster(three, THREE));
const degraded = input(
  three,
  cluster(three, THREE, { members: { n3: { health: "unhealthy" } }, nodes: { n3: down } }),
);
const obstacle: SetupObstacle = {
  kind: "stop",
  evidence: "a flag is set",
  unblock: "remove it",
  effect: { does: "restarts" },
};

Deno.test("assessUnmanaged() ranks a member that is down before an obstacle, and forbids its restarts", () => {
  const { availability, next, later } = assessUnmanaged([obstacle], degraded);
  assert.deepEqual([availability, next?.nodes], ["serving", ["n3"]]);
  assert.deepEqual(later.map(({ effect }) => effect?.isPermitted), [false]);
});

Deno.test("assessUnmanaged() leads to an obstacle if all members serve, or if it may be the cause", () => {
  assert.equal(assessUnmanaged([obstacle], healthy).next?.evidence, obstacle.evidence);
  assert.equal(
    assessUnmanaged([{ ...obstacle, comesFirst: true }], degraded).next?.evidence,
    obstacle.evidence,
  );
});

Deno.test("assessUnmanaged() does not report a member as down that the check has only missed", () => {
  const { availability, problems, next } = assessUnmanaged([obstacle], degraded, ["n3"]);
  assert.deepEqual([availability, problems], ["unknown", [next]]);
  assert.match(next?.unblock ?? "", /one member at a time/);
});

Deno.test("assessRemark() judges only the nodes of the remark, or all if one is unknown", () => {
  const verdictFor = (node: string) =>
    assessRemark(degraded, { ...obstacle, nodes: [node] }).effect?.isPermitted;
  assert.deepEqual(["n2", "n3", "10.0.0.12"].map(verdictFor), [false, undefined, false]);
});

Deno.test("assessRemark() obeys each objection of the plugin, except the limit that the remark lifts", () => {
  const reason = { kind: "unsupported", what: "weights" } as const;
  const forbids = () => ({ rule: "S22", evidence: "votes differ", unblock: "wait", reason } as const);
  const state = { ...healthy, judge: { ...healthy.judge, forbids } };
  assert.equal(assessRemark(state, obstacle).effect?.isPermitted, false);
  assert.equal(assessRemark(state, { ...obstacle, reason }).effect?.isPermitted, true);
});

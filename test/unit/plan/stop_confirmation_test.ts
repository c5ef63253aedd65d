/** Which stops get a confirmation and an undo, in built-in and custom playbooks. */
import assert from "node:assert/strict";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import { type Member, memberOn, stepContext } from "../../../src/model/facts/observation.ts";
import { stopConfirmationMs } from "../../../src/observe/election_limits.ts";
import { withStopConfirmation } from "../../../src/plan/stop_confirmation.ts";
import { sh } from "../../../src/playbook/dsl/command.ts";
import { type Effect, nothing, pauses, removes, starts } from "../../../src/playbook/dsl/effect.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { run, type Step, step } from "../../../src/playbook/dsl/step.ts";
import { node as onNode } from "../../../src/playbook/dsl/where.ts";
import { cluster, host } from "../core_samples.ts";

const node = host("n2");
const acting = (id: string, effect: Effect, lane?: string): Step =>
  step(id, run(sh`true`), { on: onNode(node), effect, idempotent: true, ...lane && { lane } });
const fence = acting("fence", { does: "fences", node: "n2" });
const stop = acting("stop", pauses(node));
const work = acting("work", nothing);
const start = acting("start", starts(node, "itself"));

/** The steps of a removal of n2, after the addition. `own` changes that member. */
function planned(stepsOf: (remove: Step) => readonly Step[], own: Partial<Member> = {}, voters = "n1 n2 n3") {
  const { service, target } = bound({ plugin: zookeeper, backup: false, members: voters.split(" ") });
  const seen = cluster(target, voters, { members: { n2: own } });
  const member = memberOn(seen, "n2") ?? assert.fail();
  const change: Change = { case: "remove", member, node };
  const steps = stepsOf(acting("remove", removes(member)));
  return withStopConfirmation(steps, { service, target, change, context: stepContext(target, seen) });
}
const ids = (...given: Parameters<typeof planned>): string => planned(...given).map(({ id }) => id).join(" ");

Deno.test("a fence or a stop before the removal is confirmed, and one after it is not", () => {
  assert.equal(ids((remove) => [fence, remove]), "fence wait-write remove");
  assert.equal(ids((remove) => [stop, remove]), "stop wait-write remove");
  assert.equal(ids((remove) => [remove, fence]), "remove fence");
});

Deno.test("the undo of a fence removes the fence, and that of a stop does not", () => {
  const undoOf = (first: Step): string => {
    const { undo } = planned((remove) => [first, remove])[0] ?? {};
    assert.equal(undo?.until, "wait-write");
    return renderCommand(undo.command, () => "");
  };
  assert.match(undoOf(fence), /quorate_unfence/);
  assert.doesNotMatch(undoOf(stop), /quorate_unfence/);
});

Deno.test("a stop is confirmed only if the member stays down during other work", () => {
  assert.equal(ids(() => [stop, work, start]), "stop wait-write work start");
  assert.equal(ids(() => [stop, start, work]), "stop start work");
  assert.equal(ids(() => [stop, work]), "stop work", "a pause that ends automatically");
});

Deno.test("the confirmation follows the starts that the election needs", () => {
  const elect = acting("elect", starts(host("n3"), "itself"));
  assert.equal(ids((remove) => [fence, elect, remove]), "fence elect wait-write remove");
});

Deno.test("a stop and its confirmation run in no lane", () => {
  const steps = planned((remove) => [acting("fence", fence.effect, "old"), { ...remove, lane: "old" }]);
  assert.deepEqual(steps.map(({ lane }) => lane), [undefined, undefined, "old"]);
});

Deno.test("a dead or diverged member is not started again, but one that votes with a fault is", () => {
  const fenceFirst = (remove: Step) => [fence, remove];
  const health = "unhealthy";
  assert.equal(ids(fenceFirst, { health }), "fence remove");
  assert.equal(ids(fenceFirst, { health, diverged: true }), "fence remove");
  assert.equal(ids(fenceFirst, { health, writeFault: { why: "full" } }), "fence wait-write remove");
});

Deno.test("the stop of one voter of two ends the writes by design, and is not undone", () => {
  assert.equal(ids(() => [stop, work, start], {}, "n1 n2"), "stop work start");
});

Deno.test("the time limit follows the service's election, between 20 and 60 s", () => {
  const { target } = bound({ plugin: zookeeper, backup: false, members: ["n1", "n2", "n3"] });
  const limitWith = (ms: number): number =>
    stopConfirmationMs({ electionMs: () => ms }, cluster(target, "n1 n2 n3"));
  assert.deepEqual([4_000, 30_000, 600_000].map(limitWith), [20_000, 40_000, 60_000]);
});

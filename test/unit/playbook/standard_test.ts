/**
 * Tests the standard playbook for kinds of service that no built-in plugin covers. The golden plans cover the
 * built-in plugins.
 */
import assert from "node:assert/strict";
import * as q from "quorate";
import { planCase } from "quorate/testing";
import metad from "../../../examples/metad/metad.ts";
import type { Metad } from "../../../examples/metad/options.ts";
import { sampleCase } from "../../../src/plan/sample.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";

type Context = q.PlanContext<undefined>;
const layout = () => ({ service: "s", unit: "s.service", dataDir: "/s", process: "s", diskId: "s_id" });
const required = {
  context: (change: q.CaseContext<Metad>) => q.planContext(change, undefined),
  layout,
  snapshot: (context, member) =>
    q.snapshotSteps(context, member, "file", () => ({ title: "save", command: q.sh`save` })),
  remove: (member) => [q.removeStep(member, q.sh`remove`)],
  configureNew: (node) => [q.configureNewStep(node, layout(), q.sh`format`)],
} satisfies q.Operations<Metad, Context>;

/**
 * A playbook like that of Kafka's controllers: a node becomes a learner by starting, and n3 is also a broker.
 */
const kraft = q.standardPlaybook({
  ...required,
  configure: (node) => [q.configureStep(node, layout(), q.sh`format`)],
  promote: (node) => [q.promoteStep(node, q.sh`add-controller`)],
  removesDeadAfterSync: true,
  sharesProcess: (node) => node.name === "n3",
});
const planned = (kind: q.Case, node: string, form = "") =>
  planCase({ plugin: metad, playbook: kraft }, kind, { node, form });
const ids = (...args: Parameters<typeof planned>) =>
  planned(...args).ids.filter((id) => !/snapshot|latch|wait-all/.test(id)).join(" ");

Deno.test("a learner that no command registers is started, and promoted when it is in sync", () => {
  assert.equal(
    ids("add", "n4"),
    "stage configure witnesses start-existing wait-in-sync promote confirm-join",
  );
});

Deno.test("with removesDeadAfterSync, a dead member is removed right before the promotion, and a wiped one first", () => {
  const learn = "stage configure witnesses start-existing wait-in-sync";
  assert.equal(ids("replace", "n2", "of a dead one"), `${learn} remove fence set-aside promote confirm-join`);
  assert.equal(ids("repairWiped", "n2"), `fence must-be-empty remove ${learn} promote confirm-join`);
});

Deno.test("a node that shares its process only loses its vote, and is never fenced", () => {
  assert.deepEqual([ids("remove", "n2"), ids("remove", "n3")], ["remove fence set-aside", "remove"]);
  for (const kind of ["retire", "repairWiped", "rebuild"] as const) assert.equal(ids(kind, "n3"), "refuse");
  const undone = (node: string) => {
    const { service, target } = bound({ plugin: metad, playbook: kraft });
    const { change, seen } = sampleCase(target, "add", node);
    const steps = service.steps(change, { seen, desired: target.desired, backup: false, joinTimeoutMs: 1 });
    return steps.flatMap(({ undo }) => undo?.effect.does ?? []);
  };
  assert.deepEqual([undone("n2"), undone("n3")], [["fences"], []]);
});

Deno.test("the only voter of a service with leadership transfer is removed by a later change", () => {
  const removes = (members: readonly string[]) =>
    planCase({ plugin: metad, members }, "replace").ids.includes("remove");
  assert.deepEqual([removes(["n1"]), removes(["n1", "n2", "n3"])], [false, true]);
});

Deno.test("with only the required operations, a start adds a voter, and a leader may be removed", () => {
  const { service, target } = bound({ plugin: metad, playbook: q.standardPlaybook(required) });
  const { change, seen } = sampleCase(target, "replace");
  const steps = service.steps(change, { seen, desired: target.desired, backup: false, joinTimeoutMs: 1 });
  assert.ok(steps.some(({ effect }) => effect.does === "starts" && effect.votes));
  assert.ok(steps.some(({ effect }) => effect.does === "removes" && effect.elects));
});

Deno.test("a misspelt or missing operation is an error", () => {
  assert.throws(() => q.standardPlaybook({ ...required, promot: () => [] }), /there is no operation promot;/);
  const { remove: _, ...rest } = required;
  // @ts-expect-error `remove` is required.
  assert.throws(() => q.standardPlaybook(rest), /the operation remove must be a function/);
});

Deno.test("the compiler knows the step ids of each standard case", () => {
  const extended = q.extend(kraft, { add: { after: { promote: () => [q.waitQuorum()] } } });
  assert.ok(planCase({ plugin: metad, playbook: extended }, "add").ids.includes("wait-quorum"));
  // @ts-expect-error This plugin registers no learner.
  q.extend(kraft, { add: { before: { "register-learner": () => [] } } });
  // @ts-expect-error A removal promotes no member.
  q.extend(kraft, { remove: { before: { promote: () => [] } } });
});

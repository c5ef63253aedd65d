/**
 * S12: if the preflight shows that a new node cannot start, the change is refused before any member is
 * removed.
 */
import assert from "node:assert/strict";
import { node, preflightOn, run, type Service, sh, step } from "../../../mod.ts";
import { badOrder } from "../../../src/rules/steps/order.ts";
import { cluster, host, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ends, World, world } from "./world.ts";

const trying = (name: string) =>
  step(`try:${name}`, run(sh`try ${name}`), {
    on: node(host(name)),
    effect: preflightOn(host(name)),
    idempotent: true,
  });

/** The fake service, with a preflight step before each join. */
const careful: Service = {
  ...fakeService,
  steps: (change, context) => [
    ...(change.case === "add" || change.case === "replace" ? [trying(change.node.name)] : []),
    ...fakeService.steps(change, context),
  ],
};

function refusing(desired: string, ...nodes: readonly string[]): World {
  const w = new World(world(desired).target, "n1 n2 n3", careful);
  w.luck = (command) =>
    nodes.some((name) => command === `try ${name}`)
      ? { says: "a word before\nquorate-refuses\nits key cannot be read\nmake it readable\n" }
      : undefined;
  return w;
}
const refusals = (world: World) => world.events.flatMap((e) => e.event === "refused" ? e.refusals : []);

Deno.test("S12: a dead member stays while its successor fails the preflight, and no try is counted", async () => {
  const w = refusing("n1 n2 n4", "n4");
  w.kill("n3");
  await ends(w, "refused", 0);
  assert.equal(w.names, "n1 n2 n3");
  assert.deepEqual(w.log, ["n4: try n4"]);
  assert.deepEqual(refusals(w), [{
    rule: "S12",
    evidence: "its key cannot be read",
    unblock: "for n4, make it readable",
    reason: { kind: "unsupported", what: "start", node: "n4" },
    preconditions: [{ kind: "serviceWorks", node: "n4" }],
  }]);
  assert.deepEqual(w.memory.attempts, {});
  w.luck = () => undefined;
  await ends(w, "converged");
  assert.equal(w.names, "n1 n2 n4");
});

Deno.test("S12: a node that refuses is asked once a run, and others join without it", async () => {
  const w = refusing("n1 n2 n3 n4 n5", "n4");
  await ends(w, "unfinished");
  assert.equal(w.names, "n1 n2 n3 n5");
  assert.equal(w.log.filter((l) => l === "n4: try n4").length, 1);
  assert.deepEqual(refusals(w).map((r) => r.evidence), ["its key cannot be read"]);
});

Deno.test("S12: the preflight precedes the membership change in any playbook", () => {
  const t = target("n1 n2 n3 n4");
  const steps = fakeService.steps({ case: "add", node: host("n4") }, {
    seen: cluster(t, "n1 n2 n3"),
    desired: t.desired,
    backup: false,
    joinTimeoutMs: 1,
  });
  assert.equal(badOrder([trying("n4"), ...steps], false), undefined);
  assert.equal(badOrder([...steps, trying("n4")], false)?.rule, "S12");
});

Deno.test("S12: a node that fails its preflight does not block another from replacing a dead member", async () => {
  const w = refusing("n1 n2 n4 n5", "n4");
  w.kill("n3");
  await ends(w, "unfinished");
  assert.equal(w.names, "n1 n2 n5");
});

Deno.test("S12: a failed preflight also ends a change that is not a join", async () => {
  const w = new World(world("n1 n2 n3").target, "n1 n2 n3", {
    ...fakeService,
    steps: (change, context) => [trying("n1"), ...fakeService.steps(change, context)],
  });
  w.kill("n2");
  w.luck = (command) =>
    command === "try n1" ? { says: "quorate-refuses\nit would not start\ncorrect that\n" } : undefined;
  await ends(w, "refused");
  assert.deepEqual(w.log, ["n1: try n1"]);
});

Deno.test("a test that proves nothing lets the change go on, with a warning", async () => {
  const w = refusing("n1 n2 n3 n4");
  w.luck = (command) =>
    command === "try n4" ? { code: 0, says: "a word before\nwarning: it is not known\n" } : undefined;
  await ends(w, "converged");
  assert.match(JSON.stringify(w.told("warned")), /"text":"it is not known"/);
});

Deno.test("S12: a setting that a preflight wants removed is a precondition", async () => {
  const w = refusing("n1 n2 n3 n4");
  w.luck = (command) =>
    command === "try n4"
      ? { says: "quorate-remove --srv\nquorate-refuses\nit cannot join\nremove it\n" }
      : undefined;
  await ends(w, "refused", 0);
  assert.deepEqual(refusals(w)[0]?.preconditions, [{
    kind: "hostSetting",
    node: "n4",
    setting: "--srv",
    value: null,
  }]);
});

/** Which facts a wait may use. */
import assert from "node:assert/strict";
import {
  healthy,
  must,
  node,
  not,
  nothing,
  quorumHeld,
  run,
  type Service,
  sh,
  step,
  wait,
} from "../../../mod.ts";
import { host } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { World, world } from "./world.ts";

Deno.test("a wait after a command without a declared effect does not use earlier facts", async () => {
  const service: Service = {
    ...fakeService,
    steps: (change, context) => [
      step("reload", run(sh`reload`), { on: node(host("n2")), effect: nothing, idempotent: true }),
      step("wait-reloaded", wait(healthy(host("n2")))),
      ...fakeService.steps(change, context),
    ],
  };
  const w = new World(world("n1 n2 n3 n4").target, "n1 n2 n3", service);
  w.luck = (command) => void (command === "reload" && w.running.delete("n2"));
  await w.apply();
  const events = w.events.filter((e) =>
    "step" in e && typeof e.step === "object" && e.step.id === "wait-reloaded"
  ).map((e) => e.event);
  assert.deepEqual(events.slice(0, 2), ["stepStarted", "stepWaiting"]);
  // The message must not state the goal as if it were a fact. This was seen in the outage of
  // https://github.com/ceph/ceph-ansible/issues/1277
  assert.match(w.events.find((e) => e.event === "stepWaiting")?.why ?? "", /^until n2 is healthy/);
});

Deno.test("a step that requires the quorum waits for an election, and refuses after a longer outage", async () => {
  const service: Service = {
    ...fakeService,
    steps: (change, context) => [
      step("pause", run(sh`pause`), { on: node(host("n2")), effect: nothing, idempotent: true }),
      step("wait-paused", wait(not(quorumHeld))),
      step("must-serve", must(quorumHeld, "there is no quorum", "start the members")),
      ...fakeService.steps(change, context),
    ],
  };
  const passes = async (outageMs: number): Promise<boolean> => {
    const w = new World(world("n1 n2 n3 n4").target, "n1 n2 n3", service);
    let endsAt = -Infinity;
    w.onRun = (command) => void (command === "pause" && (endsAt = w.now + outageMs));
    w.onLook = () => w.electing = w.now < endsAt;
    await w.apply();
    assert.ok(w.events.some((e) => e.event === "stepStarted" && e.step.id === "must-serve"));
    return w.events.some((e) => e.event === "stepDone" && e.step.id === "must-serve");
  };
  assert.equal(await passes(5_000), true);
  assert.equal(await passes(3_600_000), false);
});

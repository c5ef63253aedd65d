/** S32 in the simulator: all disks return to an older image. Every other schedule checks that no rollback is reported without one. */
import assert from "node:assert/strict";
import type { HostNode } from "../../src/model/facts/node.ts";
import type { Policy } from "../../src/model/facts/observation.ts";
import type { Request } from "../../src/model/runs/request.ts";
import { switchOff } from "../../src/sim/faults/random_faults.ts";
import { erase } from "../../src/sim/host.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun, switchOn } from "./runs.ts";
import { etcdOnFive, subjects } from "./subject.ts";

class Scene {
  readonly #subject: SimulatedService;
  readonly #nodes: readonly HostNode[];
  readonly first = new SimulatedManager("first");
  readonly second = new SimulatedManager("second");
  readonly world: World;
  /** Set for a plugin that searches its logs. */
  logs: "time out" | "lack the position" | undefined;

  constructor(readonly policy: Partial<Policy>, size = 3, subject = etcdOnFive()) {
    const { target, model, service } = this.#subject = subject;
    this.#nodes = target.nodes.slice(0, size);
    this.world = new World(new Random(5), target.nodes, model, "3.5.30", service.dataDir);
    this.world.cluster.form(this.#nodes);
  }

  /** The rules that have refused the run, or "ok". */
  async apply(manager: SimulatedManager, request?: Request): Promise<string> {
    const { service, target: all } = this.#subject;
    const target = { ...all, desired: this.#nodes, policy: { ...all.policy, ...this.policy } };
    const rules: string[] = [];
    await this.world.pass(30_000, () => false);
    const run = newRun(this.world, manager, new Random(1), target);
    const outside = run.outside();
    const logs = () => Promise.resolve(this.logs === "time out" ? undefined : {});
    run.outside = () => ({ ...outside, checks: { ...outside.checks, logs } });
    const logSearch = () => this.logs && { counter: "index", question: "", isInLog: () => "no" as const };
    const applied = applyIn(run, { service: { ...service, logSearch }, target, request }, (event) => {
      if (event.event === "refused") rules.push(...event.refusals.map(({ rule }) => rule));
    });
    const outcome = await finished(this.world, applied) ?? `${this.world.violation?.invariant}`;
    return outcome === "steady" || outcome === "converged" ? "ok" : rules.join() || outcome;
  }

  async applyBoth(): Promise<readonly string[]> {
    return [await this.apply(this.first), await this.apply(this.second)];
  }

  accept(manager: SimulatedManager): Promise<string> {
    return this.apply(manager, { do: "acceptRollback", sinceMs: manager.clockMs + this.world.time.now });
  }

  write(count: number): void {
    for (let done = 0; done < count; done++) this.world.write();
  }

  /** Returns the function that rolls the data and the marks back to this moment. */
  takeImage(except?: string): () => void {
    const { world } = this;
    const { acknowledged } = world;
    const images = this.#nodes.filter(({ name }) => name !== except).map(({ name }) => world.host(name))
      .map((host) => ({ host, disk: { ...host.own.disk ?? assert.fail() }, marks: [...host.marks] }));
    return () => {
      for (const { host } of images) switchOff(world, host);
      Object.assign(world, { acknowledged, wasRolledBack: true });
      for (const { host, disk, marks } of images) {
        host.own.disk = { ...disk };
        host.marks.clear();
        for (const [name, lines] of marks) host.marks.set(name, lines);
        switchOn(world, host.name);
      }
    };
  }
}

/** Both managers have seen writes that the cluster has lost since. */
async function rolledBack(
  policy: Partial<Policy> = {},
): Promise<{ scene: Scene; rollBackAgain: () => void }> {
  const scene = new Scene(policy);
  await scene.apply(scene.first);
  const rollBack = scene.takeImage();
  scene.write(20);
  assert.deepEqual(await scene.applyBoth(), ["ok", "ok"]);
  rollBack();
  return { scene, rollBackAgain: rollBack };
}

Deno.test("apply still reports a rollback after the cluster has passed the recorded position", async () => {
  const { scene } = await rolledBack();
  assert.equal(await scene.apply(scene.first), "S32");
  scene.write(100);
  assert.equal(await scene.apply(scene.first, { do: "retry" }), "S32");
});

Deno.test("apply keeps the recorded position after a search of the logs has failed", async () => {
  const { scene } = await rolledBack();
  const recorded = scene.first.memory.committed?.position.index;
  await scene.apply(scene.second);
  scene.write(100);
  scene.logs = "time out";
  assert.equal(await scene.apply(scene.first), "ok");
  scene.logs = "lack the position";
  assert.equal(await scene.apply(scene.first), "S32");
  assert.equal(scene.first.memory.committed?.rollback?.committed, recorded);
});

Deno.test("accept-rollback on a manager without a record ends the problem for the others", async () => {
  const { scene } = await rolledBack();
  assert.equal(await scene.apply(scene.first), "S32");
  assert.equal(await scene.accept(new SimulatedManager("laptop")), "ok");
  assert.deepEqual(await scene.applyBoth(), ["ok", "ok"]);
});

Deno.test("a second rollback needs its own acceptance, whether or not it erases the mark", async () => {
  const { scene, rollBackAgain } = await rolledBack();
  await scene.accept(scene.first);
  for (const rollBack of [scene.takeImage(), rollBackAgain]) {
    scene.write(20);
    assert.deepEqual(await scene.applyBoth(), ["ok", "ok"]);
    rollBack();
    assert.deepEqual(await scene.applyBoth(), ["S32", "S32"]);
    await scene.accept(new SimulatedManager("laptop"));
  }
  assert.deepEqual(await scene.applyBoth(), ["ok", "ok"]);
});

Deno.test("accept-rollback writes no mark for a read-only service, and counts for its own manager", async () => {
  const { scene } = await rolledBack({ readOnly: "another tool owns it" });
  assert.deepEqual(await scene.applyBoth(), ["S32", "S32"]);
  assert.equal(await scene.accept(scene.first), "ok");
  assert.deepEqual(await scene.applyBoth(), ["ok", "S32"]);
});

Deno.test("apply reports the rollback of a cluster of one member that has no latch", async () => {
  const scene = new Scene({ readOnly: "another tool owns it" }, 1);
  await scene.apply(scene.first);
  const rollBack = scene.takeImage();
  scene.write(20);
  assert.equal(await scene.apply(scene.first), "ok");
  rollBack();
  assert.equal(await scene.apply(scene.first), "S32");
});

Deno.test("an empty cluster with the former ids is no rollback while the other members cannot be reached", async () => {
  const scene = new Scene({ readOnly: "another tool owns it" }, 3, subjects.pods());
  const { world, first } = scene;
  await scene.apply(first);
  scene.write(20);
  assert.equal(await scene.apply(first), "ok");
  const n1 = world.host("n1");
  for (const name of ["n1", "n2", "n3"]) switchOff(world, world.host(name));
  const { disk } = n1.own;
  erase(n1.own);
  switchOn(world, "n1");
  assert.equal(await scene.apply(first), "S1");
  assert.deepEqual([n1.own.disk?.pristine, n1.own.disk?.clusterId], [true, disk?.clusterId]);
  assert.equal(first.memory.committed?.rollback, undefined);
});

Deno.test("accept-rollback works while a host is down", async () => {
  const { scene } = await rolledBack();
  assert.equal(await scene.apply(scene.first), "S32");
  switchOff(scene.world, scene.world.host("n1"));
  assert.equal(await scene.accept(scene.first), "ok");
  assert.equal(scene.first.memory.committed?.rollback, undefined);
});

Deno.test("the simulator fails a run that reports a rollback which the schedule has not declared", async () => {
  const { scene } = await rolledBack();
  scene.world.wasRolledBack = false;
  await scene.apply(scene.first);
  assert.equal(scene.world.violation?.invariant, "no rollback is reported without one");
});

/** The other members and the manager return to an image. n3 is stopped, and has the later writes. */
async function majorityRolledBack(scene: Scene): Promise<SimulatedManager> {
  await scene.apply(scene.first);
  const rollBack = scene.takeImage("n3");
  scene.write(20);
  await scene.apply(scene.first);
  const n3 = scene.world.host("n3");
  n3.unit.enabled = false;
  switchOff(scene.world, n3);
  rollBack();
  switchOn(scene.world, "n3");
  n3.unit.enabled = true;
  return new SimulatedManager("from the image");
}

Deno.test("a stopped member's disk proves each rollback, and its data stays until the acceptance", async () => {
  const scene = new Scene({});
  const n3 = scene.world.host("n3");
  for (const _rollback of [1, 2]) {
    const manager = await majorityRolledBack(scene);
    const { disk } = n3.own;
    assert.equal(await scene.apply(manager), "S32");
    scene.write(100);
    assert.equal(
      await scene.apply(manager),
      "S32",
      "new writes hide the evidence, but do not end the finding",
    );
    assert.deepEqual([n3.own.disk === disk, n3.process], [true, false]);

    assert.equal(await scene.accept(manager), "ok");
    assert.equal(await scene.apply(new SimulatedManager("laptop")), "ok");
    assert.ok(n3.volume.aside.some((aside) => aside.disk === disk), "n3 was rebuilt, and not started");
  }
});

Deno.test("a member that has missed the acceptance is rebuilt, and proves no further rollback", async () => {
  const scene = new Scene({});
  const manager = await majorityRolledBack(scene);
  const n3 = scene.world.host("n3");
  const { disk } = n3.own;
  n3.unit.enabled = false;
  switchOff(scene.world, n3);
  assert.equal(await scene.accept(manager), "ok");
  switchOn(scene.world, "n3");
  n3.unit.enabled = true;
  assert.equal(await scene.apply(manager), "ok");
  assert.ok(n3.volume.aside.some((aside) => aside.disk === disk));
});

Deno.test("a repair that writes all latches does not let a member start whose history was given up", async () => {
  const scene = new Scene({}, 5);
  const manager = await majorityRolledBack(scene);
  const n3 = scene.world.host("n3");
  const { disk } = n3.own;
  assert.equal(await scene.accept(manager), "ok");
  scene.write(100);
  n3.unit.enabled = false;
  const n2 = scene.world.host("n2");
  switchOff(scene.world, n2);
  n2.own.disk = undefined;
  switchOn(scene.world, "n2");
  await scene.apply(manager);
  assert.ok(n2.process, "n2 was repaired");
  n3.unit.enabled = true;
  assert.equal(await scene.apply(manager), "ok");
  assert.ok(n3.volume.aside.some((aside) => aside.disk === disk));
});

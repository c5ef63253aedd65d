/** An upgrade that pauses after its first member, repairs during that pause, and a playbook that makes changes wait. */
import assert from "node:assert/strict";
import { etcd, etcdPlaybook } from "../../plugins/etcd/mod.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import type { Target } from "../../src/model/facts/observation.ts";
import type { Service } from "../../src/playbook/contract/plugin.ts";
import { withHooks } from "../../src/playbook/dsl/hooks.ts";
import { notNow } from "../../src/playbook/dsl/not_now.ts";
import type { Cases } from "../../src/playbook/dsl/playbook.ts";
import { healthy } from "../../src/playbook/dsl/probe.ts";
import { refuse, type Step, step } from "../../src/playbook/dsl/step.ts";
import { restartStep } from "../../src/playbook/standard/steps.ts";
import { powerOff } from "../../src/sim/faults/random_faults.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { etcdOnFive, etcdOptions, monitorsOnFive, type Subject, zookeeperOnFive } from "./subject.ts";

class Scene {
  readonly world: World;
  readonly #manager = new SimulatedManager("manager");
  readonly #random = new Random(1);
  events: Happening[] = [];

  constructor(public subject: Subject, version: string) {
    const { target, model, service } = subject;
    this.world = new World(this.#random.fork(), target.nodes, model, version, service.dataDir);
    for (const host of this.world.hosts.values()) host.install(host.name, "/ /");
    this.world.cluster.form(target.desired);
  }

  /** Applies the config a few times, as a timer does. Returns the last outcome. */
  async apply(more: Partial<Target> = {}): Promise<string> {
    const { world } = this;
    const target = { ...this.subject.target, ...more };
    let outcome = "";
    this.events = [];
    for (let runs = 0; runs < 4 && outcome !== "steady"; runs++) {
      await world.settle(120_000);
      world.write();
      const run = newRun(world, this.#manager, this.#random.fork(), target);
      const applied = applyIn(run, { service: this.subject.service, target }, (one) => this.events.push(one));
      outcome = await finished(world, applied) ?? "";
    }
    assert.equal(world.violation, undefined, world.trace.slice(-30).join("\n"));
    return outcome;
  }

  get changes(): readonly string[] {
    return this.events.flatMap((one) => one.event === "changeStarted" && !one.latchOnly ? [one.case] : []);
  }
  versions(): Record<string, string | undefined> {
    const { world } = this;
    return Object.fromEntries(
      this.subject.target.desired.map(({ name }) => [name, world.cluster.view(world.host(name)).version]),
    );
  }
  nodesWith(version: string): readonly string[] {
    return Object.entries(this.versions()).flatMap(([node, runs]) => runs === version ? [node] : []);
  }
  reinstall(node: string, version: string): void {
    const { world } = this;
    const host = world.host(node);
    powerOff(world, host, 20_000, 20_000);
    host.install("new");
    host.lostAt = world.lastFault = world.time.now;
    world.cluster.programs.install(node, version);
  }
}

const pausing = (
  { target }: Subject,
  version: string,
  pause: "after-first" | "before-last",
): Partial<Target> => ({
  version,
  policy: { ...target.policy, upgrade: { pause } },
});

const upgrades = [
  ["etcd", etcdOnFive, "3.5.33", "3.6.17"],
  ["ZooKeeper", zookeeperOnFive, "3.8.0", "3.9.6"],
  ["Ceph", monitorsOnFive, "16.2.15", "18.2.7"],
] as const;

for (const [name, subjectOf, old, next] of upgrades) {
  Deno.test(`${name}: an upgrade waits after its canary, and repairs keep each member's version`, async () => {
    const scene = new Scene(subjectOf(), old);
    const paused = pausing(scene.subject, next, "after-first");
    assert.equal(await scene.apply(paused), "steady");
    const before = scene.versions();
    const [[canary = ""], [other = "", ...more]] = [scene.nodesWith(next), scene.nodesWith(old)];
    assert.equal(more.length, 1);
    assert.match(JSON.stringify(scene.events.at(-1)), /waits while n\d tests it/);

    scene.reinstall(canary, old);
    assert.equal(await scene.apply(paused), "steady");
    assert.deepEqual([scene.versions(), scene.changes.includes("upgrade")], [before, false]);

    scene.reinstall(other, next);
    assert.equal(await scene.apply(paused), "steady");
    // The OSDs of a host share Ceph's packages, so no earlier release is installed.
    assert.deepEqual(scene.versions(), name === "Ceph" ? { ...before, [other]: next } : before);

    await scene.apply({ version: next });
    assert.equal(scene.nodesWith(next).length, 3);
  });
}

Deno.test("etcd: the last old member gets the new version in a repair, because the cluster would reject its own", async () => {
  const scene = new Scene(etcdOnFive(), "3.5.33");
  const paused = pausing(scene.subject, "3.6.17", "before-last");
  await scene.apply(paused);
  scene.reinstall(scene.nodesWith("3.5.33")[0] ?? "", "3.5.33");
  assert.equal(await scene.apply(paused), "steady");
  assert.equal(scene.nodesWith("3.6.17").length, 3);
});

async function sceneWith(objection: Step, more: Partial<Service> = {}): Promise<Scene> {
  const subject = etcdOnFive();
  const { target } = subject;
  const playbook = withHooks(etcdPlaybook, { beforeChange: () => [objection] });
  const service = etcd.bind(
    { name: target.service, options: etcdOptions, nodes: target.nodes },
    playbook as Cases<unknown>,
  );
  const scene = new Scene({ ...subject, service: { ...service, ...more } }, "3.5.33");
  await scene.apply();
  return scene;
}

const importing = notNow("the import is running", healthy({ name: "n1" }));
const withN4 = ({ subject }: Scene) =>
  subject.target.nodes.filter(({ name }) => ["n1", "n2", "n4"].includes(name));

Deno.test("a playbook's `notNow` holds a planned change back before its first step, and no repair", async () => {
  const scene = await sceneWith(importing);
  const desired = withN4(scene);
  assert.equal(await scene.apply({ desired }), "steady");
  assert.equal(scene.changes.join(), "");
  assert.match(
    JSON.stringify(scene.events.at(-1)),
    /replace n3→n4 waits for the playbook: the import is running/,
  );

  scene.reinstall("n2", "3.5.33");
  await scene.apply({ desired });
  assert.deepEqual([scene.changes.length > 0, scene.changes.includes("replace")], [true, false]);
  assert.equal(scene.nodesWith("3.5.33").length, 3);

  powerOff(scene.world, scene.world.host("n3"), 86_400_000, 86_400_000);
  assert.equal(await scene.apply({ desired }), "refused");
  assert.equal(scene.changes.join(), "", "the loss of the host does not let the waiting edit through");
});

Deno.test("`notNow` does not hold back an edit that replaces a host after its loss", async () => {
  const scene = await sceneWith(importing);
  await scene.apply();
  powerOff(scene.world, scene.world.host("n3"), 86_400_000, 86_400_000);
  await scene.apply({ desired: withN4(scene) });
  assert.ok(scene.changes.includes("replace"));
});

Deno.test("`notNow` also holds back the restarts that a planned change needs first", async () => {
  const scene = await sceneWith(importing, {
    neededFirst: (change, { members }) =>
      change.case === "replace"
        ? members.map((member) => ({ member, settings: { A: "1" }, why: "it is needed" }))
        : [],
  });
  assert.deepEqual([await scene.apply({ desired: withN4(scene) }), scene.changes], ["steady", []]);
});

Deno.test("a playbook that refuses planned changes does not hold back the restart for a certificate", async () => {
  let isDue = false;
  const scene = await sceneWith(step("freeze", refuse("playbook", "changes are frozen", "end the freeze")), {
    tasks: [{
      name: "certificates",
      everyMs: 86_400_000,
      due: () => isDue ? "it expires" : undefined,
      steps: (
        { node },
      ) => [restartStep(node, { service: scene.subject.target.service, unit: "etcd.service" })],
    }],
  });
  isDue = true;
  await scene.apply({ desired: withN4(scene) });
  assert.deepEqual([...new Set(scene.changes)], ["task"]);
});

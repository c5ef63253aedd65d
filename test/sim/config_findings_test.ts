/** Deterministic replays of situations that the search over generated configs has found. */
import assert from "node:assert/strict";
import type { Request } from "../../src/model/runs/request.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import { removeMonitor } from "../../src/sim/ceph/commands.ts";
import { Ceph } from "../../src/sim/ceph/model.ts";
import { switchOff, wipe } from "../../src/sim/faults/random_faults.ts";
import { diverge } from "../../src/sim/faults/lasting_faults.ts";
import { type Run, SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { subjectOf } from "./generated_configs.ts";
import { applyIn, finished, newRun } from "./runs.ts";

const nodes = Object.fromEntries([1, 2, 3, 4].map((at) => [`n${at}`, { host: `10.0.0.${at}` }]));

/** A cluster that was built by hand on these nodes. `apply` takes further keys of its service. */
async function cluster(plugin: string, names: string, options: Record<string, unknown> = {}) {
  const members = names.split(" ");
  const manager = new SimulatedManager("manager");
  const random = new Random(1);
  const configured = (keys: object) =>
    subjectOf({ version: 1, nodes, services: { store: { plugin, members, options, ...keys } } });
  const { target, model, service } = configured({});
  const world = new World(random.fork(), target.nodes, model, model.versions.at(-1) ?? "", service.dataDir);
  world.cluster.form(target.desired);
  await world.settle(30_000);
  world.write();
  let run: Run | undefined;
  return {
    world,
    kill: () => run?.kill(),
    async apply(keys: object = {}, request?: Request) {
      const { service, target } = configured(keys);
      run = newRun(world, manager, random.fork(), target);
      let refusals: readonly Refusal[] = [];
      const applied = applyIn(run, { service, target, request }, (happening) => {
        if (happening.event === "refused") refusals = happening.refusals;
      });
      const outcome = await finished(world, applied);
      await world.settle(60_000);
      assert.equal(world.violation, undefined, world.trace.slice(-20).join("\n"));
      return { outcome, reasons: refusals.map(({ reason }) => reason?.kind) };
    },
  };
}

Deno.test("a spare in an unknown cluster does not make that cluster this service's", async () => {
  const { apply } = await cluster("etcd", "n1 n4");
  assert.deepEqual(await apply({ members: ["n1", "n2", "n3"], spares: ["n4"] }), {
    outcome: "refused",
    reasons: ["notThisService"],
  });
});

Deno.test("the last monitor is started if it crashes right after the removal of the other one", async () => {
  const { world, apply } = await cluster("ceph-mon", "n1 n2");
  await apply();
  const { cluster: ceph } = world;
  assert.ok(ceph instanceof Ceph);
  removeMonitor(ceph, [...ceph.peers].find((mon) => mon.reigns) ?? assert.fail(), "n2", undefined);
  await world.settle(20_000);
  world.end(world.host("n1"), "exit-code");
  assert.equal((await apply({ members: ["n1"] })).outcome, "converged");
  assert.deepEqual(world.record()?.map(({ id }) => id), ["n1"]);
});

Deno.test("a wiped server rejoins while a switch to TLS in one step is refused", async () => {
  const { world, apply } = await cluster("zookeeper", "n1 n2 n3");
  await apply();
  assert.ok(wipe(world, world.host("n1")));
  const { reasons } = await apply({ options: { settings: { sslQuorum: "true" } } });
  assert.ok(world.host("n1").peer?.ready);
  assert.ok(reasons.includes("unsupported"));
});

Deno.test("a diverged server of a static ensemble is not fenced if the others need it for their restarts", async () => {
  const { world, apply } = await cluster("zookeeper", "n1 n2 n3 n4", { membership: "static" });
  await apply();
  world.write();
  assert.ok(diverge(world, world.host("n2"), false));
  await world.settle(30_000);
  assert.equal((await apply({ members: ["n1", "n3", "n4"] })).outcome, "refused");
  assert.ok(world.host("n2").process);
});

Deno.test("no server of a static ensemble is rebuilt while the others count a former member and need its vote", async () => {
  const { world, apply, kill } = await cluster("zookeeper", "n1 n2 n3 n4", { membership: "static" });
  const members = ["n1", "n3", "n4"];
  await apply();
  world.begins = (_, effect) => {
    if (effect.does !== "configures") return;
    world.begins = undefined;
    kill();
    switchOff(world, world.host("n2"));
  };
  assert.equal((await apply({ members })).outcome, "killed");
  const { reasons } = await apply({ members }, { do: "rebuild", node: "n1" });
  assert.ok(reasons.includes("serverNeeded"), reasons.join());
  assert.ok(world.host("n1").process);
});

Deno.test("a rebuild that has used up its deadline still copies the data", async () => {
  const { world, apply } = await cluster("zookeeper", "n1 n2 n3", { membership: "static" });
  await apply();
  const policy = { stabilize: "119999ms", deadline: "2m" };
  assert.equal((await apply({ policy }, { do: "rebuild", node: "n1" })).outcome, "converged");
  assert.ok(world.host("n1").process);
});

Deno.test("a diverged leader of a static ensemble is rebuilt while the others have different lists", async () => {
  const { world, apply, kill } = await cluster("zookeeper", "n1 n2 n3", { membership: "static" });
  const members = ["n1", "n2", "n3", "n4"];
  await apply();
  world.begins = (_, effect) => {
    if (effect.does === "restarts") kill();
  };
  assert.equal((await apply({ members })).outcome, "killed");
  world.begins = undefined;
  const leader = world.host(world.leaders()[0]?.host ?? "");
  world.write();
  assert.ok(diverge(world, leader, false));
  await world.settle(30_000);
  assert.notEqual(
    (await apply({ members }, { do: "rebuild", node: leader.name })).outcome,
    "failed",
  );
  await apply({ members });
  assert.equal((await apply({ members })).outcome, "steady");
});

Deno.test("one run finishes the upgrade of a ZooKeeper server that was wiped after the installation", async () => {
  const archives = Object.fromEntries(["3.9.3", "3.9.6"].map((v) => [v, `${"0".repeat(64)}  /srv/${v}.deb`]));
  const { world, apply, kill } = await cluster("zookeeper", "n1 n2 n3", { archives });
  await apply();
  world.begins = (_, effect) => {
    if (effect.does === "configures" && effect.program !== undefined) kill();
  };
  assert.equal((await apply({ version: "3.9.6" })).outcome, "killed");
  world.begins = undefined;
  assert.ok(wipe(world, world.host("n1")));
  assert.equal((await apply({ version: "3.9.6" })).outcome, "converged");
});

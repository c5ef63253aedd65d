/** Schedules beside a second cluster with the same service name. bystander/mutants.ts has the bugs that they must find. */
import assert from "node:assert/strict";
import { switchOn } from "../../src/sim/faults/random_faults.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { furtherTest, long } from "../lab/scope.ts";
import { KEEPS_SERVING, Monitor, UNCHANGED } from "./bystander/monitor.ts";
import { playBeside, playLossBeside } from "./bystander/schedule.ts";
import { Site } from "./bystander/site.ts";
import { takeImage } from "./machine_life.ts";
import { allHold, freshSeeds, upTo } from "./seeds.ts";
import { type Subject, subjects } from "./subject.ts";

/** What the first seeds of etcd must have drawn. */
const DRAWN = [
  "the bystander is unrelated",
  "one cluster is restored from a backup of the other",
  "one cluster is cloned from the other",
  "clones keep their machine ids",
  "only a dead host of the original is given up",
  "the bystander has the machine of a former member",
  "a former member serves in a quorum of its own",
  "both clusters have one manager",
  "a state directory is copied",
  "the original is silent while the copy is made",
  "a cluster that serves is given up",
  "an image of a member boots on another machine, which gets its line",
  "an image of the bystander boots on a free host",
  "a member's line is replaced, and the config is reverted",
  "a copied config still has a line of the bystander",
  "a stale config is applied",
  "the config is reverted",
  "the lines of other hosts are deleted",
  "the state directory is replaced with the bystander's",
  "the state directory is copied to another manager",
  "the state directory is restored from a backup",
  "the bystander's config is applied in place of the tested one",
];

Deno.test("etcd: nothing changes the bystander, whatever its origin and the operator's mistakes", async () => {
  const played = await allHold(playBeside, subjects.etcd(), upTo(long ? 120 : 30));
  const drawn = new Set(played.flatMap(({ faults }) => Object.keys(faults)));
  assert.deepEqual(DRAWN.filter((what) => !drawn.has(what)), []);
});

for (const service of ["zookeeper", "static", "ceph-mon", "kafka-kraft"] as const) {
  Deno.test(`${service}: nothing changes the bystander`, async () => {
    await allHold(playBeside, subjects[service](), upTo(long ? 30 : 4));
  });
}

furtherTest("nothing changes the bystander in fresh seeds", async () => {
  await allHold(playBeside, subjects.etcd(), freshSeeds(20));
});

for (const way of ["recover", "restore"] as const) {
  Deno.test(`${way} after the loss of a majority does not change the bystander`, async () => {
    const play = (subject: Subject, seed: number) => playLossBeside(subject, seed, way);
    const played = await allHold(play, subjects.etcd(), upTo(long ? 30 : 4));
    assert.ok(played.some(({ begun }) => begun));
  });
}

Deno.test("the advice leads on if the new cluster's only disk is lost while a learner keeps starting", async () => {
  const { violation, lostAgain } = await playLossBeside(subjects.etcd(), 402841186, "recover");
  assert.deepEqual([violation, lostAgain], [undefined, true]);
});

Deno.test("the same seed gives the same trace beside a bystander, although the manager's files are real", async () => {
  const traceOf = async (seed: number): Promise<string> =>
    (await playBeside(subjects.etcd(), seed)).trace.join("\n");
  for (const seed of [4, 5]) assert.equal(await traceOf(seed), await traceOf(seed));
});

async function servingSite({ service, model, target }: Subject): Promise<Site> {
  const world = new World(new Random(1), target.nodes, model, model.versions.at(-1) ?? "", service.dataDir);
  world.cluster.form(target.desired);
  await world.settle(30_000);
  world.write();
  return new Site("tested", world, { desired: target.desired }, "manager");
}

for (const service of ["etcd", "zookeeper", "ceph-mon"] as const) {
  Deno.test(`${service}: the simulator reports two disks that run with one id`, async () => {
    const { world } = await servingSite(subjects[service]());
    const clone = world.host("n4");
    takeImage(world, world.host("n1"))(clone);
    // Its settings have been corrected by hand.
    clone.moved = undefined;
    switchOn(world, clone);
    await world.settle(5_000);
    assert.equal(world.violation?.invariant, "no two disks vote with one id");
  });
}

const harms: readonly (readonly [string, string, (world: World) => unknown])[] = [
  ["a changed setting", UNCHANGED, (world) => world.host("n1").env.set("ETCD_NAME", "other")],
  ["a new mark", UNCHANGED, (world) => world.host("n4").marks.set("fenced", new Map())],
  ["a restart", UNCHANGED, (world) => world.end(world.host("n2"), "signal")],
  ["a cluster that accepts no writes", KEEPS_SERVING, (world) => world.cluster.write = () => false],
];

for (const [harm, invariant, inflict] of harms) {
  Deno.test(`the monitor of the bystander reports ${harm}`, async () => {
    const site = await servingSite(subjects.etcd());
    const monitor = new Monitor(site);
    monitor.judge();
    const before = site.world.violation;
    inflict(site.world);
    monitor.judge();
    assert.deepEqual([before, site.world.violation?.invariant], [undefined, invariant]);
  });
}

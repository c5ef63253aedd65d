/**
 * A member's machine is reinstalled or recreated, and managers are killed at random. Each event states for which services it needs an
 * operator, and any other refusal fails the test. `deno test -A FILE -- SEEDS` plays more seeds.
 */
import assert from "node:assert/strict";
import { powerOff } from "../../src/sim/faults/random_faults.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { etcdOnFive, monitorsOnFive, pausingOnFive, zookeeperOnFive } from "./subject.ts";

const SEEDS = Number(Deno.args.find((arg) => /^\d+$/.test(arg)) ?? 5);
const subjects = {
  etcd: etcdOnFive,
  ZooKeeper: zookeeperOnFive,
  "static ZooKeeper": pausingOnFive,
  Ceph: monitorsOnFive,
};

const events = [
  { event: "reinstalled", mount: "/ /", isNewMachine: false, needsOperator: [] },
  { event: "recreated", mount: "/ /", isNewMachine: true, needsOperator: [] },
  // This needs an operator, because a repair would fill the root disk.
  {
    event: "reinstalled without its data disk",
    mount: "/ /data",
    isNewMachine: false,
    needsOperator: Object.keys(subjects),
  },
];

async function play(
  subject: SimulatedService,
  { mount, isNewMachine }: typeof events[number],
  seed: number,
): Promise<{ outcome: string; story: string }> {
  const random = new Random(seed);
  const { service, model } = subject;
  const target = { ...subject.target, desired: subject.target.nodes.slice(0, 3) };
  const world = new World(random.fork(), target.nodes, model, model.versions.at(-1) ?? "", service.dataDir);
  const apply = async (mayDie: boolean): Promise<string> => {
    // Each run uses a new manager, which remembers nothing.
    const run = newRun(world, new SimulatedManager("manager"), random.fork(), target);
    if (mayDie) run.diesAt = random.int(1, 120);
    return await finished(world, applyIn(run, { service, target })) ?? "";
  };
  const keepWriting = (): void => {
    world.write();
    world.time.after(random.int(500, 2_000), keepWriting);
  };
  for (const host of world.hosts.values()) host.install(host.name, mount);
  world.cluster.form(target.desired);
  await world.settle(20_000);
  assert.equal(await apply(false), "converged");
  keepWriting();

  const host = world.host(random.pick(target.desired)?.name ?? "");
  powerOff(world, host, 20_000, 20_000);
  host.install("new");
  host.lostAt = world.lastFault = world.time.now;
  if (isNewMachine) host.machineId = "new";

  let outcome = "";
  for (const mayDie of [true, true, true, false, false]) {
    await world.settle(60_000);
    outcome = await apply(mayDie);
  }
  const story = `seed ${seed}\n${world.trace.slice(-40).join("\n")}`;
  assert.equal(world.violation, undefined, story);
  assert.equal(world.record()?.length, 3, story);
  return { outcome, story };
}

for (const [name, subject] of Object.entries(subjects)) {
  for (const event of events) {
    const needsOperator = event.needsOperator.includes(name);
    Deno.test(`apply ${needsOperator ? "refuses" : "repairs"} a machine of ${name} that was ${event.event}`, async () => {
      for (let seed = 1; seed <= SEEDS; seed++) {
        const { outcome, story } = await play(subject(), event, seed);
        assert.equal(outcome, needsOperator ? "refused" : "steady", story);
      }
    });
  }
}

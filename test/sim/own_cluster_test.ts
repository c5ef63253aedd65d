/**
 * A joiner elects itself, in each model, while managers are killed at random. `deno test -A FILE -- SEEDS` plays more seeds.
 */
import assert from "node:assert/strict";
import type { Happening } from "../../src/model/runs/event.ts";
import type { Request } from "../../src/model/runs/request.ts";
import { erase } from "../../src/sim/host.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { subjects } from "./subject.ts";

const SEEDS = Number(Deno.args.find((arg) => /^\d+$/.test(arg)) ?? 4);
const EVENTS = ["added", "wiped", "replacing a member"] as const;

async function play(subject: SimulatedService, event: typeof EVENTS[number], seed: number): Promise<void> {
  const random = new Random(seed);
  const { service, model } = subject;
  const { nodes } = subject.target;
  let target = { ...subject.target, desired: nodes.slice(0, 3) };
  const world = new World(random.fork(), nodes, model, model.versions.at(-1) ?? "", service.dataDir);
  const story = (): string => `seed ${seed}\n${world.trace.slice(-60).join("\n")}`;
  let events: Happening[] = [];
  const apply = async ({ mayDie = false, request }: { mayDie?: boolean; request?: Request } = {}) => {
    await world.settle(20_000);
    // Each run uses a new manager, which remembers nothing.
    const run = newRun(world, new SimulatedManager("manager"), random.fork(), target);
    if (mayDie) run.diesAt = random.int(1, 150);
    events = [];
    const outcome = await finished(
      world,
      applyIn(run, { service, target, request }, (one) => events.push(one)),
    );
    assert.equal(world.violation, undefined, story());
    return outcome;
  };
  const keepWriting = (): void => {
    world.write();
    world.time.after(random.int(500, 2_000), keepWriting);
  };
  world.cluster.form(target.desired);
  assert.equal(await apply(), "converged");
  keepWriting();

  const host = world.host(event === "wiped" ? "n1" : "n4");
  host.electsItself = seed % 2 === 0 ? "withSameId" : "withOtherId";
  if (event === "wiped") {
    world.end(host, "success");
    erase(host.volume);
    host.lostAt = world.lastFault = world.time.now;
  } else {
    target = { ...target, desired: nodes.slice(event === "added" ? 0 : 1, 4) };
  }

  for (const mayDie of [seed > 2, seed > 2, false, false]) await apply({ mayDie });
  // A run that is killed within the start leaves no proof. The operator then gives the joiner's data up, as advised.
  if (host.servesAlone && !host.marks.get("witnesses")?.has("process")) {
    world.end(host, "success");
    erase(host.volume);
    host.lostAt = world.lastFault = world.time.now;
    await apply();
    await apply();
  }
  const refusals = events.flatMap((one) => one.event === "refused" ? one.refusals : []);
  assert.deepEqual(refusals[0]?.reason, { kind: "joinerServedAlone", node: host.name }, story());
  assert.ok(host.fence && !host.process, story());
  assert.deepEqual([host.keptClusters, host.volume.disk], [1, undefined], story());
  assert.deepEqual(world.record()?.filter(({ role }) => role === "learner"), [], story());

  // A retry that fails in the same way is not repeated.
  await apply({ request: { do: "retry" } });
  assert.ok(host.keptClusters === 2 && !host.process, story());

  host.electsItself = undefined;
  await apply({ request: { do: "retry" } });
  await apply();
  assert.equal(await apply(), "steady", story());
  assert.equal(world.record()?.length, target.desired.length, story());
  assert.ok([...world.hosts.values()].every(({ marks }) => !marks.has("witnesses")), story());
}

for (const name of ["etcd", "zookeeper", "pausing", "ceph-mon", "kafka-kraft"] as const) {
  for (const event of EVENTS) {
    Deno.test(`${name}: a node that is ${event} and elects itself is stopped, and joins only on request`, async () => {
      for (let seed = 1; seed <= SEEDS; seed++) await play(subjects[name](), event, seed);
    });
  }
}

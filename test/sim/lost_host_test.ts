/**
 * A static ensemble loses a host, and may pause for its replacement. Managers are killed at random, the other hosts reboot, and
 * the lost host returns at any moment, where no manager can reach it. `deno test -A FILE -- SEEDS` plays more seeds.
 */
import assert from "node:assert/strict";
import type { Target } from "../../src/model/facts/observation.ts";
import { powerOff } from "../../src/sim/faults/random_faults.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { pausingOnFive, staticOnFive } from "./subject.ts";
import { applyIn, finished, newRun } from "./runs.ts";

const SEEDS = Number(Deno.args.find((arg) => /^\d+$/.test(arg)) ?? 30);

async function play(seed: number, allowPause: boolean) {
  const random = new Random(seed);
  const { service, model, target: first } = allowPause ? pausingOnFive() : staticOnFive();
  const { nodes } = first;
  const world = new World(random.fork(), nodes, model, model.versions[0] ?? "", service.dataDir);
  const manager = new SimulatedManager("manager");
  const members = nodes.slice(0, random.percent(80) ? 3 : 4);
  let pauses = 0;
  world.begins = (_, effect) => {
    if (effect.does === "starts" && effect.stopsFirst) pauses++;
  };

  const apply = async (target: Target, mayDie: boolean): Promise<string> => {
    const run = newRun(world, manager, random.fork(), { ...target, desired: nodes });
    if (mayDie) run.diesAt = random.int(1, 200);
    return await finished(world, applyIn(run, { service, target })) ?? "";
  };
  const writeOn = (): void => {
    world.write();
    // Two leaders with a majority each could acknowledge different writes.
    if (world.leaders().length > 1) world.violate("one leader", world.leaders().map((l) => l.host).join());
    world.time.after(random.int(200, 900), writeOn);
  };

  world.cluster.form(members);
  await world.settle(20_000);
  assert.equal(await apply({ ...first, desired: members }, false), "converged");
  writeOn();

  const lost = random.pick(members) ?? assert.fail();
  const survivors = members.filter((n) => n !== lost);
  const spare = nodes[4] ?? assert.fail();
  const target: Target = random.percent(50) ? { ...first, desired: [...survivors, spare] } : {
    ...first,
    desired: members,
    spares: [spare],
    policy: { ...first.policy, replaceAfterMs: 10_000 },
  };
  const cut = (first: string, second: string, closed: boolean) => {
    world.cut(first, second, closed);
    world.cut(second, first, closed);
    world.lastCut = world.time.now;
  };
  const returns = allowPause && random.percent(70);
  const awayMs = returns ? random.int(20_000, 90_000) : 100_000_000;
  cut(manager.name, lost.name, true);
  powerOff(world, world.host(lost.name), awayMs, awayMs);
  world.lastFault = world.time.now;
  world.time.after(awayMs, () => world.lastRepair = world.time.now);
  // A server that the returned host cannot reach falls behind, or forms a second group.
  const apart = random.pick(survivors)?.name ?? "";
  if (random.percent(50)) cut(lost.name, apart, true);
  if (random.percent(40)) {
    world.time.after(random.int(20_000, 90_000), () => {
      world.lastFault = world.time.now;
      powerOff(world, world.host(random.pick(survivors)?.name ?? ""), 1_000, 20_000);
    });
  }
  await world.settle(15_000);
  for (const until = world.time.now + 150_000; world.time.now < until && !world.violation;) {
    await apply(target, true);
    await world.settle(random.int(500, 8_000));
  }

  if (returns) [manager.name, apart].forEach((name) => cut(name, lost.name, false));
  let outcome = "";
  for (let left = 8; left > 0 && outcome !== "steady" && !world.violation; left--) {
    await world.settle(120_000);
    outcome = await apply(target, false);
  }
  const story = `seed ${seed}\n${world.trace.slice(-70).join("\n")}`;
  assert.equal(world.violation, undefined, story);
  const hosts = world.record()?.filter((m) => m.role === "voter").map((m) => world.nodeOf(m)?.name);
  return { outcome, story, pauses, size: members.length, hosts, returns, spare };
}

Deno.test("a lost host is replaced with a pause: no write is lost, and no second leader arises", async () => {
  let pauses = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const played = await play(seed, true);
    assert.equal(played.outcome, "steady", played.story);
    assert.equal(played.hosts?.length, played.size, played.story);
    assert.ok(played.returns || played.hosts?.includes(played.spare.name), played.story);
    pauses += played.pauses;
  }
  assert.ok(pauses > SEEDS / 2, `${pauses} pauses`);
});

Deno.test("without options.allowPause the replacement is refused, and the service never stops", async () => {
  for (let seed = 1; seed <= 3; seed++) {
    const { outcome, pauses, story } = await play(seed, false);
    assert.deepEqual({ outcome, pauses }, { outcome: "refused", pauses: 0 }, story);
  }
});

/** A planned stop after which no write commits is undone by the same run. */
import assert from "node:assert/strict";
import type { Happening } from "../../src/model/event.ts";
import type { Request } from "../../src/model/request.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { onDefaultModel } from "../../src/sim/raft/declared_effects.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { subjects } from "./subject.ts";

/** Each fault hits the two other members at the moment of the stop, so no rule can foresee it. */
const faults: Readonly<Record<string, (world: World, a: string, b: string) => void>> = {
  "the others cannot reach each other": (world, first, second) => {
    world.fault(first, "is cut off from a member", "a second fault");
    world.cut(first, second, true);
    world.cut(second, first, true);
  },
  "another member crashes": (world, first) => {
    world.fault(first, "crashes", "a second fault");
    world.end(world.host(first), "exit-code");
    world.host(first).loadsMs = 600_000;
  },
};

async function maintainWith({ service, model, target }: SimulatedService, fault?: typeof faults[string]) {
  const random = new Random(1);
  const manager = new SimulatedManager("manager");
  const world = new World(random.fork(), target.nodes, model, model.versions[0] ?? "", service.dataDir);
  const events: (Happening & { readonly at: number })[] = [];
  const apply = (request?: Request) =>
    finished(
      world,
      applyIn(newRun(world, manager, random.fork(), target), { service, target, request }, (happening) => {
        events.push({ ...happening, at: world.time.now });
        if (happening.event === "stepDone" && happening.step.id === `stop:${node}`) fault?.(world, a, b);
      }),
    );
  world.cluster.form(target.desired);
  await world.settle(3_000);
  const leads = (name: string): number =>
    Number(world.leaders().some((peer) => peer === world.host(name).peer));
  const [node = "", a = "", b = ""] = target.desired.map((n) => n.name).toSorted((x, y) =>
    leads(x) - leads(y)
  );
  await apply();
  const outcome = await apply({ do: "maintain", node, token: "ab", by: "ops", why: "", forMs: 7_200_000 });
  assert.equal(world.violation, undefined);
  const done = (id: string) => events.find((h) => h.event === "stepDone" && h.step.id.startsWith(id));
  const undone = events.find((h) => h.event === "undone" && h.ok);
  return {
    outcome,
    runs: world.host(node).process,
    isMarked: done("mark:") !== undefined,
    stoppedMs: (undone?.at ?? Infinity) - (done("stop:")?.at ?? 0),
  };
}

const declared = (): SimulatedService => onDefaultModel(subjects.etcd().service, subjects.etcd().target);
const all = {
  etcd: subjects.etcd,
  zookeeper: subjects.zookeeper,
  "ceph-mon": subjects["ceph-mon"],
  declared,
};

for (const [name, subject] of Object.entries(all)) {
  Deno.test(`${name}: a stop that the others tolerate is kept`, async () => {
    const { outcome, runs, isMarked } = await maintainWith(subject());
    assert.deepEqual([outcome, Boolean(runs), isMarked], ["converged", false, true]);
  });
  for (const [what, fault] of Object.entries(faults)) {
    Deno.test(`${name}: a stop is undone if ${what}`, async () => {
      const { outcome, runs, isMarked, stoppedMs } = await maintainWith(subject(), fault);
      assert.notEqual(outcome, "converged");
      assert.deepEqual([Boolean(runs), isMarked], [true, false]);
      assert.ok(stoppedMs < 40_000, `${stoppedMs} ms of simulated time`);
    });
  }
}

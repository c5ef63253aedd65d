/** A planned stop after which the others hold no quorum is undone: by the same run, or by the next one. */
import assert from "node:assert/strict";
import type { Happening } from "../../src/model/runs/event.ts";
import type { Request } from "../../src/model/runs/request.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { onDefaultModel } from "../../src/sim/raft/declared_effects.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { subjects } from "./subject.ts";

type Fault = (world: World, first: string, second: string) => void;

const cutOff: Fault = (world, first, second) => {
  world.fault(first, "is cut off from a member", "a second fault");
  world.cut(first, second, true);
  world.cut(second, first, true);
};

/** Each fault hits the two other members at the moment of the stop, so no rule can foresee it. */
const faults: Readonly<Record<string, Fault>> = {
  "the others cannot reach each other": cutOff,
  "another member crashes": (world, first) => {
    world.fault(first, "crashes", "a second fault");
    world.end(world.host(first), "exit-code");
    world.host(first).loadsMs = 600_000;
  },
};

const maintain = (node: string): Request => ({
  do: "maintain",
  node,
  token: "ab",
  by: "ops",
  why: "",
  forMs: 7_200_000,
});
const rebuild = (node: string): Request => ({ do: "rebuild", node });

const ROLES = ["follower", "leader"] as const;

/** A healthy cluster, in which the member on `node` has this role. */
async function clusterOf({ service, model, target }: SimulatedService, role: typeof ROLES[number]) {
  const random = new Random(1);
  const manager = new SimulatedManager("manager");
  const world = new World(random.fork(), target.nodes, model, model.versions[0] ?? "", service.dataDir);
  world.cluster.form(target.desired);
  await world.settle(3_000);
  await finished(world, applyIn(newRun(world, manager, random.fork(), target), { service, target }));
  const names = target.desired.map(({ name }) => name);
  const leads = (name: string): boolean => world.leaders().some((peer) => peer === world.host(name).peer);
  const node = names.find((name) => leads(name) === (role === "leader")) ?? assert.fail(`no ${role}`);
  const [first = "", second = ""] = names.filter((name) => name !== node);

  /** One run. `fault` begins when the member has stopped, and `isKilled` ends the run then. */
  async function apply(request?: Request, fault?: Fault, isKilled = false) {
    const events: (Happening & { readonly at: number })[] = [];
    const run = newRun(world, manager, random.fork(), target);
    const isStop = (event: Happening): boolean =>
      event.event === "stepDone" && [`stop:${node}`, `fence:${node}`].includes(event.step.id);
    const applied = applyIn(run, { service, target, request }, (happening) => {
      const isFirstStop = isStop(happening) && !events.some(isStop);
      events.push({ ...happening, at: world.time.now });
      if (!isFirstStop) return;
      fault?.(world, first, second);
      if (isKilled) run.kill();
    });
    const outcome = await finished(world, applied);
    assert.equal(world.violation, undefined);
    const done = (id: string) => events.find((h) => h.event === "stepDone" && h.step.id.startsWith(id));
    const msUntil = (event?: { readonly at: number }): number =>
      (event?.at ?? Infinity) - (events.find(isStop)?.at ?? 0);
    return {
      outcome,
      runs: Boolean(world.host(node).process),
      wentOn: (done("mark:") ?? done("set-aside:")) !== undefined,
      confirmedMs: msUntil(done("wait-write")),
      undoneMs: msUntil(events.find((h) => h.event === "undone" && h.ok)),
    };
  }
  return { node, apply };
}

const declared = (): SimulatedService => onDefaultModel(subjects.etcd().service, subjects.etcd().target);
const all = {
  etcd: subjects.etcd,
  zookeeper: subjects.zookeeper,
  "ceph-mon": subjects["ceph-mon"],
  declared,
};

for (const [name, subject] of Object.entries(all)) {
  for (const role of ROLES) {
    Deno.test(`${name}: a stop of the ${role} that the others tolerate is kept`, async () => {
      const { node, apply } = await clusterOf(subject(), role);
      const { outcome, runs, wentOn, confirmedMs } = await apply(maintain(node));
      assert.deepEqual([outcome, runs, wentOn], ["converged", false, true]);
      const [leastMs, mostMs] = name === "ceph-mon" ? [14_000, 18_000] : [0, 5_000];
      assert.ok(confirmedMs >= leastMs && confirmedMs < mostMs, `${confirmedMs} ms of simulated time`);
    });

    for (const [command, request] of Object.entries({ maintain, rebuild })) {
      for (const [what, fault] of Object.entries(faults)) {
        Deno.test(`${name}: ${command} starts the ${role} again if ${what}`, async () => {
          const { node, apply } = await clusterOf(subject(), role);
          const { outcome, runs, wentOn, undoneMs } = await apply(request(node), fault);
          assert.notEqual(outcome, "converged");
          assert.deepEqual([runs, wentOn], [true, false]);
          assert.ok(undoneMs < 40_000, `${undoneMs} ms of simulated time`);
        });
      }

      Deno.test(`${name}: a repeated ${command} does not go on after an unconfirmed stop of the ${role}`, async () => {
        const { node, apply } = await clusterOf(subject(), role);
        assert.equal((await apply(request(node), cutOff, true)).outcome, "killed");
        assert.equal((await apply(request(node))).wentOn, false);
        assert.equal((await apply()).runs, true);
      });
    }
  }
}

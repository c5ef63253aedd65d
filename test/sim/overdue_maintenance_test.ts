/** A maintenance without an end needs an operator after its time, and keeps its member stopped. One with an end expires. */
import assert from "node:assert/strict";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import type { Request } from "../../src/model/runs/request.ts";
import { maintenanceLines } from "../../src/node/maintenance_mark.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { subjects } from "./subject.ts";

const FOR_MS = 600_000;
const timed = { do: "maintain", node: "n2", token: "ab", by: "ops", why: "", forMs: FOR_MS } as const;
const openEnded = { ...timed, isOpenEnded: true } as const;

async function clusterOf({ service, model, target }: SimulatedService) {
  const random = new Random(1);
  const world = new World(random.fork(), target.nodes, model, model.versions[0] ?? "", service.dataDir);
  world.cluster.form(target.desired);
  await world.settle(3_000);

  /** One run, by a management node that has only the marks on the nodes. Returns its outcome, and whether n2 runs. */
  async function apply(request?: Request): Promise<string> {
    const refusals: Refusal[] = [];
    const run = newRun(world, new SimulatedManager("manager"), random.fork(), target);
    const applied = applyIn(run, { service, target, request }, (event) => {
      if (event.event === "refused") refusals.push(...event.refusals);
    });
    const outcome = await finished(world, applied);
    assert.equal(world.violation, undefined);
    const alerts = refusals.filter(({ actionable }) => actionable !== false).map(({ evidence }) => evidence);
    return [outcome, world.host("n2").process ? "runs" : "stopped", ...alerts].join(", ");
  }
  await apply();
  return { apply, outlast: () => world.pass(FOR_MS, () => false) };
}

for (const name of ["etcd", "zookeeper", "ceph-mon"] as const) {
  Deno.test(`${name}: an open-ended maintenance becomes overdue, and lasts until it is ended`, async () => {
    const { apply, outlast } = await clusterOf(subjects[name]());
    const overdue = /^refused, stopped, n2 is still in maintenance, overdue since [^,]*$/;
    await apply(openEnded);
    assert.equal(await apply(), "steady, stopped");
    await outlast();
    assert.match(await apply(), overdue);
    await apply({ ...openEnded, token: "cd", extend: true });
    assert.equal(await apply(), "steady, stopped");
    await outlast();
    assert.match(await apply(), overdue);
    assert.equal(await apply({ do: "resume", node: "n2" }), "converged, runs");
    assert.equal(await apply(), "steady, runs");
  });

  Deno.test(`${name}: a maintenance with an end expires, also if it began without one`, async () => {
    const { apply, outlast } = await clusterOf(subjects[name]());
    await apply(openEnded);
    await apply({ ...timed, token: "cd", extend: true });
    await outlast();
    assert.equal(await apply(), "converged, runs");
  });
}

Deno.test("0.9.0 reads the mark of an open-ended maintenance as one that ends in the year 9999", () => {
  const released = /^node\.([^=\n]+)=(\d{1,15})(?: (\d{1,15}) (\S+) (\S*) (\S+) (\S*))?$/;
  const hold = { token: "ab", by: "ops", why: "", cluster: "c", untilMs: 1, isOpenEnded: true } as const;
  const [line = ""] = maintenanceLines({ n2: { seq: 1, hold } });
  assert.equal(new Date(Number(released.exec(line)?.[3])).getUTCFullYear(), 9999);
});

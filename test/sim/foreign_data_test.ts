/**
 * `rebuild` for a node with another cluster's data, on generated cases in each model. Clients keep writing, so the simulator's
 * invariants watch the quorum and every acknowledged write. `deno test -A FILE -- SEEDS` plays more seeds.
 */
import assert from "node:assert/strict";
import { foreignDataToConfirm } from "../../src/engine/decision/foreign_data_check.ts";
import { confirmationOf } from "../../src/model/facts/foreign_data.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import type { Request } from "../../src/model/runs/request.ts";
import { switchOff } from "../../src/sim/faults/random_faults.ts";
import { erase } from "../../src/sim/host.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun, switchOn } from "./runs.ts";
import { subjects } from "./subject.ts";

const SEEDS = Number(Deno.args.find((arg) => /^\d+$/.test(arg)) ?? 15);
/** Each seed has one of these. The first six must keep the data in place. */
const KINDS = [
  "has a second member",
  "is ahead",
  "has no position",
  "has no quorum beside it",
  "is the original of a copy",
  "restarts",
  "loses the quorum beside it meanwhile",
  "loses its manager",
  "loses its manager",
  "gets other data after the fence",
  "plain",
  "plain",
] as const;

async function play(subject: SimulatedService, seed: number): Promise<void> {
  const random = new Random(seed);
  const kind = KINDS[seed % KINDS.length] ?? "plain";
  const { service, model, target: { nodes } } = subject;
  const newWorld = () => new World(random.fork(), nodes, model, model.versions.at(-1) ?? "", service.dataDir);
  const world = newWorld();
  const story = (): string => `seed ${seed}: ${kind}\n${world.trace.slice(-60).join("\n")}`;
  let target = { ...subject.target, desired: nodes.slice(0, 3) };
  let refusals: readonly Refusal[] = [];
  // Each run uses a new manager, which remembers nothing.
  const begin = () => newRun(world, new SimulatedManager("manager"), random.fork(), target);
  const apply = async (request?: Request, onStep?: (id: string, kill: () => void) => void) => {
    await world.settle(20_000);
    const run = begin();
    refusals = [];
    const outcome = await finished(
      world,
      applyIn(run, { service, target, request }, (one) => {
        if (one.event === "refused") refusals = one.refusals;
        if (one.event === "stepDone") onStep?.(one.step.id, () => run.kill());
      }),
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

  const host = world.host(`n${random.int(1, 4)}`);
  const node = host.name;
  const [peer = host, secondPeer = host] = ["n1", "n2", "n3"].filter((name) => name !== node).map((name) =>
    world.host(name)
  );
  if (node === "n4") target = { ...target, desired: nodes.slice(0, 4) };
  const elsewhere = newWorld();
  elsewhere.cluster.form([host.node]);
  await elsewhere.settle(20_000);
  const disk = elsewhere.host(node).volume.disk ?? assert.fail();
  Object.defineProperty(disk, "realm", { value: "other" });
  const realId = peer.marks.get("latch")?.get("clusterId") ?? "";
  const hasSameId = random.percent(50);
  if (hasSameId) Object.defineProperty(disk, "memberId", { value: (host.volume.disk ?? disk).memberId });
  world.end(host, "success");
  erase(host.volume);
  if (random.percent(30)) host.marks.clear();
  host.lostAt = world.time.now;
  host.volume.disk = disk;
  const own = { disk, clusterId: hasSameId ? realId : "own" };
  host.ownCluster = own;
  host.unit = { ...host.unit, enabled: true, active: "active" };
  world.fault(node, "serves a cluster of its own", "foreign data");
  const loseQuorum = (): void =>
    [peer, ...node === "n4" ? [secondPeer] : []].forEach((one) => switchOff(world, one));
  const mustBeUntouched = (): void =>
    assert.ok(host.servesAlone && !host.fence && host.keptClusters === 0, story());
  const isAdvised = (): boolean => refusals.some(({ unblock }) => unblock.includes("quorate rebuild"));
  const toConfirm = () =>
    finished(world, foreignDataToConfirm({ service, target, outside: begin().outside() }, node));

  // Nothing happens without a confirmation.
  await apply({ do: "retry" });
  await apply({ do: "rebuild", node, confirmed: true });
  await apply();
  assert.ok(isAdvised(), story());
  mustBeUntouched();
  const request = {
    do: "rebuild",
    node,
    givenUp: confirmationOf(await toConfirm() ?? assert.fail(story())),
  } as const;

  // What happens while the operator reads the question takes the confirmation's effect away.
  const copyRecord = new Map([...peer.marks.get("latch") ?? [], ["former", "copy-of:original"]]);
  const obstacles: Partial<Record<typeof kind, () => unknown>> = {
    "has a second member": () => host.ownCluster = { ...own, hasOtherMember: true },
    "is ahead": () => host.ownCluster = { ...own, position: 2 ** 50 },
    "has no position": () => host.ownCluster = { ...own, position: "unknown" },
    // Without that report, the only server with the cluster's id would look like a rollback (S32).
    "has no quorum beside it": () => {
      host.ownCluster = { ...own, alwaysAlone: true };
      loseQuorum();
    },
    "is the original of a copy": () => peer.marks.set("latch", copyRecord),
    "restarts": () => host.turn++,
  };
  if (obstacles[kind] !== undefined) {
    obstacles[kind]();
    await apply(request);
    await apply();
    assert.deepEqual([isAdvised(), await toConfirm() !== undefined], [
      kind === "restarts",
      kind === "restarts",
    ], story());
    return mustBeUntouched();
  }
  if (kind === "gets other data after the fence") {
    await apply(request, (id, kill) => void (id === `fence:${node}` && kill()));
    assert.ok(host.fence && host.keptClusters === 0, story());
    // The operator lifts the fence, and starts a cluster that has further members.
    host.fence = false;
    host.ownCluster = { disk, clusterId: "third", hasOtherMember: true, position: 2 ** 50 };
    host.unit = { ...host.unit, enabled: true, active: "active" };
    host.turn++;
    await apply();
    return mustBeUntouched();
  }

  let stepsLeft = random.int(1, 6);
  const outcome = await apply(request, (id, kill) => {
    if (kind === "loses its manager" && --stepsLeft === 0) kill();
    if (kind === "loses the quorum beside it meanwhile" && id === `fence:${node}`) loseQuorum();
  });
  if (kind === "plain") assert.equal(outcome, "converged", story());
  if (kind === "loses the quorum beside it meanwhile") {
    assert.ok(host.volume.disk === disk && host.fence, story());
    for (const one of [peer, secondPeer]) if (!one.up) switchOn(world, one.name);
    world.lastRepair = world.time.now;
  }
  // The operator follows the advice until the work is done.
  for (let runs = 0; await apply() !== "steady"; runs++) {
    assert.ok(runs < 3, `${JSON.stringify(refusals)}\n${story()}`);
    if (isAdvised()) {
      await apply({ do: "rebuild", node });
    }
  }
  assert.equal(host.keptClusters, 1, story());
  assert.ok(host.volume.aside.every((aside) => aside.disk !== disk), "nothing prunes the data");
  assert.equal(world.record()?.length, target.desired.length, story());
  assert.ok(world.isCopy(host), story());
}

for (const name of ["etcd", "zookeeper", "pausing", "ceph-mon", "kafka-kraft"] as const) {
  Deno.test(`${name}: another cluster's data is set aside only if that is safe and confirmed, and is kept`, async () => {
    for (let seed = 1; seed <= SEEDS; seed++) await play(subjects[name](), seed);
  });
}

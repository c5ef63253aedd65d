/** Backups of simulated clusters. The files on the management node are real. */
import assert from "node:assert/strict";
import { extend, management, node, nothing, run, sh, step } from "../../mod.ts";
import { etcd, etcdPlaybook } from "../../plugins/etcd/mod.ts";
import { planBackup } from "../../src/features/backup/dry_run.ts";
import { type Backups, localBackups } from "../../src/features/backup/records.ts";
import { type DownloadHooks, takeBackup } from "../../src/features/backup/take.ts";
import type { ServiceRun } from "../../src/engine/outside.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import { Run, SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import type { SimulatedService } from "../../src/sim/scenario.ts";
import { World } from "../../src/sim/world.ts";
import { etcdOnFive, etcdOptions, monitorsOnFive, zookeeperOnFive } from "./subject.ts";

const SIZE = 1_234;
const STEPS = ["snapshot", "follower", "verify", "fetch-snapshot", "read-contents", "clean-up"];

/** Three members, and a manager that takes their backups. */
async function cluster({ service, target, model }: SimulatedService, version = "3.5.33") {
  const world = new World(new Random(1), target.nodes, model, version, service.dataDir);
  world.cluster.form(target.desired);
  await world.settle(30_000);
  const dir = Deno.makeTempDirSync();
  const events: Happening[] = [];
  const locks: string[] = [];
  const backups: Backups = {
    service: service.name,
    policy: { keep: 1, copyTo: [{ url: `${dir}/share` }] },
    folder: dir,
    recordFile: `${dir}/record`,
    lockFile: `${dir}/lock`,
    ssh: {},
    readSnapshot: () => Promise.resolve({ revision: 7n, hash: undefined, damage: undefined }),
  };
  const outside = new Run(world, new SimulatedManager("manager"), new Random(2), "1", target, () => true)
    .outside();
  const { fleet } = outside;
  const lock: typeof fleet.lock = (node, path) => {
    locks.push(`${node} ${path}`);
    return fleet.lock(node, path);
  };
  const sizeOf = (node: string) => Promise.resolve(world.host(node).files.size > 0 ? SIZE : undefined);
  const serviceRun: ServiceRun = {
    service,
    target,
    outside: { ...outside, fleet: { ...fleet, lock, sizeOf } },
    request: { do: "backup" },
  };

  /** Advances virtual time in short steps, so that no timeout expires while a real file is written. */
  async function simulated<T>(work: Promise<T>): Promise<T> {
    let isOver = false;
    work.finally(() => isOver = true).catch(() => {});
    while (!isOver) assert.ok(await world.settle(20), world.violation?.story);
    return await work;
  }
  return {
    world,
    backups,
    events,
    locks,
    plan: () => simulated(planBackup(serviceRun, backups)),
    /** Takes a backup. `afterSnapshot` is called when the node has written the snapshot. */
    take(afterSnapshot: (stop: AbortController) => void = () => {}, hooks: DownloadHooks = {}) {
      const stop = new AbortController();
      return simulated(takeBackup(
        serviceRun,
        backups,
        (happening) => {
          events.push(happening);
          if (happening.event === "stepDone" && happening.step.id === "snapshot") afterSnapshot(stop);
        },
        stop.signal,
        hooks,
      ));
    },
    done: () => events.flatMap((h) => h.event === "stepDone" ? h.step.id : []),
    filesOnNodes: () => [...world.hosts.values()].flatMap(({ files }) => [...files.keys()]),
    [Symbol.dispose]: () => Deno.removeSync(dir, { recursive: true }),
  };
}

for (
  const [subject, version] of [[etcdOnFive(), "3.5.33"], [zookeeperOnFive(), "3.8.0"], [
    monitorsOnFive(),
    "16.2.15",
  ]] as const
) {
  Deno.test(`${subject.service.plugin}: a backup is taken on a follower, under its own lock`, async () => {
    using c = await cluster(subject, version);
    const manifest = await c.take();
    assert.ok("name" in manifest, JSON.stringify(manifest));
    assert.deepEqual(c.done(), STEPS);
    assert.deepEqual(localBackups(c.backups).map(({ name }) => name), [manifest.name]);
    assert.match(manifest.name, /^manual-/);
    assert.deepEqual([manifest.verified, manifest.revision, c.world.snapshots.length], [true, "7", 1]);
    assert.equal(c.world.host(manifest.node).peer?.leads, false);
    assert.deepEqual(c.locks, [`${manifest.node} /run/quorate/${subject.service.name}.backup.lock`]);
  });
}

Deno.test("after a failed step, the clean-up runs as a step, and no backup is stored", async () => {
  using c = await cluster(etcdOnFive());
  const end = await c.take(() => c.world.hosts.forEach(({ files }) => files.clear()));
  assert.match(JSON.stringify(end), /"failed".*No such file/);
  assert.deepEqual(c.done(), ["snapshot", "follower", "verify", "clean-up"]);
  const last = c.events.at(-1);
  assert.deepEqual(last?.event === "stepDone" && [last.step.index, last.step.total], [6, 6]);
  assert.deepEqual([...Deno.readDirSync(c.backups.folder)], []);
});

Deno.test("room for a backup is made only when its snapshot waits on the node, and with its size", async () => {
  const sizes: unknown[] = [];
  const hooks: DownloadHooks = { beforeDownload: (next) => Promise.resolve(void sizes.push(next)) };
  using c = await cluster(etcdOnFive());
  await c.take(() => c.world.hosts.forEach(({ files }) => files.clear()), hooks);
  assert.deepEqual(sizes, []);
  const manifest = await c.take(undefined, hooks);
  assert.deepEqual(sizes, [{ bytes: SIZE, clusterId: "name" in manifest && manifest.clusterId }]);
});

Deno.test("a backup that is stopped removes its snapshot from the node", async () => {
  using c = await cluster(etcdOnFive());
  const end = await c.take((stop) => {
    assert.equal(c.filesOnNodes().length, 1);
    stop.abort();
  });
  assert.deepEqual(end, { outcome: "unfinished", why: "asked to stop" });
  assert.deepEqual([c.done(), c.filesOnNodes()], [["snapshot", "clean-up"], []]);
});

Deno.test("without a quorum, a backup and its dry run are refused", async () => {
  using c = await cluster(etcdOnFive());
  for (const name of ["n1", "n2"]) c.world.end(c.world.host(name), "success");
  await c.world.settle(30_000);
  assert.match(JSON.stringify(await c.take()), /"refused".*no quorum is seen/);
  assert.deepEqual([(await c.plan()).refusals.map(({ rule }) => rule), c.locks], [["S24"], []]);
});

Deno.test("a dry run shows the commands of the backup and its copies, and takes no lock", async () => {
  using c = await cluster(etcdOnFive());
  const steps = (await c.plan()).changes.flatMap((change) => change.steps);
  assert.deepEqual(steps.map(({ id }) => id), [...STEPS, `copy:${c.backups.folder}/share`]);
  assert.deepEqual([c.locks, [...Deno.readDirSync(c.backups.folder)]], [[], []]);
  await c.take();
  assert.deepEqual(
    c.events.flatMap((h) => h.event === "stepStarted" && h.command ? `${h.on}: ${h.command}` : []),
    steps.flatMap(({ on, command }) => command ? `${on}: ${command}` : []),
  );
});

Deno.test("a playbook adds steps before and after those of a backup", async () => {
  const harmless = { effect: nothing, idempotent: true } as const;
  const playbook = extend(etcdPlaybook, {
    backup: {
      before: {
        snapshot: (
          context,
        ) => [
          step("announce", run(sh`logger ${context.node.name}`), { ...harmless, on: node(context.node) }),
        ],
      },
      after: { "clean-up": () => [step("report", run(sh`logger done`), { ...harmless, on: management })] },
    },
  });
  const subject = etcdOnFive();
  const { service: name, nodes } = subject.target;
  using c = await cluster({
    ...subject,
    service: etcd.bind({ name, options: etcdOptions, nodes }, playbook as never),
  });
  const planned = (await c.plan()).changes[0]?.steps.map(({ id }) => id);
  assert.ok("name" in await c.take());
  assert.deepEqual(c.done(), ["announce", ...STEPS, "report"]);
  assert.deepEqual(planned?.slice(0, -1), c.done());
});

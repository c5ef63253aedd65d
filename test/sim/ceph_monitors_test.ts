/**
 * Checks that the simulated monitors behave as real monitors were measured to. The simulator must also detect
 * data loss, because a simulator that cannot lose a write proves nothing.
 */
import assert from "node:assert/strict";
import { Ceph, modelFor } from "../../src/sim/ceph/model.ts";
import { MonitorStore, storeOf } from "../../src/sim/ceph/store.ts";
import type { Host } from "../../src/sim/host.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { target } from "../unit/core_samples.ts";

const names = (text: string): readonly string[] => text.split(" ").filter((n) => n !== "");

/** Three monitors on a fleet of five hosts, which have elected a leader. */
class Scene {
  readonly world: World;
  readonly ceph: Ceph;

  private constructor() {
    const { nodes, desired } = target("n1 n2 n3", "n1 n2 n3 n4 n5");
    const model = modelFor({ ids: {}, createCluster: false, port: 3300, legacyPort: 6789 });
    this.world = new World(new Random(3), nodes, model, "16.2.15", "/data");
    this.world.cluster.form(desired);
    const { cluster } = this.world;
    assert.ok(cluster instanceof Ceph);
    this.ceph = cluster;
  }
  static async begin(): Promise<Scene> {
    const scene = new Scene();
    await scene.rest(5_000);
    assert.equal(scene.members, "n1 n2 n3");
    assert.ok(scene.writes());
    return scene;
  }

  host(name: string): Host {
    return this.world.host(name);
  }
  store(name: string): MonitorStore {
    return storeOf(this.host(name).volume.disk ?? assert.fail(`${name} has no store`));
  }
  /** The ids in the leader's monitor map. */
  get members(): string {
    return (this.world.record() ?? []).map((m) => m.id).join(" ");
  }
  get quorum(): string {
    const leader = [...this.ceph.peers].find((m) => m.reigns);
    return leader?.reign?.members.map((m) => m.host).sort().join(" ") ?? "";
  }
  async rest(ms: number): Promise<void> {
    await this.world.time.pass(() => false, this.world.time.now + ms);
    this.ceph.catchUp();
  }
  /** Tries a client write, and returns whether it was acknowledged. */
  writes(): boolean {
    const before = this.world.writes;
    this.world.write();
    return this.world.writes > before;
  }
  /** Measures how long writes are blocked. */
  async stall(): Promise<number> {
    const since = this.world.time.now;
    while (!this.writes() && this.world.time.now - since < 60_000) await this.rest(100);
    return this.world.time.now - since;
  }
  stop(text: string): void {
    for (const name of names(text)) this.world.end(this.host(name), "success");
  }
  start(text: string): void {
    for (const name of names(text)) this.world.start(this.host(name));
  }
  async remove(name: string): Promise<void> {
    const leader = [...this.ceph.peers].find((m) => m.reigns) ?? assert.fail("nobody leads");
    const left = leader.members.filter((m) => m.id !== name);
    assert.ok(this.ceph.paxos.propose(leader, left));
    await this.rest(10_000);
  }
  /** Gives the host `name` an empty store with the map of the monitor on `from`. */
  make(name: string, from: string): void {
    this.host(name).volume.disk = new MonitorStore(name, this.store(from).map);
  }
}

Deno.test("the quorum waits for a silent monitor for 10 s, and elects without it for 5 s", async () => {
  const scene = await Scene.begin();
  scene.stop("n3");
  const tookMs = await scene.stall();
  assert.ok(tookMs >= 14_000 && tookMs <= 16_000, `${tookMs} ms`);
  assert.equal(scene.quorum, "n1 n2");
  scene.start("n3");
  await scene.rest(3_000);
  assert.equal(scene.quorum, "n1 n2 n3");
});

Deno.test("a removed monitor exits, and remembers its removal at the next start", async () => {
  const scene = await Scene.begin();
  await scene.remove("n3");
  const n3 = scene.host("n3");
  assert.equal(n3.process, false);
  assert.equal(scene.quorum, "n1 n2");
  scene.start("n3");
  await scene.rest(5_000);
  assert.equal(n3.process, false);
  assert.match(scene.world.trace.join("\n"), /n3 +exits: .*must have been removed/);
});

Deno.test("a monitor that was removed while it was down learns that from the others, and exits", async () => {
  const scene = await Scene.begin();
  scene.stop("n3");
  await scene.rest(20_000);
  await scene.remove("n3");
  scene.start("n3");
  await scene.rest(2_000);
  assert.equal(scene.host("n3").process, false);
  assert.equal(scene.members, "n1 n2");
});

Deno.test("two removed monitors that reach nobody else do not become a second cluster", async () => {
  const scene = await Scene.begin();
  scene.stop("n3");
  await scene.rest(20_000);
  await scene.remove("n3");
  await scene.remove("n2");
  for (const name of ["n2", "n3"]) {
    scene.world.cut("n1", name, true);
    scene.world.cut(name, "n1", true);
  }
  scene.start("n2 n3");
  await scene.rest(30_000);
  assert.equal(scene.quorum, "n1");
  assert.equal(scene.world.violation, undefined);
});

Deno.test("a monitor joins by its start alone, once it has copied the data, and never without a quorum", async () => {
  const scene = await Scene.begin();
  for (let i = 0; i < 60; i++) scene.writes();
  const { map } = scene.store("n1");
  const [self] = map.members;
  assert.ok(self);
  const urls = ["v2:10.0.0.4:3300", "v1:10.0.0.4:6789"];
  const n4 = { ...self, id: "n4", name: "n4", peerUrls: urls, clientUrls: urls };
  scene.host("n4").volume.disk = new MonitorStore("n4", { ...map, members: [...map.members, n4] });
  scene.stop("n2 n3");
  await scene.rest(20_000);
  scene.start("n4");
  await scene.rest(30_000);
  assert.equal(scene.store("n4").joined, false);
  scene.start("n2");
  await scene.rest(30_000);
  assert.equal(scene.members, "n1 n2 n3 n4");
  assert.equal(scene.store("n4").log, scene.store("n1").log);
});

Deno.test("the simulator detects the lost write if a wiped monitor is recreated beside a lagging one", async () => {
  const scene = await Scene.begin();
  scene.stop("n3");
  assert.ok(await scene.stall() > 0);
  scene.stop("n1 n2");
  scene.make("n1", "n3");
  scene.start("n1 n3");
  await scene.rest(20_000);
  assert.equal(scene.world.violation?.invariant, "no acknowledged write is lost");
});

Deno.test("the write that a lone survivor has only accepted is kept by two monitors, and dropped by one", async () => {
  for (const list of ["n3", "n2 n3"]) {
    const scene = await Scene.begin();
    await scene.rest(1_000);
    assert.ok(scene.writes());
    scene.stop("n1");
    const store = scene.store("n3");
    assert.notEqual(store.log, store.commit, "n3 does not know that it counts");
    scene.stop("n2 n3");
    const members = store.map.members.filter((m) => names(list).includes(m.id));
    const map = { ...store.map, epoch: 5, members };
    for (const name of names(list)) scene.store(name).map = map;
    scene.start(list);
    await scene.rest(10_000);
    assert.equal(scene.quorum, list);
    assert.equal(scene.world.violation === undefined, list !== "n3");
  }
});

Deno.test("the simulator detects a second cluster of replaced monitors that were never fenced", async () => {
  const scene = await Scene.begin();
  await scene.rest(1_000);
  scene.stop("n1 n2 n3");
  const store = scene.store("n3");
  store.map = { ...store.map, epoch: 5, members: store.map.members.filter((m) => m.id === "n3") };
  scene.start("n3");
  await scene.rest(5_000);
  for (const name of ["n1", "n2"]) {
    scene.world.cut("n3", name, true);
    scene.world.cut(name, "n3", true);
  }
  scene.start("n1 n2");
  await scene.rest(20_000);
  assert.equal(scene.world.violation?.invariant, "never two clusters");
});

Deno.test("an old monitor with a newer map revives the replaced monitors when another one joins", async () => {
  for (const epoch of [3, 1_000_003]) {
    const scene = await Scene.begin();
    await scene.rest(1_000);
    scene.stop("n1 n2 n3");
    // The survivor has missed some changes of the map.
    const old = scene.store("n3");
    old.map = { ...old.map, epoch: 7 };
    const store = scene.store("n1");
    const created = "20260101120000";
    const alone = { ...store.map, epoch, created, members: store.map.members.slice(0, 1) };
    store.map = alone;
    scene.world.acknowledgedIn = undefined;
    scene.start("n1");
    await scene.rest(5_000);
    assert.ok(scene.writes());
    scene.start("n3");
    await scene.rest(20_000);
    assert.equal(scene.quorum, "n1", "who is alone asks nobody");
    scene.host("n2").volume.disk = new MonitorStore("n2", { ...alone, members: old.map.members.slice(0, 2) });
    scene.start("n2");
    await scene.rest(20_000);
    scene.writes();
    assert.equal(scene.world.violation?.invariant, epoch < 7 ? "never two clusters" : undefined);
  }
});

/**
 * Checks the differences between etcd versions on simulated members. Each row is a fact from
 * ../../src/sim/etcd/versions.ts.
 */
import assert from "node:assert/strict";
import { Etcd } from "../../src/sim/etcd/cluster.ts";
import { RunHistory } from "../../src/sim/checks/invariants.ts";
import { Random } from "../../src/sim/random.ts";
import type { ShellResult } from "../../src/sim/shell.ts";
import { World } from "../../src/sim/world.ts";
import { etcdOnFive, passwordsOnFive } from "./subject.ts";

/** Members on the first hosts, which elected a leader a while ago. */
class Cluster {
  readonly world: World;
  readonly etcd: Etcd;

  constructor(version: string, readonly size: number, subject = etcdOnFive()) {
    const { target, model, service } = subject;
    this.world = new World(new Random(1), target.nodes, model, version, service.dataDir);
    assert.ok(this.world.cluster instanceof Etcd);
    this.etcd = this.world.cluster;
    this.etcd.form(target.nodes.slice(0, size));
  }
  async rest(ms = 20_000): Promise<this> {
    await this.world.time.pass(() => false, this.world.time.now + ms);
    return this;
  }
  /** Runs etcdctl with only this member as its endpoint. */
  async ctl(through: string, ...words: readonly string[]): Promise<ShellResult> {
    const { world: w, etcd } = this;
    const { node } = w.host(through);
    const by = new RunHistory("test", etcdOnFive().target);
    const said: { it?: ShellResult } = {};
    const run = etcd.commands(w.host(through), by).etcdctl;
    Promise.resolve(run?.(["etcdctl", `--endpoints=${w.model.clientUrl(node)}`, ...words], new Map())).then(
      (it) => Object.assign(said, { it }),
    );
    await w.time.pass(() => said.it !== undefined, w.time.now + 60_000);
    return said.it ?? assert.fail("it does not end");
  }
  async add(name: string): Promise<ShellResult> {
    const url = this.world.model.peerUrl(this.world.host(name).node);
    return await this.ctl("n1", "member", "add", name, "--learner", `--peer-urls=${url}`);
  }
  /** Installs another etcd version on a host, and starts it. */
  async exchange(name: string, to: string): Promise<string> {
    const { etcd, world: w } = this;
    etcd.programs.install(name, to);
    const why = etcd.unsuited(w.host(name)) ?? "";
    w.end(w.host(name), "success");
    w.start(w.host(name));
    await this.rest(5_000);
    assert.equal(w.host(name).peer === undefined, why !== "", "what is known against it is what comes");
    return why;
  }
}

Deno.test("a member is added beside a dead one of four voters since 3.5.30, 3.6.11 and 3.7", async () => {
  for (
    const [version, code] of [["3.4.45", 1], ["3.5.12", 1], ["3.5.33", 0], ["3.6.17", 0], [
      "3.7.4",
      0,
    ]] as const
  ) {
    const one = await new Cluster(version, 4).rest();
    one.world.end(one.world.host("n4"), "success");
    await one.rest();
    assert.equal((await one.add("n5")).code, code, version);
  }
});

Deno.test("with passwords a follower promotes since 3.5.28 and 3.6.6", async () => {
  for (const [version, promotes] of [["3.5.12", false], ["3.5.33", true], ["3.6.17", true]] as const) {
    const one = await new Cluster(version, 3, passwordsOnFive()).rest();
    const follower = ["n1", "n2"].find((name) => !one.world.host(name).peer?.leads) ?? "";
    const { err = "" } = await one.ctl(follower, "member", "promote", "a1");
    assert.equal(err.includes("member not found"), promotes, `${version}: ${err}`);
  }
});

Deno.test("in the etcd model, a replaced binary exits or starts depending on its data", async () => {
  const of = async (version: string, to: string) =>
    await (await new Cluster(version, 3).rest()).exchange("n2", to);
  assert.match(await of("3.5.12", "3.6.17"), /too many learner members/);
  assert.match(await of("3.6.17", "3.7.2"), /unmarshal should never fail/);
  for (const [version, to] of [["3.4.45", "3.5.33"], ["3.5.33", "3.6.17"], ["3.6.17", "3.7.4"]] as const) {
    assert.equal(await of(version, to), "", to);
  }
});

Deno.test("in the etcd model, 3.6.0 to 3.6.3 exit if a promoted member has been removed", async () => {
  const one = await new Cluster("3.5.33", 3).rest();
  const id = () => one.world.record()?.find((m) => m.role === "learner" || m.name === "n4")?.id ?? "";
  assert.equal((await one.add("n4")).code, 0);
  const { env } = one.world.host("n4");
  const urls = one.world.record()?.map((m) => `${m.name || "n4"}=${m.peerUrls[0]}`).join(",") ?? "";
  env.set("ETCD_NAME", "n4");
  env.set("ETCD_INITIAL_ADVERTISE_PEER_URLS", one.world.model.peerUrl(one.world.host("n4").node));
  env.set("ETCD_INITIAL_CLUSTER", urls);
  env.set("ETCD_INITIAL_CLUSTER_STATE", "existing");
  one.world.start(one.world.host("n4"));
  await one.rest();
  const leader = one.world.leaders()[0]?.host ?? "";
  assert.equal((await one.ctl(leader, "member", "promote", id())).code, 0);
  await one.rest();
  assert.equal((await one.ctl(leader, "member", "remove", id())).code, 0);
  assert.match(await one.exchange("n2", "3.6.2"), /nil pointer/);
  assert.equal(await one.exchange("n3", "3.6.17"), "");
});

Deno.test("in the etcd model, 3.5 does not work beside 3.4 if passwords are on", async () => {
  const one = await new Cluster("3.4.45", 3, passwordsOnFive()).rest();
  one.etcd.programs.install("n2", "3.5.33");
  assert.match(one.etcd.unsuited(one.world.host("n2")) ?? "", /differ in their users/);
});

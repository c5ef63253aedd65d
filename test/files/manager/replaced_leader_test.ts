/** The config replaces the line of n3, which has just died as the leader. The other members are still electing. */
import assert from "node:assert/strict";
import { removal } from "../../../src/classify/membership/removal.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { viewOf } from "../../../src/engine/view/view.ts";
import { compose, type Composed, type Composition } from "../../../src/manager/compose.ts";
import { withFormerHosts } from "../../../src/manager/former_hosts/mod.ts";
import { hostsRecord } from "../../../src/manager/former_hosts/record.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import type { Fleet } from "../../../src/model/io/fleet.ts";
import type { HostNode, NodeFacts } from "../../../src/model/facts/node.ts";
import { memberById } from "../../../src/model/facts/observation.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { clusterId, holds, host, place, recorded, unreachable, view } from "../../unit/core_samples.ts";
import { situationOf } from "../../../src/engine/decision/situation.ts";

const NAMES = ["n1", "n2", "n3"];
const CONFIG =
  "{ version: 1, nodes: { n1: { host: 10.0.0.1 }, n2: { host: 10.0.0.2 }, n4: { host: 10.0.0.4 } }, " +
  "services: { kv: { plugin: etcd, members: [n1, n2, n4] } } }";

/** A manager with real files and scripted checks. It connects to nothing. */
class Site implements Disposable {
  readonly root = Deno.makeTempDirSync();
  /** How many more checks of n1 find no leader. */
  leaderlessChecks = 0;

  /** `recordedHost` is the only host in the record. */
  async run(recordedHost = host("n3")): Promise<Composition> {
    const config = parseConfig(CONFIG, "/quorate.yaml", configFormat).config ?? assert.fail();
    const services = config.services.map((service) => ({ config, service }));
    const [run = assert.fail()] = this.#scripted(compose(services, this.root, { fleet: {} as Fleet })).runs();
    await hostsRecord(run.origin?.state.dir ?? assert.fail(), "kv").write([{
      ...recordedHost,
      ssh: {},
      unit: run.service.unit,
      dataDir: run.service.dataDir,
      machine: "m3",
      clusterId,
      memberId: recordedHost.name,
      desired: NAMES.map((name) => host(name).address),
      members: NAMES,
    }]);
    return run;
  }

  #facts(name: string): Partial<NodeFacts> {
    if (name === "n1") this.leaderlessChecks--;
    if (name === "n3") return unreachable;
    if (name === "n4") return {};
    const identity = { clusterId, memberId: name };
    const members = NAMES.map((member) => recorded(member, member));
    const answers = this.leaderlessChecks < 0
      ? view(name, { leaderId: "n1", members })
      : view(name, { linearizable: "no", local: "no", members });
    const roster = [{ member: "n3", node: "n3", machine: "m3", disks: [], peerUrl: "http://10.0.0.3:2380" }];
    const latch = { ...identity, ...place, voters: NAMES, roster };
    return { ...holds(identity), latch, process: "yes", view: answers };
  }

  #scripted(composed: Composed): Composed {
    const scripted = ({ origin = assert.fail(), outside, ...run }: Composition): Composition => ({
      ...run,
      origin: { ...origin, compose: (...ingredients) => this.#scripted(origin.compose(...ingredients)) },
      outside: {
        ...outside,
        checks: {
          ...outside.checks,
          check: (_, { name }) => Promise.resolve({ ...sampleNode(name), ...this.#facts(name) }),
          peers: () => Promise.resolve({ n3: "no" }),
        },
      },
    });
    return { ...composed, runs: () => composed.runs().map(scripted) };
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.root, { recursive: true });
  }
}

Deno.test("apply waits for the election before it decides on a replaced host", async () => {
  using site = new Site();
  site.leaderlessChecks = 2;
  const { target } = await withFormerHosts(await site.run(), new AbortController().signal);
  assert.deepEqual(target.nodes.map(({ name }) => name), ["n1", "n2", "n4", "n3"]);
});

Deno.test("S17 needs no operator if the quorum returns after the run has begun", async () => {
  using site = new Site();
  site.leaderlessChecks = Infinity;
  const run = await withFormerHosts(await site.run());
  site.leaderlessChecks = 0;
  const seen = await viewOf(run).observe();
  const finding = removal(
    situationOf(run, seen),
    memberById(seen, "n3") ?? assert.fail(),
  );
  assert.match(JSON.stringify(finding), /"S17".*"actionable":false/);
  assert.doesNotMatch(JSON.stringify(finding), /removeUnfenced/);
});

Deno.test("a host is not outside the config if only the spelling of its address has changed", async () => {
  using site = new Site();
  const outsideOf = async (recordedHost: HostNode): Promise<unknown> => {
    const run = await site.run(recordedHost);
    const origin = run.origin ?? assert.fail();
    const state = { ...origin.state, owner: { clusterId } as NonNullable<typeof origin.state.owner> };
    const { target } = await withFormerHosts({ ...run, origin: { ...origin, state } });
    return target.outsideHosts?.map(({ name }) => name);
  };
  assert.deepEqual(await outsideOf({ ...host("n2"), address: "n2.example.test" }), []);
  assert.deepEqual(await outsideOf(host("n3")), ["n3"]);
});

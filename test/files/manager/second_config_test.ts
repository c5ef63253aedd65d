/** A copy of production's config names another host, and uses the same state directory. */
import assert from "node:assert/strict";
import { parseConfig } from "../../../src/config/read.ts";
import { viewOf } from "../../../src/engine/facts/view.ts";
import { compose, type Composed, type Composition } from "../../../src/manager/compose.ts";
import { givenUpEarlier, withFormerHosts } from "../../../src/manager/former_hosts/mod.ts";
import { ownershipState } from "../../../src/manager/former_hosts/protection.ts";
import { SuccessionOfCluster } from "../../../src/manager/former_hosts/succession.ts";
import { alertKeyOf, inOwnState, recordingCluster } from "../../../src/manager/own_cluster.ts";
import { ownerRecord } from "../../../src/manager/own_state/owner.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import type { Fleet } from "../../../src/model/fleet.ts";
import type { NodeFacts, RecordedMember } from "../../../src/model/node.ts";
import type { Lineage } from "../../../src/model/old_cluster.ts";
import { isUnconfirmedCopy, withCopyName } from "../../../src/model/unconfirmed_copy.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { bootstrapObjections } from "../../../src/rules/s01_bootstrap.ts";
import { runningWatch, WatchPresence } from "../../../src/state/watch_presence.ts";
import { empty, holds, place, recorded, unreachable, view } from "../../unit/core_samples.ts";
import { machine } from "../../unit/machines/samples.ts";

const [PRODUCTION, STAGING] = ["192.0.2.1", "192.0.2.2"];

const memberAt = (host: string): RecordedMember =>
  recorded(host, "n1", { peerUrls: [`http://${host}:2380`] });

/** The facts of a cluster's only member. Its host's address is also its id and its machine id. */
function serving(clusterId: string, host: string, former: readonly string[] = []): Partial<NodeFacts> {
  const identity = { clusterId, memberId: host };
  return {
    ...holds(identity),
    process: "yes",
    machine: machine(host),
    latch: { ...identity, ...place, voters: ["n1"], former },
    view: view(host, { identity, leaderId: host, members: [memberAt(host)] }),
  };
}

const stopped = (facts: Partial<NodeFacts>): Partial<NodeFacts> => ({
  ...facts,
  process: "no",
  view: undefined,
});

/** A manager with real files, whose checks return `hosts`. It connects to nothing. */
class Site {
  readonly root = Deno.makeTempDirSync();
  readonly hosts: Record<string, Partial<NodeFacts>> = {
    [PRODUCTION]: serving("production", PRODUCTION),
    [STAGING]: empty,
  };

  runOf(path: string, host: string): Composition {
    const text =
      `{ version: 1, metrics: { textfile: ${this.root}/m.prom }, nodes: { n1: { host: ${host} } }, ` +
      "services: { kv: { plugin: etcd, members: [n1] } } }";
    const config = parseConfig(text, path, configFormat).config ?? assert.fail();
    const services = config.services.map((service) => ({ config, service }));
    return this.#scripted(compose(services, this.root, { fleet: {} as Fleet })).runs()[0] ?? assert.fail();
  }

  /** Records the cluster as `apply` does. `meanwhile` happens after the choice of the state directory. */
  async apply(path: string, host: string, meanwhile = (): unknown => undefined): Promise<void> {
    const run = await inOwnState(this.runOf(path, host), true);
    meanwhile();
    const check = async (observed: Composition): Promise<number> => {
      observed.outside.onObserved?.(await viewOf(observed).observe());
      return 0;
    };
    await recordingCluster(check, 0, assert.fail)(run, () => {});
  }

  /** Judges and records a restore on staging, from a snapshot that was taken on `takenOn`. */
  async restore(path: string, takenOn: string, gone: readonly string[] = []): Promise<Lineage> {
    const run = this.runOf(path, STAGING);
    const succession = new SuccessionOfCluster(run, run.origin ?? assert.fail(), {
      gone,
      snapshot: { members: [memberAt(takenOn)] },
    });
    const lineage = await succession.judge(await viewOf(run).observe());
    assert.ok("kind" in lineage);
    await succession.record(lineage);
    return lineage;
  }

  #scripted(composed: Composed): Composed {
    const scripted = ({ origin = assert.fail(), outside, ...run }: Composition): Composition => ({
      ...run,
      origin: { ...origin, compose: (...ingredients) => this.#scripted(origin.compose(...ingredients)) },
      outside: {
        ...outside,
        checks: {
          ...outside.checks,
          check: (_, { name, host }) => Promise.resolve({ ...sampleNode(name), ...this.hosts[host] }),
          paths: (_, { paths }) => Promise.resolve({ blocked: [], closed: paths, untested: [], outside: [] }),
        },
      },
    });
    return { ...composed, runs: () => composed.runs().map(scripted) };
  }
}

/** `first` runs before production is recorded, so a cluster that it records gets the state directory itself. */
function besideProduction(
  title: string,
  test: (site: Site) => void | Promise<void>,
  first?: (site: Site) => Promise<void>,
): void {
  Deno.test(title, async () => {
    const site = new Site();
    try {
      await first?.(site);
      await site.apply("/production.yaml", PRODUCTION);
      await test(site);
    } finally {
      await Deno.remove(site.root, { recursive: true });
    }
  });
}

besideProduction(
  "empty hosts report no outage of a cluster that serves, and are not bootstrapped",
  async (site) => {
    const run = await inOwnState(site.runOf("/staging.yaml", STAGING), true);
    assert.notEqual(run.stateDir, site.root);
    assert.ok(isUnconfirmedCopy(run.target) && alertKeyOf(run));
    const [refusal] = bootstrapObjections(run.target, await viewOf(run).observe(), { attempts: {} });
    assert.match(refusal?.evidence ?? "", /already serves on 192.0.2.1/);
    assert.equal(refusal?.loses, null);
  },
);

besideProduction("empty hosts keep the state of a cluster that is silent", async (site) => {
  site.hosts[PRODUCTION] = unreachable;
  assert.equal((await inOwnState(site.runOf("/staging.yaml", STAGING), true)).stateDir, site.root);
});

besideProduction("a cluster whose hosts boot during a run does not take over the records", async (site) => {
  site.hosts[PRODUCTION] = site.hosts[STAGING] = unreachable;
  await site.apply("/staging.yaml", STAGING, () => site.hosts[STAGING] = serving("staging", STAGING));
  assert.equal(ownerRecord(site.root, "kv").read().value?.clusterId, "production");
});

besideProduction("a moved config whose nodes are unreachable keeps its state", async (site) => {
  site.hosts[STAGING] = unreachable;
  assert.equal((await inOwnState(site.runOf("/moved.yaml", STAGING), true)).stateDir, site.root);
});

besideProduction("staging is a copy from the start of a restore of production's snapshot", async (site) => {
  site.hosts[STAGING] = serving("staging", STAGING);
  await site.apply("/staging.yaml", STAGING);
  site.hosts[STAGING] = stopped(serving("staging", STAGING));
  const run = site.runOf("/staging.yaml", STAGING);
  assert.ok(!isUnconfirmedCopy(run.target));
  const wishes = { gone: [], snapshot: { members: [memberAt(PRODUCTION)] } };
  const restoring = await new SuccessionOfCluster(run, run.origin ?? assert.fail(), wishes).inOwnState();
  assert.ok(isUnconfirmedCopy(restoring.target));
  await site.restore("/staging.yaml", PRODUCTION);
  assert.ok(isUnconfirmedCopy(site.runOf("/staging.yaml", STAGING).target), "also after an interruption");
});

const restores = [
  { snapshot: "production's", takenOn: PRODUCTION, isCopy: true },
  { snapshot: "production's", takenOn: PRODUCTION, appliedAs: "/staging.yaml", isCopy: true },
  { snapshot: "an unknown host's", takenOn: "192.0.2.3", appliedAs: "/earlier.yaml", isCopy: true },
  { snapshot: "a former host's", takenOn: "192.0.2.3", appliedAs: "/staging.yaml", isCopy: false },
  { snapshot: "its own", takenOn: STAGING, isCopy: false },
];

for (const { snapshot, takenOn, appliedAs, isCopy } of restores) {
  const title = `the cluster of ${appliedAs ?? "another manager"} becomes ${
    isCopy ? "a" : "no"
  } copy with ${snapshot} snapshot`;
  besideProduction(title, async (site) => {
    site.hosts[STAGING] = serving("staging", STAGING);
    if (appliedAs !== undefined) await site.apply(appliedAs, STAGING);
    site.hosts[STAGING] = stopped(serving("staging", STAGING));
    const { kind, oldId, copyName } = await site.restore("/staging.yaml", takenOn);
    assert.deepEqual([kind, oldId, copyName !== undefined], ["successor", "staging", isCopy]);
  });
}

besideProduction("a cluster that serves again after an abandoned restore is no copy", async (site) => {
  const isCopy = () => isUnconfirmedCopy(site.runOf("/staging.yaml", STAGING).target);
  const healthy = site.hosts[STAGING] = serving("staging", STAGING);
  await site.apply("/staging.yaml", STAGING);
  site.hosts[STAGING] = stopped(healthy);
  await site.restore("/staging.yaml", PRODUCTION);
  assert.ok(isCopy());
  site.hosts[STAGING] = healthy;
  await site.apply("/staging.yaml", STAGING);
  assert.ok(!isCopy());
});

besideProduction("after an abandoned restore, only the foreign snapshot makes a copy", async (site) => {
  site.hosts[STAGING] = serving("staging", STAGING);
  await site.apply("/staging.yaml", STAGING);
  site.hosts[STAGING] = stopped(serving("staging", STAGING));
  const { copyName } = await site.restore("/staging.yaml", PRODUCTION);
  assert.notEqual(copyName, undefined);
  assert.equal((await site.restore("/staging.yaml", PRODUCTION)).copyName, copyName);
  assert.equal((await site.restore("/staging.yaml", STAGING)).copyName, undefined);
});

async function recordsStaging(site: Site): Promise<void> {
  site.hosts[STAGING] = serving("staging", STAGING);
  await site.apply("/staging.yaml", STAGING);
}

const afterInterruption = [
  { next: "a recovery", snapshot: undefined, isCopy: false },
  { next: "a restore of an own snapshot", snapshot: { members: [memberAt(STAGING)] }, isCopy: false },
  { next: "a restore of an archive without members", snapshot: {}, isCopy: true },
  {
    next: "a recovery from the restored data, which has no latch yet,",
    snapshot: undefined,
    facts: stopped({ ...serving("restored", STAGING), latch: "none" }),
    isCopy: true,
  },
];

for (const { next, snapshot, facts, isCopy } of afterInterruption) {
  besideProduction(
    `after an unfinished foreign restore, ${next} makes ${isCopy ? "a" : "no"} copy`,
    async (site) => {
      site.hosts[STAGING] = stopped(serving("staging", STAGING));
      const pending = await site.restore("/staging.yaml", PRODUCTION);
      if (facts !== undefined) site.hosts[STAGING] = facts;

      const presumed = site.runOf("/staging.yaml", STAGING);
      const succession = new SuccessionOfCluster(presumed, presumed.origin ?? assert.fail(), {
        gone: [],
        snapshot,
      });
      const run = await succession.inOwnState();
      const lineage = await succession.judge(await viewOf(run).observe());
      assert.ok("kind" in lineage);
      assert.equal(lineage.copyName, isCopy ? pending.copyName : undefined);
      assert.equal(run.stateDir, site.root);
      assert.equal(
        isUnconfirmedCopy(run.target),
        isCopy,
        "decides about the lease and the hooks of this run",
      );
      await succession.record(lineage);
      assert.equal(
        isUnconfirmedCopy(site.runOf("/staging.yaml", STAGING).target),
        isCopy,
        "after an interruption",
      );
    },
    recordsStaging,
  );
}

const repeatedRestores = [
  { snapshot: "production's", takenOn: PRODUCTION, isCopy: true },
  { snapshot: "a former host's", takenOn: "192.0.2.3", isCopy: false },
];

for (const { snapshot, takenOn, isCopy } of repeatedRestores) {
  const title =
    `a restore of ${snapshot} snapshot keeps its state and name if it is repeated before a quorum`;
  besideProduction(title, async (site) => {
    site.hosts[STAGING] = stopped(serving("staging", STAGING));
    const { copyName } = await site.restore("/staging.yaml", takenOn);
    site.hosts[STAGING] = stopped(serving("restored", STAGING, withCopyName(["staging"], copyName)));

    const presumed = site.runOf("/staging.yaml", STAGING);
    const wishes = { gone: [], snapshot: { members: [memberAt(takenOn)] } };
    const run = await new SuccessionOfCluster(presumed, presumed.origin ?? assert.fail(), wishes)
      .inOwnState();
    assert.equal(run.stateDir, site.root);
    assert.equal(isUnconfirmedCopy(run.target), isCopy);
    assert.equal((await site.restore("/staging.yaml", takenOn)).copyName, copyName);
  }, recordsStaging);
}

besideProduction("a recorded copy stays a copy after a recovery whose latch has no name", async (site) => {
  site.hosts[STAGING] = serving("staging", STAGING, withCopyName([], "name"));
  await site.apply("/staging.yaml", STAGING);
  site.hosts[STAGING] = stopped(serving("recovered", STAGING, ["staging"]));
  assert.equal((await site.restore("/staging.yaml", "192.0.2.3")).copyName, "name");
});

besideProduction(
  "the successor of an unknown cluster is no copy after an unfinished rehearsal",
  async (site) => {
    const lost = "192.0.2.3";
    site.hosts[STAGING] = serving("staging", STAGING);
    await site.apply("/earlier.yaml", STAGING);
    site.hosts[STAGING] = stopped(serving("staging", STAGING));
    assert.notEqual((await site.restore("/staging.yaml", lost)).copyName, undefined);
    const { kind, copyName } = await site.restore("/staging.yaml", lost, [lost]);
    assert.deepEqual([kind, copyName], ["successor", undefined]);
  },
);

besideProduction(
  "a host that was given up joins the run on its return, and the next recovery names it",
  async (site) => {
    site.hosts[PRODUCTION] = stopped(serving("production", PRODUCTION));
    await site.restore("/production.yaml", PRODUCTION, [PRODUCTION]);
    site.hosts[STAGING] = serving("new", STAGING, ["production"]);
    await site.apply("/production.yaml", STAGING);
    const run = site.runOf("/production.yaml", STAGING);
    const { target } = await withFormerHosts(run);
    assert.deepEqual(target.nodes.map(({ host }) => host), [STAGING, PRODUCTION]);
    assert.deepEqual(givenUpEarlier(run, "new").map(({ host }) => host), [PRODUCTION]);
  },
);

besideProduction("a copy that lacks only its metrics says how to confirm it", async (site) => {
  site.hosts[STAGING] = serving("staging", STAGING, withCopyName([], "name"));
  const run = site.runOf("/staging.yaml", STAGING);
  const state = ownershipState(run, { seen: await viewOf(run).observe() });
  assert.match(JSON.stringify(state), /`metrics:`.*confirmedCopy: name/);
});

besideProduction("a watch that moves to a copy's directory no longer counts as production's", ({ root }) => {
  const dirs = [root, `${root}/clusters/kv@0123abcd`];
  using presence = new WatchPresence(5);
  for (const dir of dirs) presence.announce(dir, "kv");
  assert.deepEqual(dirs.map((dir) => runningWatch(dir, "kv")?.intervalMs), [undefined, 5]);
});

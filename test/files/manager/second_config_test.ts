/** A copy of production's config names another host, and uses the same state directory. */
import assert from "node:assert/strict";
import { viewOf } from "../../../src/engine/view/view.ts";
import { givenUpEarlier, withFormerHosts } from "../../../src/manager/former_hosts/mod.ts";
import { ownershipState } from "../../../src/manager/former_hosts/protection.ts";
import { SuccessionOfCluster } from "../../../src/manager/former_hosts/succession.ts";
import { alertKeyOf, inOwnState, recordingCluster } from "../../../src/manager/own_cluster.ts";
import { ownerRecord } from "../../../src/manager/own_state/owner.ts";
import { isUnconfirmedCopy, withCopyName } from "../../../src/model/policy/unconfirmed_copy.ts";
import { bootstrapObjections } from "../../../src/rules/identity/s01_bootstrap.ts";
import { runningWatch, WatchPresence } from "../../../src/state/watch_presence.ts";
import { unreachable } from "../../unit/core_samples.ts";
import { besideProduction, memberAt, PRODUCTION, serving, type Site, STAGING, stopped } from "./site.ts";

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
  const state = await ownershipState(run, { seen: await viewOf(run).observe() });
  assert.match(JSON.stringify(state), /`metrics:`.*confirmedCopy: name/);
});

besideProduction("a watch that moves to a copy's directory no longer counts as production's", ({ root }) => {
  const dirs = [root, `${root}/clusters/kv@0123abcd`];
  using presence = new WatchPresence(5);
  for (const dir of dirs) presence.announce(dir, "kv");
  assert.deepEqual(dirs.map((dir) => runningWatch(dir, "kv")?.intervalMs), [undefined, 5]);
});

besideProduction(
  "a further cluster is recorded at its first quorum, even if that run never ends",
  async (site) => {
    site.hosts[STAGING] = serving("staging", STAGING);
    const run = await inOwnState(site.runOf("/staging.yaml", STAGING), true);
    const killed = recordingCluster(
      async (observed) => {
        await observed.outside.beforeStoring?.(await viewOf(observed).observe());
        throw new Error("killed");
      },
      0,
      assert.fail,
    );
    await assert.rejects(killed(run, () => {}), /killed/);
    assert.equal(ownerRecord(run.stateDir ?? "", "kv").read().value?.clusterId, "staging");
    assert.equal(ownerRecord(site.root, "kv").read().value?.clusterId, "production");
  },
);

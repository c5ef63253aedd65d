/** The service has failed over to STAGING. Then its config names the first host again. */
import assert from "node:assert/strict";
import { viewOf } from "../../../src/engine/view/view.ts";
import { withFormerHosts } from "../../../src/manager/former_hosts/mod.ts";
import type { ClusterEvidence } from "../../../src/manager/former_hosts/old_cluster.ts";
import { SuccessionOfCluster } from "../../../src/manager/former_hosts/succession.ts";
import type { Lineage } from "../../../src/model/history/old_cluster.ts";
import { fileStore } from "../../../src/state/store.ts";
import { empty, unreachable } from "../../unit/core_samples.ts";
import { besideProduction, memberAt, PRODUCTION, serving, type Site, STAGING, stopped } from "./site.ts";

const CONFIG = "/production.yaml";

async function failOver(site: Site): Promise<void> {
  site.hosts[PRODUCTION] = unreachable;
  await site.restore(CONFIG, PRODUCTION, [PRODUCTION]);
  site.hosts[STAGING] = serving("new", STAGING, ["production"]);
  await site.apply(CONFIG, STAGING);
  const store = fileStore(site.root, "kv");
  await store.writeMemory({ ...await store.readMemory(), clusterId: "new", former: ["production"] });
  site.hosts[PRODUCTION] = stopped(serving("production", PRODUCTION));
}

async function judged(
  site: Site,
  host: string,
  snapshot?: ClusterEvidence["snapshot"],
  gone: readonly string[] = [],
): Promise<Lineage & { readonly replaced: readonly string[] | undefined }> {
  const run = site.runOf(CONFIG, host);
  const succession = new SuccessionOfCluster(run, run.origin ?? assert.fail(), { gone, snapshot });
  const lineage = await succession.judge(await viewOf(run).observe());
  assert.ok("kind" in lineage);
  return { ...lineage, replaced: succession.withPredecessor({ attempts: {} }).former };
}

besideProduction("the time of a replacement is recorded before it begins", async (site) => {
  const before = Date.now();
  await failOver(site);
  const { oldId, atMs = 0 } = (await fileStore(site.root, "kv").readMemory()).replacement ?? {};
  assert.ok(oldId === "production" && atMs >= before);
});

besideProduction("a reverted config learns whether the successor serves", async (site) => {
  await failOver(site);
  const statesWith = async (host: string): Promise<unknown> =>
    (await withFormerHosts(site.runOf(CONFIG, host))).target.unlistedCluster?.hosts.map(({ state }) => state);
  assert.deepEqual([await statesWith(PRODUCTION), await statesWith(STAGING)], [["serves"], undefined]);
  site.hosts[STAGING] = unreachable;
  assert.deepEqual(await statesWith(PRODUCTION), ["silent"]);
});

besideProduction(
  "a recovery of the replaced cluster is a copy, unless its successor is given up",
  async (site) => {
    await failOver(site);
    const beside = await judged(site, PRODUCTION);
    assert.deepEqual([beside.kind, beside.oldId, beside.replaced], ["copy", "new", ["production"]]);
    site.hosts[STAGING] = unreachable;
    assert.equal((await judged(site, PRODUCTION)).kind, "copy");
    const { kind, oldId } = await judged(site, PRODUCTION, undefined, [STAGING]);
    assert.deepEqual([kind, oldId], ["successor", "new"]);
  },
);

besideProduction(
  "a restore of the replaced cluster's snapshot on its emptied host is a copy",
  async (site) => {
    await failOver(site);
    site.hosts[PRODUCTION] = empty;
    for (const clusterId of ["production", undefined]) {
      const { kind, oldId } = await judged(site, PRODUCTION, { members: [memberAt(PRODUCTION)], clusterId });
      assert.deepEqual([kind, oldId], ["copy", "new"]);
    }
  },
);

besideProduction(
  "after an unfinished recovery, only its manifest makes another host's snapshot the own",
  async (site) => {
    site.hosts[PRODUCTION] = stopped(serving("recovered", PRODUCTION, ["production"]));
    const isCopyWith = async (clusterId: string | undefined): Promise<boolean> =>
      (await judged(site, PRODUCTION, { members: [memberAt("192.0.2.3")], clusterId })).copyName !==
        undefined;
    assert.deepEqual(
      [await isCopyWith(undefined), await isCopyWith("other"), await isCopyWith("production")],
      [true, true, false],
    );
  },
);

/** Machines are cloned beside a running cluster. The clones' config has the same service name, and uses the same manager. */
import assert from "node:assert/strict";
import { until } from "../../hosts/mod.ts";
import { Monitors } from "../ceph_kit.ts";
import { Controllers } from "../kafka_kit.ts";
import { Site } from "../kit.ts";
import { configOf, isRetired } from "../machines/kit.ts";
import { type Managed, THREE } from "../managed.ts";
import { releaseTest } from "../scope.ts";
import { Ensemble } from "../zookeeper_kit.ts";
import { clone, countConnections, notedOnClone } from "./kit.ts";

const LAB = `clones${Deno.pid}`;
const LIMIT_MS = 480_000;

const services = [
  { name: "etcd", up: () => Site.up(LAB, { hosts: 6, etcd: "3.5" }) },
  { name: "ZooKeeper", up: () => Ensemble.up(LAB, 6) },
  { name: "Ceph", up: () => Monitors.up(LAB, 6) },
  { name: "Kafka", up: () => Controllers.up(LAB, 6, "4.4"), options: { unofficialRecovery: true } },
];

for (const { name, up, options = {} } of services) {
  releaseTest(`clones of ${name} never act as the original's members`, async (context) => {
    await using site: Managed = await up();
    const { lab } = site;
    const settings = { policy: { deadAfter: "5s" }, options };
    const latchOf = (host: string, key: string): Promise<string> =>
      lab.must(host, `sed -n s/^${key}=//p /var/lib/quorate/*/latch`);
    const production = configOf(site, "n1 n2 n3", settings);
    await site.applied(production, LIMIT_MS);
    await until("a write is acknowledged", () => site.note("n1", "before"));

    await context.step("a cloned cluster is recovered beside the original", async () => {
      await clone(site, "n1", "n4");
      await clone(site, "n2", "n5");
      const ofProduction = async (): Promise<string> => (await site.revisions()).replace(/^n4: [^]*/m, "");
      const before = await ofProduction();
      const copy = configOf(site, "n1=n4 n2=n5", settings);
      assert.match(await site.prints(copy, 4, "apply"), /may be a copy/);

      const connections = await countConnections(site, ["n4", "n5"], THREE);
      assert.match(await site.prints(copy, 0, `recover ${site.service} --yes-lose-writes`), /only a copy/);
      await site.applied(copy, LIMIT_MS);
      await until("the original acknowledges a write", () => site.note("n1", "after"));

      const keys = await notedOnClone(site, "n5", "n2");
      assert.deepEqual([keys.has("before"), keys.has("after")], [true, false]);
      assert.notEqual(await latchOf("n4", "clusterId"), await latchOf("n1", "clusterId"));
      assert.equal(await connections(), 0, "connections from the copy to the original");
      assert.equal(await ofProduction(), before);
      await site.exits(production, 0, "status --check");
      await Promise.all(["n4", "n5"].map((host) => lab.kill(host)));
    });

    await context.step("a clone gets the line of its original while that runs", async () => {
      const formerId = await latchOf("n3", "memberId");
      await clone(site, "n3", "n6");
      const moved = configOf(site, "n1 n2 n3=n6", settings);
      // The clone has the original's node.id, which two running controllers cannot share.
      if (site instanceof Controllers) {
        await until("apply asks for the original to be stopped", async () => {
          const { out, err } = await site.quorate(moved, "apply");
          return /stop\s+the\s+controller\s+on\s+n3-old/.test(out + err);
        }, 120_000);
        await site.mustBe(...THREE);
        await lab.must("n3", `systemctl stop ${site.unit}`);
      }
      await site.applied(moved, 240_000);
      assert.notEqual(await latchOf("n6", "memberId"), formerId);
      assert.ok(await isRetired(site, "n3"));
      assert.ok((await site.noted("n1")).has("before"));
    });
  });
}

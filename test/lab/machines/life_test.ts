/**
 * A cluster is built by hand and adopted. One machine is reinstalled, and then all three are replaced. The config never lists
 * a host that is not a member.
 */
import assert from "node:assert/strict";
import { until } from "../../hosts/mod.ts";
import { Bystander } from "../bystander.ts";
import { Monitors } from "../ceph_kit.ts";
import { Site } from "../kit.ts";
import { THREE } from "../managed.ts";
import { CephManual } from "../manuals/ceph.ts";
import { EtcdManual } from "../manuals/etcd.ts";
import { KafkaManual } from "../manuals/kafka.ts";
import type { Manual } from "../manuals/manual.ts";
import { ZooKeeperManual } from "../manuals/zookeeper.ts";
import { chosenJobs, furtherTest } from "../scope.ts";
import { changeMachineId, configOf, isRetired, mustRefuse } from "./kit.ts";

const LAB = `life${Deno.pid}`;
const LIMIT_MS = 240_000;

interface Beginning {
  up(): Promise<Manual>;
  /** The members at the adoption. If the manual begins with one member, Quorate adds the others. */
  readonly adopted: readonly string[];
}

const services: Readonly<Record<string, Beginning>> = {
  "etcd": { up: () => EtcdManual.up(LAB, 6, "3.7"), adopted: THREE },
  "zookeeper": { up: () => ZooKeeperManual.up(LAB, 6, "dynamic", "3.10"), adopted: THREE },
  "ceph-mon": { up: () => CephManual.up(LAB, 6, { base: "forky" }), adopted: ["n1"] },
  "kafka-kraft": { up: () => KafkaManual.up(LAB, 6, "4.4"), adopted: ["n1"] },
};

for (const [name, { up, adopted }] of chosenJobs(services)) {
  furtherTest(
    `apply repairs a reinstalled machine of ${name}, and replaces all machines`,
    async (context) => {
      await using manual = await up();
      const { site, lab } = manual;
      const [bystander] = await Promise.all([Bystander.beside(site), manual.adopt(adopted)]);
      const latchedId = (host: string): Promise<string> =>
        lab.must(host, "grep ^memberId= /var/lib/quorate/*/latch");
      const apply = (lines: string): Promise<void> => site.applied(configOf(site, lines), LIMIT_MS);
      const written: string[] = [];
      const step = async (title: string, host: string, play: () => Promise<void>): Promise<void> => {
        const key = `key${written.length}`;
        await until("a write is acknowledged", () => site.note(host, key));
        written.push(key);
        assert.ok(await context.step(title, play));
        await bystander.mustBeUnchanged();
      };
      await apply("n1 n2 n3");
      const client = await site.client?.("n1");

      await step("a new manager repairs a reinstalled host", "n1", async () => {
        const formerId = await latchedId("n3");
        await lab.freshDisk("n3");
        await changeMachineId(site, "n3");
        await manual.install("n3");
        site.forget();
        await apply("n1 n2 n3");
        await site.mustBe(...THREE);
        assert.notEqual(await latchedId("n3"), formerId);
      });

      await step("the line of a running host is replaced", "n1", async () => {
        await apply("n1 n2 n4");
        assert.ok(await isRetired(site, "n3"));
        await mustRefuse(site, configOf(site, "n1 n2 n3"), /n3 has left this cluster before/);
      });

      await step("the line of a dead host is replaced", "n4", async () => {
        await lab.kill("n2");
        await apply("n1 n5 n4");
      });

      // Quorate does not edit ceph.conf, which still lists only n1.
      if (manual instanceof CephManual) await manual.list(["n4", "n5"], ["n6"]);

      const last = "n1=n6 n5 n4";
      await step(
        "a new machine takes the name of a dead one",
        "n4",
        async () => {
          await lab.kill("n1");
          await site.leader(["n4", "n5"]);
          await apply(last);
        },
      );

      await step("two old machines boot together, accept no write, and are retired", "n6", async () => {
        await Promise.all([lab.boot("n1"), lab.boot("n2")]);
        // Skip this for Ceph, whose client would follow an old monitor to the current monitors.
        if (!(site instanceof Monitors)) {
          assert.ok(!await site.note("n2", "stale"));
        }
        await until("n1 and n2 are retired", async () => {
          await apply(last);
          return await isRetired(site, "n1") && await isRetired(site, "n2");
        }, LIMIT_MS);
        await site.exits(configOf(site, last), 0, "wait --timeout 1m");
      });

      // The drivers of etcd and Ceph compare the members' names, and the other drivers compare addresses.
      if (site instanceof Site) assert.equal((await site.members("n6")).length, 3);
      else await site.mustBe("n4", "n5", site instanceof Monitors ? "n1" : "n6");
      const kept = await site.noted("n6");
      assert.deepEqual(written.filter((key) => !kept.has(key)), []);
      await client?.judged(["n4", "n5", "n6"]);
      await bystander.mustBeSteady();
    },
  );
}

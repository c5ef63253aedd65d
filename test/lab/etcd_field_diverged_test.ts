/** A member whose data has diverged is found in every version, also under load, and its data never spreads. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { counts, diverge, enablePasswords, KEYS, THREE } from "./etcd_field_kit.ts";
import { Site } from "./kit.ts";
import { furtherTest, rotating } from "./scope.ts";

furtherTest(
  "under a writer, a diverged leader goes first, and two replacements lose no write",
  async (test) => {
    await using site = await Site.up("etcd-diverged", { hosts: 4, etcd: "3.5" });
    await site.formed(THREE);

    await test.step("members with the same data are never reported as diverged", async () => {
      await using writer = await site.driver.writer(0);
      await writer.goesOn("at first");
      const four = site.config([...THREE, "n4"]);
      for (let i = 0; i < 15; i++) {
        const revision = /"revision":(\d+)/.exec((await site.etcdctl("n1", "get x -w json")).out)?.[1];
        const compaction = site.etcdctl("n1", `compact ${revision}`);
        assert.doesNotMatch(
          await site.prints(four, 0, "plan"),
          /has diverged|different data|not be compared/,
        );
        await compaction;
      }
    });

    await diverge(site, "n3", "n1", "lost");
    await site.lead("n3", THREE);
    await using writer = await site.driver.writer(0);
    await writer.goesOn("with a diverged leader");

    await test.step("no member of the majority is replaced", async () => {
      await site.refuses(site.config(["n4", "n2", "n3"]), "S27", /data of n3 has diverged/);
    });

    await test.step("the diverged leader is replaced first, although another member leaves too", async () => {
      await site.lab.add("n5");
      const config = site.config(["n4", "n2", "n5"]);
      const { err } = await site.apply(config);
      assert.doesNotMatch(err, /snapshot on n3/);
      await site.mustBe("n4", "n2", "n5");
      assert.deepEqual(await counts(site, ["n4", "n2", "n5"], "lost"), [KEYS, KEYS, KEYS]);
      await writer.judged(["n5"]);
    });
  },
);

for (const etcd of rotating(["3.5", "3.6", "3.7", "3.4"])) {
  furtherTest(`etcd ${etcd} with TLS and passwords: a changed value is found by its hash`, async () => {
    await using site = await Site.up("etcd-diverged", { hosts: 3, etcd, tls: true });
    const env = { ETCD_BCRYPT_COST: "4" };
    await site.formed(THREE, { options: { env } });
    const options = { env, ...await enablePasswords(site) };
    await site.put("n1", "key", "the-right-value");
    // Set up an idle cluster that is compacted at its current revision, and in which one member has restarted
    // since.
    const revision = /"revision":(\d+)/.exec((await site.etcdctl("n1", "get x -w json")).out)?.[1];
    assert.equal((await site.etcdctl("n1", `compact --physical ${revision}`)).code, 0);
    await site.lab.must(
      "n3",
      "systemctl stop etcd && cd /var/lib/etcd/default/member/snap && sed -i s/the-right-value/the-wrong-value/g db && " +
        "systemctl start etcd",
    );
    await site.serving("n3");
    await site.lead("n3", THREE);
    await site.refuses(
      site.config(["n2", "n3"], { options }),
      "S27",
      /data of n3 has diverged.*\s+.*hash/,
    );
    await site.applied(site.config(["n1", "n2"], { options }));
    await site.applied(site.config(THREE, { options }));
    assert.equal(await site.get("n3", "key"), "the-right-value");
  });
}

furtherTest("the advice of the alarm CORRUPT leads to a healthy cluster", async () => {
  await using site = await Site.up("etcd-diverged", { hosts: 3, etcd: "3.5" });
  const config = await site.formed(THREE, {
    options: { env: { ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: "20s" } },
  });
  await diverge(site, "n3", "n1", "lost");
  // etcd compares hashes at the leader's revision, and skips a member that does not have it.
  await site.lead("n3", THREE);
  await until(
    "the alarm",
    async () => (await site.etcdctl("n1", "alarm list")).out.includes("CORRUPT"),
    90_000,
  );
  assert.match(await site.prints(config, 3, "apply -v"), /quorate rebuild metadata NODE/);
  await site.prints(config, 5, "rebuild metadata n3");
  await site.etcdctl("n1", "alarm disarm");
  await site.applied(config);
  await site.put("n3", "after", "v");
  assert.deepEqual(await counts(site, THREE, "lost"), [KEYS, KEYS, KEYS]);
});

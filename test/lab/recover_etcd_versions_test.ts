/**
 * Recovers a cluster from one disk on each version of etcd. 3.6 and 3.7 need `etcdutl`, and have another log
 * format. recover_command_test.ts covers the failure cases.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest, rotating } from "./scope.ts";

for (const etcd of rotating(["3.6", "3.7", "3.5", "3.4"])) {
  furtherTest(`etcd ${etcd} is recovered from one disk`, async (test) => {
    await using site = await Site.up("again", { hosts: 3, etcd });
    const { lab } = site;
    const config = site.config(["n1", "n2", "n3"], { policy: { deadAfter: "0s", stabilize: "0s" } });
    const lost = ["n2", "n3"];
    let off = lost;
    const recover = (...args: readonly string[]) =>
      site.quorate(
        config,
        "recover",
        "metadata",
        "--yes-lose-writes",
        ...off.flatMap((h) => ["--gone", h]),
        ...args,
      );
    await site.apply(config);
    // The value has more bytes than the log has entries, so the test fails if its length is mistaken for an
    // index.
    await site.put("n1", "early", "x".repeat(1000));
    await Promise.all(lost.map((host) => lab.kill(host)));

    if (etcd !== "3.4" && etcd !== "3.5") {
      await test.step("without etcdutl nothing is fenced", async () => {
        await lab.must("n1", "mv /usr/bin/etcdutl /root/");
        const { code, err } = await recover();
        assert.equal(code, 3, err);
        assert.match(err, /recover would fail on n1: no working etcdutl/);
        const untouched = "systemctl is-active etcd && [ ! -e /var/lib/quorate/metadata/fenced ]";
        assert.equal(await lab.must("n1", untouched), "active");
        await lab.must("n1", "mv /root/etcdutl /usr/bin/");
      });
    }

    await test.step("recover keeps every write of the remaining disk", async () => {
      const { code, err } = await recover();
      assert.equal(code, 5, err);
      assert.equal(await site.get("n1", "early"), "x".repeat(1000));
    });

    await test.step(
      "after the recovered voter loses its disk, an operator may recover from an older disk",
      async () => {
        await lab.must("n1", `systemctl stop etcd && rm -rf ${DATA}/member`);
        const none = await recover();
        assert.equal(none.code, 3, none.err);
        assert.match(none.err, /no disk holds usable data of the service/);
        await lab.boot("n2");
        off = ["n3"];
        await until("n2 is seen to have older data", async () => {
          const { code, err } = await recover();
          assert.equal(code, 3, err);
          return /n2 holds data of cluster \w+, which was replaced[^]* --from n2/.test(err);
        }, 30_000);
        const { err } = await recover("--from", "n2");
        assert.match(err, /begins with {2}the disk of n2[^]*ALL WRITES since cluster \w+ was replaced/);
        await site.mustBe("n1", "n2");
        assert.equal(await site.get("n1", "early"), "x".repeat(1000));
      },
    );

    await test.step("the others join when they are back", async () => {
      await Promise.all(off.map((host) => lab.boot(host)));
      await site.applied(config);
      await site.mustBeSteady(config, "n1", "n2", "n3");
    });
  });
}

import assert from "node:assert/strict";
import { until } from "../../hosts/mod.ts";
import { Monitors } from "../ceph_kit.ts";
import { Site } from "../kit.ts";
import { furtherTest } from "../scope.ts";
import { configOf, isRetired } from "./kit.ts";

furtherTest(
  "apply retires the hosts that a recovery has given up, although their lines are deleted",
  async () => {
    await using site = await Site.up(`gone${Deno.pid}`, { hosts: 3, etcd: "3.5" });
    const gone = ["n2", "n3"];
    const before = configOf(site, "n1 n2 n3", { policy: { deadAfter: "5s" } });
    await site.apply(before);
    await site.put("n1", "witness", "kept");
    await Promise.all(gone.map((host) => site.lab.kill(host)));
    await until("the quorum is lost", async () => (await site.quorate(before, "apply")).code === 4);
    await site.exits(before, 5, "recover metadata --yes-lose-writes --gone n2 --gone n3");
    const after = configOf(site, "n1");
    await site.applied(after);

    await Promise.all(gone.map((host) => site.lab.boot(host)));
    await site.serving("n2");
    await until("the old cluster is retired", async () => {
      await site.applied(after);
      return await isRetired(site, "n2") && await isRetired(site, "n3");
    }, 120_000);
    assert.equal(await site.get("n1", "witness"), "kept");
  },
);

furtherTest(
  "apply retires a Ceph host that a recovery has given up, although its name is reused",
  async () => {
    await using site = await Monitors.up(`gone${Deno.pid}`, 3);
    const before = configOf(site, "n1 n2", { policy: { deadAfter: "5s" } });
    await site.apply(before);
    await site.lab.kill("n2");
    await until("the quorum is lost", async () => (await site.quorate(before, "apply")).code === 4);
    await site.exits(before, 5, "recover storage --yes-lose-writes --gone n2");
    const after = configOf(site, "n1 n2=n3");
    await site.applied(after);

    await site.lab.boot("n2");
    await until("the old host is retired", async () => {
      await site.applied(after, 30_000);
      return await isRetired(site, "n2");
    });
    await site.mustBe("n1", "n2");
  },
);

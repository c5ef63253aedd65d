/** A system is reinstalled while its data disk is kept, and a host is replaced during its maintenance. */
import assert from "node:assert/strict";
import { until } from "../../hosts/mod.ts";
import { eachService, KILL, onHosts, PATIENCE_MS, write } from "../each_service.ts";
import { Site } from "../kit.ts";
import { type Managed, THREE } from "../managed.ts";
import { furtherTest } from "../scope.ts";
import { changeMachineId, configOf, isRetired } from "./kit.ts";

const LAB = `kept${Deno.pid}`;

/** Returns the member's data as a tar file in base64. */
async function reinstall(site: Managed): Promise<string> {
  await onHosts(site, ["n3"], KILL);
  const stdin = await site.lab.must("n3", `tar -czP ${site.dataOn("n3")} | base64`);
  await site.lab.freshDisk("n3");
  await changeMachineId(site, "n3");
  return stdin;
}

for (const { name, up } of eachService) {
  furtherTest(`${name}: apply repairs a reinstalled host that has kept its data disk`, async () => {
    await using site = await up(LAB);
    const config = site.config(THREE, { policy: { deadAfter: "1s" } });
    await site.applied(config, PATIENCE_MS);
    await write(site, "kept");
    await site.lab.must("n3", "base64 -d | tar -xzpP", { stdin: await reinstall(site) });
    site.forget();
    await site.applied(config, PATIENCE_MS);
    await site.mustBe(...THREE);
    assert.ok((await site.noted("n3")).has("kept"));
    await onHosts(site, ["n3"], "systemctl is-enabled $unit; ! ls -d $data.quorate-*");
  });
}

furtherTest(
  "apply repairs a disk over a package's default, and replaces a host in maintenance",
  async (test) => {
    await using site = await Site.up(LAB, { hosts: 5, etcd: "3.5" });
    const config = configOf(site, "n1 n2 n3", { policy: { deadAfter: "1s" } });
    await site.applied(config, PATIENCE_MS);

    await test.step("the data disk is mounted after the package has started its default instance", async () => {
      const stdin = await reinstall(site);
      await site.lab.must(
        "n3",
        "systemctl enable -q --now etcd; mkdir /root/disk; base64 -d | tar -xzpC /root/disk",
        {
          stdin,
        },
      );
      await site.lab.must(
        "n3",
        "chown etcd: /root/disk/var/lib/etcd; mount --bind /root/disk/var/lib/etcd /var/lib/etcd",
      );
      await until("status promises the repair", async () => {
        return /^Next .*\n? *quorate apply/m.test((await site.quorate(config, "status")).out);
      }, 60_000);
      await site.applied(config, PATIENCE_MS);
      await site.mustBe(...THREE);
    });

    await test.step("the line of a host in maintenance is replaced", async () => {
      await site.exits(config, 0, "maintain n3");
      await site.reaches(configOf(site, "n1 n2 n4"), "n1", "n2", "n4");
      assert.ok(await isRetired(site, "n3"));
    });

    await test.step("a new machine takes the name of a host in maintenance", async () => {
      await site.exits(configOf(site, "n1 n2 n4"), 0, "maintain n4");
      await site.apply(configOf(site, "n1 n2 n4=n5"));
      assert.ok(await isRetired(site, "n4"));
      await write(site, "replaced", "n5");
    });
  },
);

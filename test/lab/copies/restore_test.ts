/** Production's backup is restored on other hosts: first as a rehearsal, and then after the loss of production's site. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { until } from "../../hosts/mod.ts";
import { Site } from "../kit.ts";
import { configOf, isRetired } from "../machines/kit.ts";
import { editConfig, THREE } from "../managed.ts";
import { releaseTest } from "../scope.ts";
import { countConnections } from "./kit.ts";

releaseTest("a restore on other hosts changes only the hosts that the operator gives up", async (context) => {
  await using site = await Site.up(`rehearse${Deno.pid}`, { hosts: 4, etcd: "3.7" });
  const { lab } = site;
  const [published, backups] = [`${lab.dir}/endpoints`, `${lab.dir}/backups`];
  const withTargets = (lines: string): string =>
    editConfig(
      configOf(site, lines, { policy: { backup: { dir: backups } } }),
      (service) => service.publish = [{ format: "text", file: published }],
    );
  const targets = async (): Promise<string> =>
    (await lab.exec(["grep", "-rc", "", backups])).stdout +
    Deno.readTextFileSync(published);
  const ofProduction = async (): Promise<string> => (await site.revisions()).replace(/^n4: [^]*/m, "");

  const production = withTargets("n1 n2 n3");
  await site.applied(production);
  await site.put("n1", "witness", "kept");
  await site.exits(production, 0, "backup metadata");

  await context.step("a rehearsal leaves production and its targets alone", async () => {
    const before = [await ofProduction(), await targets()];
    const connections = await countConnections(site, ["n4"], THREE);
    const rehearsal = withTargets("n1=n4");
    const output = await site.prints(rehearsal, 0, "restore metadata --foreign --yes-lose-writes");
    assert.match(output, /only a copy/);
    await site.applied(rehearsal);
    assert.equal(await site.get("n4", "witness"), "kept");
    // The newest backup under this service name now belongs to the copy. The later restore must not choose
    // it.
    await site.put("n4", "witness", "changed in the copy");
    await site.exits(rehearsal, 0, "backup metadata");

    assert.deepEqual([await ofProduction(), await targets()], before);
    assert.equal(await connections(), 0, "connections from the copy to production");
    await site.mustBeSteady(production);

    const { out } = await site.quorate(rehearsal, "status");
    const [, name] = /confirmedCopy:\s+(\w+)/.exec(out) ?? assert.fail(out);
    const ownList = `${lab.dir}/endpoints-of-copy`;
    editConfig(rehearsal, (service) => {
      service.publish[0].file = ownList;
      service.confirmedCopy = name;
    });
    assert.ok(!existsSync(ownList));
    await site.applied(rehearsal);
    assert.ok(Deno.readTextFileSync(ownList).includes(site.address("n4")));
    await lab.must("n4", "systemctl stop etcd");
  });

  await context.step(
    "after the loss of the site, a host that was given up is fenced when it returns",
    async () => {
      await Promise.all(THREE.map((host) => lab.kill(host)));
      // The host of the rehearsal still has the copy.
      const successor = withTargets("n1=n4");
      const gone = ["n1", "n2"].map((host) => `--gone ${site.address(host)}`).join(" ");
      const output = await site.prints(successor, 0, `restore metadata --foreign --yes-lose-writes ${gone}`);
      assert.match(output, /left alone +n3/);
      await site.applied(successor);
      assert.equal(await site.get("n4", "witness"), "kept");
      assert.ok(Deno.readTextFileSync(published).includes(site.address("n4")));

      await Promise.all(THREE.map((host) => lab.boot(host)));
      await site.serving("n2");
      await until("the hosts that were given up are fenced", async () => {
        await site.applied(successor);
        return await isRetired(site, "n1") && await isRetired(site, "n2");
      }, 180_000);
      assert.ok(!await isRetired(site, "n3"), "nobody has given up n3");
    },
  );
});

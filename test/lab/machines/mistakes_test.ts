/** Mistakes that look like the replacement or the reinstallation of a machine. */
import assert from "node:assert/strict";
import { Site } from "../kit.ts";
import { THREE } from "../managed.ts";
import { furtherTest } from "../scope.ts";
import { changeMachineId, configOf, isRetired, mustRefuse } from "./kit.ts";

furtherTest("apply removes no member and loses no data because of a mistake", async (context) => {
  await using site = await Site.up(`mistakes${Deno.pid}`, { hosts: 5, etcd: "3.5" });
  const { lab } = site;
  const config = configOf(site, "n1 n2 n3");
  const refuses = (lines: string, evidence: RegExp): Promise<void> =>
    mustRefuse(site, configOf(site, lines), evidence);
  const mount = "mount --bind /srv/disk /var/lib/etcd";
  await lab.must("n2", `mkdir -p /srv/disk /var/lib/etcd; mount -t tmpfs disk /srv/disk; ${mount}`);
  await site.apply(config);
  await site.put("n1", "witness", "kept");

  await context.step("latches of an earlier release get their roster without a restart", async () => {
    const processes = await lab.each(THREE, "pidof etcd");
    await lab.each(THREE, "sed -i /^roster=/d /var/lib/quorate/*/latch");
    await site.apply(config);
    await lab.each(THREE, "grep -q '^roster=.*/ /var/lib/etcd' /var/lib/quorate/*/latch");
    assert.deepEqual(await lab.each(THREE, "pidof etcd"), processes);
    await site.mustBeSteady(config);
  });

  await context.step("a truncated config", () => refuses("n1 n2", /the file may be incomplete/));

  await context.step("a mistyped address, with and without a machine behind it", async () => {
    await refuses("n1 n2 n3=n4", /new address of n3 may be a mistake/);
    await lab.kill("n5");
    await lab.must("n3", "systemctl stop etcd");
    await refuses("n1 n2 n3=n5", /only when n3 can be reached/);
    await lab.boot("n5");
    await site.converges(config, ...THREE);
  });

  await context.step("an explicit removeUnfenced: false", async () => {
    await mustRefuse(site, configOf(site, "n1 n2 n4", { policy: { removeUnfenced: false } }), /"S17"/);
  });

  await context.step(
    "a disk that is not mounted, on a host without marks and without a line in fstab",
    async () => {
      const id = await site.memberId("n2");
      await lab.must("n2", "systemctl stop etcd; umount /var/lib/etcd; rm -r /var/lib/quorate");
      await site.serving("n1");
      await refuses("n1 n2 n3", /a disk at \/var\/lib\/etcd, which is not mounted/);
      await lab.must("n2", mount);
      await site.converges(config, ...THREE);
      assert.equal(await site.memberId("n2"), id);
    },
  );

  await context.step("a second manager with a stale config, and then with a reverted one", async () => {
    const replaced = configOf(site, "n1 n2 n4");
    assert.match(await site.prints(replaced, 0, "plan"), /replace n3/);
    await site.converges(replaced, "n1", "n2", "n4");
    site.forget();
    await refuses("n1 n2 n3", /not on any node in the config/);
    await site.apply(replaced);
    await refuses("n1 n2 n3", /n3 has left this cluster before/);
    assert.ok(await isRetired(site, "n3"));
  });

  await context.step("an old address that belongs to another machine", async () => {
    await lab.freshDisk("n4");
    await changeMachineId(site, "n4");
    const process = await lab.must("n4", "systemctl start etcd && etcdctl put other data >&2 && pidof etcd");
    await site.converges(configOf(site, "n1 n2 n5"), "n1", "n2", "n5");
    await site.apply(configOf(site, "n1 n2 n5"));
    assert.equal(
      await lab.must("n4", "test ! -e /var/lib/quorate -a ! -e /run/quorate && pidof etcd"),
      process,
    );
  });

  assert.equal(await site.get("n1", "witness"), "kept");
});

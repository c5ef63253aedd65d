/** A program that was exchanged under a running member: its next start would be an upgrade that nobody decided about. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";

const three = ["n1", "n2", "n3"];

Deno.test("a restart for settings is no upgrade by the way, and status tells what is installed", async () => {
  await using site = await Site.up("exchanged", { hosts: 3, etcd: "3.5" });
  await site.formed(three);
  await site.lab.installEtcd("n2", "3.7");
  const slower = site.config(three, { options: { env: { ETCD_HEARTBEAT_INTERVAL: "150" } } });

  const status = await site.quorate(slower, "status");
  assert.match(
    status.out,
    /n2: etcd 3\.5\.\d+ is running, but 3\.7\.\d+ is installed: the next start is an upgrade/,
  );
  // The others are configured first, hence 5; 3.6 comes before 3.7.
  const refused = await site.apply(slower, 5);
  assert.match(refused.err, /S22 +minor versions in a cluster must not differ by more than one/);
  await site.mustBe(...three);
  assert.match(await site.lab.must("n2", "readlink /proc/$(pidof etcd)/exe"), /etcd/);

  await site.lab.installEtcd("n2", "3.5");
  await site.applied(slower);
  await site.mustBeSteady(slower, ...three);
});

/** `plan` lists the reboots of `policy.reboot`. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

furtherTest("a plan lists the hosts that policy.reboot will reboot", async () => {
  await using site = await Site.up("planreboots", { hosts: 3, etcd: "3.5" });
  const members = ["n1", "n2", "n3"];
  const planWith = async (policy: object) =>
    (await site.quorate(site.config(members, { policy }), "plan")).out;
  await site.formed(members);
  await site.lab.must("n2", "touch /run/reboot-required");
  const planned = await planWith({ reboot: { window: "02:00-05:00" } });
  assert.deepEqual(planned.match(/reboot n\d.*UTC/g), ["reboot n2 in the window 02:00-05:00 UTC"]);
  assert.match(planned, /reboots are due[^]*no changes except reboots/);
  assert.doesNotMatch(await planWith({}), /reboot/);
});

/**
 * Tests `policy.allow` on real hosts: which changes it blocks, what the operator is told, and the approval.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { DATA, Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherStep } from "./scope.ts";

Deno.test("policy.allow holds back the work that it does not list", async (test) => {
  await using site = await Site.up("allowed", { hosts: 4 });
  const { lab } = site;
  const alerts = `${lab.dir}/alerts`;
  const config = await site.formed(THREE);
  const set = (policy: object) => editConfig(config, (service) => Object.assign(service.policy, policy));
  editConfig(config, (_, all) => all.alerts = { command: ["/bin/sh", "-c", `cat >>${alerts}`] });
  const sent = () => Deno.readTextFileSync(alerts).trim().split("\n").map((line) => JSON.parse(line));
  const follower = (await site.etcdctl("n3", "endpoint status")).out.split(", ")[4] === "true" ? "n2" : "n3";

  await test.step("with an empty list, a stopped member is reported once, and stays stopped", async () => {
    set({ allow: [] });
    await lab.must(follower, "systemctl stop etcd");
    await site.apply(config, 3);
    await site.apply(config, 3);
    assert.equal((await lab.on(follower, "systemctl is-active etcd")).stdout.trim(), "inactive");
    assert.equal(sent().length, 1);
    assert.match(JSON.stringify(sent()), /quorate apply metadata --allow restart/);
    assert.match(await site.prints(config, 0, "journal"), /would restart unhealthy member n/);
    await site.exits(config, 3, "status --check");
    assert.match(await site.prints(config, 0, "plan --allow all"), /1 change pending/);
  });

  await test.step("--allow approves it for one run", async () => {
    await site.exits(config, 3, "apply --allow add");
    await site.exits(config, 0, "apply --allow restart");
    await site.mustBe(...THREE);
  });

  await furtherStep(test, "a listed repair runs beside a replacement that is not listed", async () => {
    set({ allow: ["restart", "rejoin"] });
    await lab.must(follower, `systemctl stop etcd && rm -rf ${DATA}/member`);
    editConfig(config, (service) => service.members = ["n4", "n2", "n3"]);
    assert.match(await site.prints(config, 5, "apply"), /--allow add,remove/);
    await site.mustBe(...THREE);
    editConfig(config, (service) => service.members = THREE);
  });

  await furtherStep(test, "an operator's request needs no approval", async () => {
    set({ allow: [] });
    await site.exits(config, 0, `rebuild metadata ${follower}`);
    await site.exits(config, 0, `maintain ${follower}`);
    await site.exits(config, 0, `maintain ${follower} --done`);
    await site.mustBe(...THREE);
  });

  await furtherStep(test, "an unattended reboot is held back", async () => {
    const boot = await site.bootId("n1");
    const hour = new Date().getUTCHours();
    const at = (offset: number) => `${String((hour + offset + 24) % 24).padStart(2, "0")}:00`;
    set({ allow: ["restart"], reboot: { window: `${at(-1)}-${at(2)}` } });
    await lab.must("n1", "touch /run/reboot-required");
    await site.quorate(config, "apply");
    assert.match(await site.prints(config, 0, "journal"), /would reboot n1/);
    assert.equal(await site.bootId("n1"), boot);
    await site.mustBe(...THREE);
    await lab.must("n1", "rm /run/reboot-required");
    editConfig(config, (service) => delete service.policy.reboot);
  });

  await furtherStep(
    test,
    "a stopped cluster counts as a lost quorum until its start is approved",
    async () => {
      set({ allow: [] });
      for (const host of THREE) await lab.must(host, "systemctl stop etcd");
      assert.match(await site.prints(config, 4, "apply"), /--allow restart/);
      await site.exits(config, 0, "apply --allow restart");
      await site.mustBe(...THREE);
    },
  );

  await furtherStep(test, "a spare waits for approval", async () => {
    editConfig(config, (service) => service.spares = ["n4"]);
    set({ replaceAfter: "2s" });
    await lab.kill("n1");
    const asks = async () => /--allow spare/.test(await site.prints(config, 3, "apply"));
    await until("the replacement is due", asks, 180_000);
    await site.exits(config, 0, "apply --allow spare");
    await site.mustBe("n2", "n3", "n4");
  });
});

/** On real hosts, `plan` predicts what `apply` does first, and neither relies on evidence that has expired. */
import assert from "node:assert/strict";
import { DATA, Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const SETTINGS = "/etc/default/etcd";

/** Asserts that both commands begin with the same change, or that both make none, and returns its case. */
async function agreedCase(site: Site, config: string): Promise<string | undefined> {
  const planned = await site.quorate(config, "plan", "-o", "json");
  const applied = await site.quorate(config, "apply", "-o", "json");
  const [change] = JSON.parse(planned.out).services[0].changes;
  const events = applied.out.trim().split("\n").map((line) => JSON.parse(line));
  const started = events.find(({ event }) => event === "changeStarted");
  assert.equal(started?.case, change?.case, planned.out + applied.out);
  assert.equal(applied.code, change === undefined ? planned.code : 0, applied.out);
  return change?.case;
}

furtherTest("plan and apply choose the same change for each fault of an etcd member", async (test) => {
  await using site = await Site.up("plan-agrees", { hosts: 3, etcd: "3.5" });
  const config = await site.formed(THREE, { options: { env: { ETCD_ELECTION_TIMEOUT: "3000" } } });
  const { lab } = site;

  await test.step("the election after the loss of the leader is no outage", async () => {
    await lab.must(await site.leader(THREE), "systemctl kill -s KILL etcd; systemctl stop etcd");
    assert.equal(await agreedCase(site, config), "repairCrashed");
  });
  await test.step("the error of a start expires when the settings change", async () => {
    const host = await site.follower();
    await lab.must(host, `echo ETCD_SNAPSHOT_COUNT=many >>${SETTINGS}; ! systemctl restart etcd`);
    assert.match((await site.quorate(config, "status", "-o", "json")).out, /"isFatal": true/);
    // Sleep first, because systemd reports the time of the failure in whole seconds.
    await lab.must(host, `sleep 1; sed -i /=many/d ${SETTINGS}`);
    const { out } = await site.quorate(config, "status", "-o", "json");
    assert.ok(out.includes(`"changedSinceExit": "${SETTINGS}"`), out);
    assert.equal(await agreedCase(site, config), "repairCrashed");
  });
  await test.step("a masked member is left alone, and a wiped one rejoins", async () => {
    const host = await site.follower();
    await lab.must(host, "systemctl mask --now etcd");
    assert.equal(await agreedCase(site, config), undefined);
    await lab.must(host, `systemctl unmask etcd && rm -rf ${DATA}/member`);
    assert.equal(await agreedCase(site, config), "repairWiped");
  });
  await test.step("a stopped majority is started", async () => {
    for (const host of ["n1", "n2"]) await lab.must(host, "systemctl stop etcd");
    assert.equal(await agreedCase(site, config), "restart");
  });
});

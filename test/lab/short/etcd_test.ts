/**
 * Plugins in the short form manage real etcd. `etcdctl` verifies the results.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { Site } from "../kit.ts";
import { THREE } from "../managed.ts";
import { furtherTest } from "../scope.ts";

async function siteWith(file: string): Promise<Site> {
  const site = await Site.up("short-etcd", { hosts: 4 });
  site.plugin = fileURLToPath(new URL(file, import.meta.url));
  return site;
}

/** Repairs a crashed and a wiped member, and replaces the leader, under a writing client. Returns the members. */
async function survivesChanges(site: Site): Promise<readonly string[]> {
  const { lab, data } = site;
  const config = await site.formed(THREE);
  await site.mustBeSteady(config, ...THREE);
  const client = await site.client();
  await lab.must("n2", "systemctl stop etcd");
  await site.converges(config, ...THREE);
  await lab.must("n1", `systemctl stop etcd && rm -r ${data}/* && ! systemctl start etcd`);
  await site.converges(config, ...THREE);

  const leader = await site.leader(THREE);
  const members = [...THREE.filter((name) => name !== leader), "n4"];
  await site.converges(site.config(members), ...members);
  await lab.must(leader, `test -d ${data}.quorate-*/member && test -z "$(ls -A ${data})"`);
  await client.goesOn("after the changes");
  await client.judged(members);
  return members;
}

furtherTest("the short form manages a service with learners, whose files show no id", async () => {
  await using site = await siteWith("etcd_plugin.ts");
  const members = await survivesChanges(site);
  const lists = await site.lab.each(members, "grep ^ETCD_INITIAL_CLUSTER= /etc/default/etcd");
  for (const list of lists) assert.deepEqual(list.match(/n\d(?==http)/g)?.toSorted(), members);
  const config = site.config(members);
  assert.doesNotMatch(await site.prints(config, 0, "backup metadata -v"), /restore the snapshot/);
  assert.match(
    await site.prints(config, 1, "recover metadata --dry-run"),
    /it has no `restore` and no `backupOffline`/,
  );

  // Without Quorate's files, the cluster looks as if it had been built by hand.
  await site.lab.each(members, `rm -r /var/lib/quorate ${site.data}/.member.quorate-ids`);
  site.forget();
  await site.reaches(site.config(THREE), ...THREE);
  await site.mustBeSteady(site.config(THREE));
});

furtherTest("the short form manages and restores a service that has no cluster id", async () => {
  await using site = await siteWith("unnamed_plugin.ts");
  const members = await survivesChanges(site);
  const config = site.config(members, { policy: { deadAfter: "3s" } });
  await site.put("n4", "kept", "yes");
  await site.exits(config, 0, "backup metadata");
  await site.lab.each(members.slice(0, 2), `systemctl stop etcd && rm -r ${site.data}/*`);
  await site.lab.awaits("n4", "curl -s localhost:2379/metrics | grep -qx 'etcd_server_has_leader 0'");
  await site.exits(config, 0, "restore metadata --yes-lose-writes");
  await site.converges(config, ...members);
  assert.equal(await site.get("n4", "kept"), "yes");
});

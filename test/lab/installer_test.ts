/** Quorate and an Ansible role take turns on one cluster, while a client writes. Neither undoes the other's work. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Installation, provideAnsible } from "./installer_kit.ts";
import { DATA, Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const LATER = ["n1", "n2", "n4"];

/**
 * Alternates Quorate and the role, from the adoption until the bare n4 has replaced n3. `dies` kills the
 * member on n3.
 */
async function takeTurns(theirs: Installation, data: string, dies: () => Promise<unknown>) {
  const { site, service } = theirs;
  const client = await site.client?.("n1") ?? assert.fail();
  await client.goesOn("after the installation");
  await theirs.adopt();
  assert.deepEqual(await theirs.restartedBy("hosts.ini", THREE), [], "after the adoption");

  await site.lab.must("n2", `systemctl stop ${service} && find ${data} -mindepth 1 -delete`);
  await client.goesOn("without n2");
  assert.match((await theirs.exits(0, "apply -v")).err, /repairWiped n2/);
  assert.deepEqual(await theirs.restartedBy("hosts.ini", THREE), [], "after the repair");

  await dies();
  await client.goesOn("without n3");
  await theirs.edit({ members: LATER }, "n4");
  assert.match((await theirs.exits(0, "plan")).out, /provision on n4[^]*replace n3→n4/);
  await theirs.exits(0, "apply -v");
  assert.match((await theirs.exits(0, "journal")).out, /provision on n4/);
  return client;
}

Deno.test("an Ansible role and Quorate take turns on etcd, and a bare host joins after one edit", async () => {
  await provideAnsible();
  await using site = await Site.up("role-etcd", { hosts: 4, bareBinary: true, oneCpu: true });
  await site.lab.must("n4", "mv /usr/bin/etcd /usr/bin/etcd.packed");
  const theirs = new Installation(site, "etcd", "member_name");
  await theirs.install(THREE);
  const client = await takeTurns(theirs, DATA, () => site.lab.kill("n3"));

  assert.deepEqual(await theirs.inventory(), [["n1", "n1"], ["n2", "n2"], ["n4", "n4"]]);
  // The role restarts the older members, because its own member list has changed. It would do so without
  // Quorate too.
  assert.deepEqual(await theirs.restartedBy("members.yml", LATER), ["n1", "n2"]);
  await site.mustBe(...LATER);
  await client.goesOn("at the end");
  await client.judged(LATER);
});

Deno.test("an Ansible role and Quorate take turns on static ZooKeeper, and a bare host takes the dead server's id", async () => {
  await provideAnsible();
  await using site = await Ensemble.up("role-zk", 4, "static");
  const theirs = new Installation(site, "zookeeper", "server_id");
  await theirs.install(["1", "2", "3"]);
  for (const host of THREE) await until(`${host} serves`, async () => await site.mode(host) !== undefined);
  const client = await takeTurns(
    theirs,
    "/srv/zookeeper",
    () => site.lab.must("n3", "systemctl stop zookeeper"),
  );

  assert.deepEqual(await theirs.inventory(), [["n1", 1], ["n2", 2], ["n4", 3]]);
  assert.deepEqual(await theirs.restartedBy("members.yml", LATER), []);
  await client.goesOn("at the end");
  await client.judged(LATER);
});

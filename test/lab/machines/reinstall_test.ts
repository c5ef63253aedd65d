/** A host is reinstalled in set-ups that life_test.ts does not have. */
import assert from "node:assert/strict";
import { until } from "../../hosts/mod.ts";
import { Monitors } from "../ceph_kit.ts";
import { cluster, tls } from "../certs_etcd_kit.ts";
import { CombinedNodes } from "../kafka_combined_kit.ts";
import { editConfig, type Managed, THREE } from "../managed.ts";
import { furtherTest } from "../scope.ts";
import { mustRefuse } from "./kit.ts";

const LAB = `again${Deno.pid}`;

/** Sets a `provision` command that runs this script on the host. */
function provisionWith({ lab: { dir } }: Managed, config: string, script: string): void {
  Deno.writeTextFileSync(`${dir}/provision.sh`, script);
  const login = `-F /dev/null -i ${dir}/id_ed25519 -o UserKnownHostsFile=${dir}/known_hosts`;
  const command = `ssh ${login} "root@$QUORATE_HOST" sh -e <${dir}/provision.sh`;
  editConfig(config, (service) => service.provision = { command });
}

furtherTest("apply provisions a reinstalled etcd host, and issues its certificates", async () => {
  await using etcd = await cluster("3.5", 3);
  const { site, config, run } = etcd;
  await run(`ca init ${site.lab.dir}/pki`);
  editConfig(config, (service) => service.options.tls = { ...tls, issue: { ca: "pki" } });
  provisionWith(site, config, "mv /usr/bin/etcd.packed /usr/bin/etcd; systemctl enable --now etcd");
  await site.applied(config);
  await etcd.ctl("n1", "put witness kept");

  for (const installation of ["mv /usr/bin/etcd /usr/bin/etcd.packed", "systemctl enable --now etcd"]) {
    await site.lab.freshDisk("n3");
    await site.lab.must("n3", installation);
    site.forget();
    await site.applied(config, 60_000);
    assert.equal(await etcd.ctl("n3", "get witness --print-value-only"), "kept");
  }
});

furtherTest("a reinstalled Ceph host gets a new name, and its old store forms no quorum", async () => {
  await using site = await Monitors.up(LAB, 3);
  const { lab } = site;
  const config = await site.formed(THREE);
  const oldStore = await lab.must("n3", "systemctl stop ceph-mon@n3; tar -czC /var/lib/ceph/mon . | base64");
  for (const name of ["n3_gen2", "n3_gen3"]) {
    await lab.freshDisk("n3");
    site.forget();
    await until("the plan has the name", async () => {
      return (await site.quorate(config, "plan")).out.includes(`ceph_make ${name} `);
    }, 40_000);
    await site.applied(config);
    await lab.must("n3", `systemctl is-active ceph-mon@${name} && systemctl is-enabled ceph-mon@${name}`);
  }
  await site.mustBeSteady(config, ...THREE);
  await site.exits(config, 0, "reboot n3 --dry-run");

  // n1 and the old store would be a majority without this write.
  await lab.must("n1", "systemctl stop ceph-mon@n1");
  await until("a write is acknowledged", () => site.note("n2", "late"), 60_000);
  await lab.must("n2", "systemctl stop ceph-mon@n2");
  const bootOldDisk =
    "systemctl stop ceph-mon@n3_gen3; base64 -d | tar -xzC /var/lib/ceph/mon; systemctl start ceph-mon@n3";
  await lab.must("n3", bootOldDisk, { stdin: oldStore });
  await lab.must("n1", "systemctl start ceph-mon@n1");
  assert.ok(!await site.note("n1", "stale"));
  await lab.must("n2", "systemctl start ceph-mon@n2");
  assert.ok((await site.noted("n1")).has("late"));
});

furtherTest(
  "apply repairs a reinstalled Kafka broker only when the disk of its topics is mounted",
  async () => {
    await using site = await CombinedNodes.up(LAB, 3, "4.4");
    const { lab } = site;
    const mount = "mkdir -p /srv/topics; mount -t tmpfs topics /srv/topics";
    await site.provision("n3", `metadata.log.dir=${site.data}`, "log.dirs=/srv/topics/kafka");
    const properties = await lab.must("n3", `${mount}; cat ${site.properties}`);
    const config = site.config(THREE);
    await site.applied(config);
    await until("a write is acknowledged", () => site.note("n1", "witness"));

    await lab.freshDisk("n3");
    await site.leader(["n1", "n2"]);
    await mustRefuse(site, config, /its settings no longer name/);
    provisionWith(site, config, `mkdir -p /etc/kafka; echo '${properties}' >${site.properties}`);
    await mustRefuse(site, config, /a disk at \/srv\/topics, which is not mounted/);
    await lab.must("n3", mount);
    await site.converges(config, ...THREE);
    await site.topic("notes", 2, THREE);
    assert.ok((await site.noted("n3")).has("witness"));
  },
);

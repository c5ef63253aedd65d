/** Ceph monitors with other settings than the defaults: without cephx, with a network of their own, and with a rotated key. */
import assert from "node:assert/strict";
import { dataOf } from "../hosts/ceph/witness.ts";
import { shellFor } from "../../src/node/shell.ts";
import { THREE } from "./adopt_kit.ts";
import { FieldMonitors, RELEASES } from "./ceph_field_kit.ts";
import { mustHaveRefusal } from "./refusals.ts";
import { furtherTest } from "./scope.ts";

furtherTest("Ceph monitors without cephx are managed like any others", async (test) => {
  await using site = await FieldMonitors.field("ceph-open", 4);
  const { lab } = site;
  const conf = ["cluster", "service", "client"].map((part) => `auth ${part} required = none`);
  await site.takeOver({ conf }, "test ! -e keyring && rm /etc/ceph/*.keyring");
  await site.set(["nodes", "n4"], { host: site.address("n4") });

  await test.step(
    "a node joins only with the same settings, and only inside the config database's network",
    async () => {
      await site.setMembers("n1", "n2", "n4");
      await lab.must("n4", "printf '[global]\\nauth cluster required = cephx\\n' >/etc/ceph/ceph.conf");
      await site.says(3, /n4 would start with auth_cluster_required = cephx/, "apply");
      // Without that file, the monitor gets the methods of its peers.
      await lab.must("n4", "rm /etc/ceph/ceph.conf");
      await site.link("add", "n4", "172.29.7.14");
      await lab.must("n1", "ceph config set mon public_network 'fd00:7::/64, 172.29.7.0/24'");
      await site.says(3, /outside Ceph's public_network .* `address: 172\.29\.7\.14`/, "plan");
      await lab.must("n1", `ceph config set mon.n4 public_network ${site.address("n4")}/24`);
      await site.heals("n1", "n2", "n4");
      await lab.must("n4", `test ! -e ${dataOf("n4")}/keyring`);
    },
  );

  // https://github.com/ceph/ceph-ansible/issues/1392
  await test.step("an enabled monitor whose target is disabled is reported", async () => {
    await lab.must("n2", "systemctl disable -q ceph-mon.target");
    await site.says(0, /n2: the member would not start again: ceph-mon\.target is disabled/, "status");
    await site.says(3, /systemctl enable ceph-mon\.target/, "audit");
    await lab.must("n2", "systemctl enable -q --no-reload ceph-mon.target");
    await site.says(2, /the members start at boot/, "audit");
  });

  await test.step("they are recovered from one disk", async () => {
    await site.setMembers(...THREE);
    await Promise.all(["n2", "n4"].map((host) => site.damage(host, "a table is missing")));
    await site.recovers(/n2 is damaged/);
  });

  await test.step(
    "Ceph's targets are no dependents, and no script of a package stops the monitor through them",
    async () => {
      const call = (command: string) => lab.on("n1", `${shellFor(command, "")}\n${command}`);
      assert.equal((await call("sv_dependents ceph-mon@n1.service")).stdout, "");
      const pid = () => lab.must("n1", "systemctl show -p MainPID --value ceph-mon@n1");
      const before = await pid();
      const script = "systemctl stop ceph.target; systemctl restart ceph-mon.target; true";
      const { code, stderr } = await call(
        `quorate_install ceph-mon@n1.service /etc/ceph/ceph.conf '${script}'`,
      );
      assert.equal(code, 0, stderr);
      assert.equal(await pid(), before);
      await lab.must("n1", "systemctl restart ceph.target");
      assert.notEqual(await pid(), before, "afterwards the target restarts it again");
    },
  );
});

furtherTest("Ceph 20.2: a rotated key of the monitors is reported, and is no lost quorum", async () => {
  await using site = await FieldMonitors.field("ceph-key", 3, RELEASES["20.2"]);
  const { lab } = site;
  await site.takeOver({ oldKeys: true });
  await lab.must("n1", "ceph auth rotate --key-type=aes256k mon.");

  const init = await site.exits(78, "init --from n1 other.yaml");
  // The rejected key may be found first by the login test or by the read of the members.
  assert.match(init.err, /n1: (the key in \S+ is missing or not valid|its key is rejected)/);
  const applied = await site.says(3, /ceph auth rotate/, "apply", "-o", "json");
  mustHaveRefusal(applied, "S24", { kind: "quorumUnknown" });
  const recovery = await site.exits(3, "recover ceph-mon --from n1 --dry-run -o json");
  assert.equal(JSON.parse(recovery.out).services[0].refusals[0].reason.kind, "unqueried");

  const advice = /key=\$\(ceph auth get mon\.\) && echo "\$key" >/.exec(init.err.replaceAll(/\s+/g, " "))
    ?.[0];
  assert.ok(advice, init.err);
  for (const host of THREE) await lab.must(host, `${advice}${dataOf(host)}/keyring`);
  await site.unit("stop", "n3");
  await lab.wipe("n3", dataOf("n3"));
  await site.heals(...THREE);

  await Promise.all(["n1", "n2"].map((host) => site.damage(host, "CURRENT is missing")));
  await site.recovers(/n2 is damaged/);
});

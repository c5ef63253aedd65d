/** The `provision` command on real hosts, beyond the usual sequence of installer_test.ts. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Installation, provideAnsible } from "./installer_kit.ts";
import { Site } from "./kit.ts";
import { policy, THREE } from "./managed.ts";
import { releaseTest } from "./scope.ts";

const LATER = ["n1", "n2", "n4"];

releaseTest(
  "a bare spare is provisioned, also after a failed command, and the published inventory follows",
  async () => {
    await provideAnsible();
    await using site = await Site.up("bare-spare", { hosts: 4, bareBinary: true, oneCpu: true });
    await site.lab.must("n4", "mv /usr/bin/etcd /usr/bin/etcd.packed");
    const theirs = new Installation(site, "etcd", "member_name");
    const file = `${theirs.dir}/published.yml`;
    await theirs.install(THREE);
    const client = await site.client();
    await theirs.adopt();
    const play = 'ansible-playbook -i "$QUORATE_INVENTORY" --limit "$QUORATE_HOSTNAME" etcd.yml';
    const allow = ["spare", "settings"];
    const soon = { ...policy, replaceAfter: "1s" };
    await theirs.edit({
      spares: ["n4"],
      policy: { ...soon, allow },
      provision: { command: `${play}; echo fatal: the last task has failed; seq 20; exit 9` },
      publish: [{ format: "ansible", file }],
    }, "n4");
    await theirs.exits(0, "apply");
    assert.match((await theirs.exits(0, "status -v")).out, /the provision command prepares n4/);

    await site.lab.kill("n3");
    await client.goesOn("without n3");
    await until(
      "the spare is due",
      async () => /does not list provision/.test((await theirs.exits(3, "apply")).err),
      120_000,
    );
    assert.match((await theirs.exits(1, "apply --allow provision")).err, /the last task has failed/);
    assert.match(await Deno.readTextFile(`${theirs.dir}/state/provision/etcd.log`), /PLAY RECAP/);
    // The role has enabled and started a unit whose settings say `new`.
    await site.lab.reboot("n4");
    await site.lab.must(
      "n4",
      "systemctl is-enabled etcd && systemctl start etcd && ! pidof etcd && ! test -e /var/lib/etcd/default/member",
    );
    assert.deepEqual(
      (await site.members("n1")).map(({ name }) => name).sort(),
      THREE,
    );

    await theirs.edit({ ...theirs.keys, policy: { ...soon, allow: [...allow, "provision"] } });
    assert.match((await theirs.exits(0, "apply --retry -v")).err, /provision on n4[^]*replace n3→n4/);
    await site.mustBe(...LATER);
    assert.deepEqual(await theirs.inventory(), [["n1", "n1"], ["n2", "n2"], ["n4", "n4"]]);
    assert.equal(await Deno.readTextFile(file), await Deno.readTextFile(`${theirs.dir}/members.yml`));
    await client.goesOn("at the end");
    await client.judged(LATER);
  },
);

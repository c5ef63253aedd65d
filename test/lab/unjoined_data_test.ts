/** Follows the advice of S3 for data that has another cluster id, and has never been part of a cluster. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { atTerminal } from "./at_terminal.ts";
import { Monitors } from "./ceph_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("the advice for a monitor that was created with the wrong fsid works", async (test) => {
  await using site = await Monitors.up("unjoined", 4);
  const { lab } = site;
  await site.formed(THREE);
  assert.ok(await site.driver.note("n1", "before"));

  /** Creates a monitor by hand on a reinstalled host, with a new fsid. */
  const createWrongly = async (host: string): Promise<void> => {
    const [unit, data] = [site.unitOn(host), site.dataOn(host)];
    const monitors = ["n1", "n2", host].map((name) => `--add ${name} ${lab.address(name)}`).join(" ");
    await lab.must(
      host,
      `set -e; systemctl stop ${unit}
      rm -rf ${data} /var/lib/quorate /etc/systemd/system/${unit}.service.d; systemctl daemon-reload
      touch /etc/ceph/ceph.conf
      monmaptool --create --fsid ${crypto.randomUUID()} ${monitors} /root/map
      ceph-authtool -C /root/keyring -g -n mon. --cap mon 'allow *'
      ceph-mon -c /dev/null --mkfs -i ${host} --monmap /root/map --keyring /root/keyring
      chown -R ceph: ${data}; systemctl start ${unit}`,
    );
    await until(`${host} runs`, () => site.memberId(host).then(() => true, () => false));
  };
  const rebuild = async (config: string, host: string): Promise<void> => {
    const line = `rebuild storage ${host}`;
    assert.match(
      (await site.prints(config, 3, "apply")).replaceAll(/\s+/g, " "),
      new RegExp(`quorate ${line}`),
    );
    await site.prints(config, 3, "rebuild", "storage", host, "--yes");
    assert.equal((await atTerminal(site, config, line, () => "no")).code, 1);
    await lab.must(host, `systemctl is-active ${site.unitOn(host)}`);
    const { code, text } = await atTerminal(site, config, line, (word) => word);
    assert.equal(code, 0, text);
    await lab.must(host, `test -d ${site.dataOn(host)}.quorate-*-own_cluster/store.db`);
    assert.ok((await site.noted(host)).has("before"));
  };

  await test.step("on a voter", async () => {
    await createWrongly("n3");
    await rebuild(site.config(THREE), "n3");
    await site.mustBe(...THREE);
  });

  await test.step("on a new node", async () => {
    const members = ["n1", "n2", "n4"];
    await createWrongly("n4");
    await rebuild(site.config(members), "n4");
    await site.converges(site.config(members), ...members);
  });
});

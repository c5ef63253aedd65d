/** Follows the advice of S3 for data that has another cluster id, and has never been part of a cluster. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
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
  const moveAside = (host: string) =>
    lab.must(host, `systemctl stop ${site.unitOn(host)} && mv ${site.dataOn(host)} /root/aside`);
  const refusal = async (config: string) => (await site.prints(config, 3, "apply")).replaceAll(/\s+/g, " ");

  await test.step("on a voter", async () => {
    const config = site.config(THREE);
    await createWrongly("n3");
    assert.match(
      await refusal(config),
      /move-data-aside` for \S+ on n3, and run `quorate rebuild storage n3/,
    );
    await moveAside("n3");
    await site.prints(config, 0, "rebuild", "storage", "n3");
    await site.mustBe(...THREE);
    assert.ok((await site.noted("n3")).has("before"));
  });

  await test.step("on a new node", async () => {
    const members = ["n1", "n2", "n4"];
    const config = site.config(members);
    await createWrongly("n4");
    assert.match(await refusal(config), /move-data-aside` for \S+ on n4/);
    await moveAside("n4");
    await site.converges(config, ...members);
    assert.ok((await site.noted("n4")).has("before"));
  });
});

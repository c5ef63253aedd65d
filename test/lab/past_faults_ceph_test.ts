/** Faults of Ceph monitors from bug reports: the proof of health and the diagnosis find them. Only with `--long`. */
import assert from "node:assert/strict";
import { ceph, dataOf } from "../hosts/ceph/witness.ts";
import { until } from "../hosts/mod.ts";
import { sh } from "../hosts/process.ts";
import { provide } from "../hosts/setup.ts";
import { Monitors } from "./ceph_kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const LIBRARY = "/usr/local/lib/faketime.so";
const BEHIND = `LD_PRELOAD=${LIBRARY} FAKETIME=-30 FAKETIME_DONT_FAKE_MONOTONIC=1 ` +
  "FAKETIME_FORCE_MONOTONIC_FIX=0 FAKETIME_DISABLE_SHM=1 NO_FAKE_STAT=1";
const CLOCK = "/etc/systemd/system/ceph-mon@.service.d/clock.conf";

furtherTest("Ceph: a wrong clock, a failed join and a full disk are diagnosed", async (test) => {
  await provide({ libfaketime: "gives a host's programs another time" });
  await using site = await Monitors.up("past-faults", 4);
  const { lab } = site;
  const config = await site.formed(THREE);
  const says = async (text: RegExp, command: string, ...args: string[]): Promise<string> => {
    let said = "";
    await until(`${command} prints ${text}`, async () => {
      const { out, err } = await site.quorate(config, command, ...args);
      said = (out + err).replaceAll(/\s+/g, " ");
      return text.test(said);
    }, 120_000).catch((error: Error) => assert.fail(`${error.message}: ${said}`));
    return said;
  };

  await test.step("an idle cluster is proven", async () => {
    await new Promise((resolve) => setTimeout(resolve, 10_000));
    assert.doesNotMatch(await site.prints(config, 0, "status"), /unproven/);
  });

  // https://dev.to/kkadzielawa/post-mortem-diagnosing-and-fixing-ceph-quorum-breakdown-time-drift-in-a-hybrid-proxmox-ve-cluster-3d3d
  await test.step("the leader's clock is behind: the others do not count, and are not blamed", async () => {
    const leader = await site.leader(THREE);
    const [peon = ""] = THREE.filter((host) => host !== leader);
    const library = (await sh("ls /usr/lib/*/faketime/libfaketimeMT.so.1")).trim();
    await lab.must(leader, `cat >${LIBRARY}`, { stdin: await Deno.readFile(library) });
    await lab.must(
      leader,
      `install -D /dev/null ${CLOCK}; printf '[Service]\\nEnvironment=%s\\n' '${BEHIND}' >${CLOCK}
      systemctl daemon-reload; systemctl restart ceph-mon@${leader}`,
    );
    const shown = await says(/1 of 3 voters.*requests of its clients hang/, "status");
    assert.match(shown, /leader's clock may be the wrong one/);
    await says(/it logs: .*clocks are too skewed/, "explain", peon);
    assert.notEqual((await site.quorate(config, "maintain", leader)).code, 0);
    await lab.must(
      leader,
      `rm ${CLOCK}; systemctl daemon-reload; systemctl restart ceph-mon@${leader}`,
    );
    await says(/tolerates 1 failure/, "status");
  });

  // https://github.com/ceph/ceph-ansible/issues/4634
  await test.step("a monitor that was added by hand with another key says why it does not join", async () => {
    await ceph(lab, "n1", "mon getmap -o /tmp/map");
    const map = await lab.must("n1", "base64 -w 0 /tmp/map");
    await lab.must(
      "n4",
      `set -e; cd /tmp; echo ${map} | base64 -d >map; monmaptool map --addv n4 '[v2:${
        site.address("n4")
      }:3300]'
      ceph-authtool --create-keyring key --gen-key -n mon.; chown ceph: map key
      ceph-mon -c /dev/null --mkfs -i n4 --monmap map --keyring key --setuser ceph --setgroup ceph
      systemctl start ceph-mon@n4`,
    );
    await says(/it logs: .*Permission denied/, "explain", "n4");
    await lab.must("n4", `systemctl stop ceph-mon@n4; rm -r ${dataOf("n4")}`);
  });

  await test.step("a host name as the address of a new monitor is named", async () => {
    const path = site.config([...THREE, "n4"]);
    editConfig(path, (_, all) => all.nodes.n4.address = "n4");
    const { code, out, err } = await site.quorate(path, "apply");
    assert.notEqual(code, 0);
    assert.match(out + err, /needs an IP address|invalid ip:port .*n4/);
    await site.mustBe(...THREE);
  });

  await test.step("the diagnosis names the directory on a full disk", async () => {
    const host = await site.follower();
    const data = dataOf(host);
    await lab.on(
      host,
      `systemctl stop ceph-mon@${host}; cp -a ${data} /root/data; mount -t tmpfs -o size=32m data ${data}
      cp -a /root/data/. ${data}; cat /dev/zero >${data}/filler; systemctl start ceph-mon@${host}`,
    );
    await says(new RegExp(`differs space for ${data}\\S* is used up`), "explain", host);
  });
});

/** The settings that decide the first start of a Ceph monitor; see docs/design/services.md. */
import assert from "node:assert/strict";
import { ceph, dataOf, quorumOf } from "../hosts/ceph/witness.ts";
import { until } from "../hosts/mod.ts";
import { THREE } from "./adopt_kit.ts";
import { FieldMonitors } from "./ceph_field_kit.ts";
import { startTool } from "./managed.ts";
import { mustHaveRefusal } from "./refusals.ts";
import { furtherTest, releaseTest } from "./scope.ts";

const DROP_INS = "/etc/systemd/system/ceph-mon@n1.service.d";

async function wipe(site: FieldMonitors, host: string): Promise<void> {
  await site.unit("stop", host);
  await site.lab.must(host, `rm -rf ${dataOf(host)}/store.db`);
  await until(
    "the others have a quorum",
    async () => (await ceph(site.lab, "n2", "mon stat")).code === 0,
    90_000,
  );
}

/** Replaces the operator's own drop-in on n1. */
const setDropIn = (site: FieldMonitors, lines: string) =>
  site.lab.must("n1", `mkdir -p ${DROP_INS}; cat >${DROP_INS}/own.conf; systemctl daemon-reload`, {
    stdin: `[Service]\n${lines}\n`,
  });

releaseTest(
  "a monitor that mon_initial_members names alone never serves a cluster of its own",
  async (test) => {
    await using site = await FieldMonitors.field("ceph-first", 3);
    const { lab } = site;
    await site.takeOver();
    for (const host of THREE) await lab.must(host, "echo 'mon initial members = n1' >>/etc/ceph/ceph.conf");
    await lab.must("n1", `echo 'CEPH_ARGS="--mon-compact-on-start=true"' >>/etc/default/ceph`);
    const operatorFiles = () => lab.must("n1", "sha256sum /etc/ceph/ceph.conf /etc/default/ceph");
    const keptData = async () =>
      (await lab.on("n1", `ls -d ${dataOf("n1")}.quorate-*-own_cluster`)).stdout.trim();

    await test.step("its repair keeps the operator's files and arguments, and leaves no override", async () => {
      const before = await operatorFiles();
      await wipe(site, "n1");
      await site.heals(...THREE);
      assert.equal(await operatorFiles(), before);
      assert.match(await lab.must("n1", "ceph daemon mon.n1 config get mon_compact_on_start"), /true/);
      await lab.must(
        "n1",
        `! ls ${DROP_INS}/zz-quorate-join.* && test ! -e /var/lib/quorate/ceph-mon/witnesses`,
      );
      assert.equal(await keptData(), "");
    });

    await test.step("a flag in the unit, which no variable overrides, is refused by name", async () => {
      await setDropIn(
        site,
        "ExecStart=\nExecStart=/usr/bin/ceph-mon -f --id %i --setuser ceph --mon-initial-members n1",
      );
      await wipe(site, "n1");
      await site.says(3, /has the flag --mon-initial-members n1/, "apply");
      await lab.must("n1", `test ! -e ${dataOf("n1")}/store.db`);
    });

    await test.step("with the prevention disabled, it is stopped, and its data is kept", async () => {
      await setDropIn(site, "UnsetEnvironment=CEPH_ARGS");
      const stopped = await site.quorate("apply", "-o", "json");
      mustHaveRefusal(stopped, "S3", { kind: "joinerServedAlone", node: "n1" });
      assert.doesNotMatch(stopped.out, /"stepDone","step":\{"id":"wait-in-quorum/);
      const kept = await keptData();
      await lab.must(
        "n1",
        `test -s ${kept}/store.db/CURRENT && ! systemctl start ceph-mon@n1 && ! pgrep ceph-mon`,
      );

      const later = await site.exits(3, "apply");
      assert.ok(later.err.includes(kept), later.err);
      assert.equal(await keptData(), kept);
      await lab.must("n1", "! pgrep ceph-mon");

      await setDropIn(site, "");
      await site.quorate("apply", "--retry");
      await site.heals(...THREE);
      assert.equal(await keptData(), kept);
    });

    await test.step("if the run that started it is killed, the next run stops it", async () => {
      await setDropIn(site, "UnsetEnvironment=CEPH_ARGS");
      await wipe(site, "n1");
      await using run = startTool(lab, ["apply", "-o", "json"], lab.dir);
      await run.says(/"stepDone","step":\{"id":"start-existing/, 120_000);
      run.kill("SIGKILL");
      await run.exited;
      await site.says(3, /Quorate has stopped it.*own_cluster on n1/, "apply");
      await lab.must("n1", "! pgrep ceph-mon");

      await setDropIn(site, "");
      await site.quorate("apply", "--retry");
      await site.heals(...THREE);
    });

    await test.step("if an operator creates that cluster, neither side is changed or called healthy", async () => {
      const store = dataOf("n1");
      await lab.must(
        "n1",
        `ceph mon getmap -o /run/map && cp ${store}/keyring /run/key && chown ceph /run/map /run/key`,
      );
      await site.unit("stop", "n1");
      await lab.must(
        "n1",
        `rm -rf ${store}; ceph-mon -c /dev/null --mkfs -i n1 --monmap /run/map --keyring /run/key --setuser ceph`,
      );
      await site.unit("start", "n1");
      const { out } = await site.says(
        0,
        /two clusters serve\..*your data\. If it is the one on n2, n3/,
        "status",
      );
      assert.doesNotMatch(out, /1 of 1 voters|not a member yet|mon_host/);
      mustHaveRefusal(await site.quorate("apply", "-o", "json"), "S3", { kind: "twoLeaders", nodes: ["n1"] });
      for (const host of THREE) await lab.must(host, "pgrep ceph-mon");
    });
  },
);

furtherTest(
  "a monitor joins and is repaired with other settings for its identity and its peers",
  async () => {
    await using site = await FieldMonitors.field("ceph-peers", 4);
    const { lab } = site;
    await site.takeOver({
      conf: [
        "mon_initial_members = n1,n2,n3",
        "ms_mon_cluster_mode = secure",
        "mon_force_quorum_join = true",
      ],
    });
    const conf = await lab.must("n1", "cat /etc/ceph/ceph.conf");
    // The file on the new host is left from another cluster.
    const outdated = conf.replace(/^fsid = .*/m, `fsid = ${crypto.randomUUID()}`)
      .replace(/^mon_host = .*/m, `mon_host = ${site.address("n4")}`)
      .replace("n1,n2,n3", "n4");
    const configure = (lines: string) =>
      lab.must("n4", "cat >/etc/ceph/ceph.conf", {
        stdin: `${outdated}\n[mon.n4]\nmon_addr = 127.0.0.1\n${lines}\n`,
      });
    await site.set(["nodes", "n4"], { host: site.address("n4") });
    await site.setMembers("n2", "n3", "n4");
    await configure("ms_mon_cluster_mode = crc");
    await site.says(3, /n4 would start with ms_mon_cluster_mode = crc/, "apply");
    await configure("keyring = /etc/ceph/$cluster.$name.keyring");
    await site.says(3, /sets keyring = \/etc\/ceph\/ceph\.mon\.n4\.keyring/, "apply");
    await configure("keyring = /var/lib/ceph/mon/$cluster-$id/keyring");
    await site.apply();
    await wipe(site, "n4");
    await site.apply();
    assert.deepEqual((await quorumOf(lab, "n2"))?.present.toSorted(), ["n2", "n3", "n4"]);
    // With mon_force_quorum_join, only the fence keeps the removed monitor out.
    await lab.must("n1", "! systemctl start ceph-mon@n1");
  },
);

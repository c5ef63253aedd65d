/** A real OSD has a newer map than the only monitor that is left. */
import assert from "node:assert/strict";
import { createOsds } from "../hosts/ceph/osds.ts";
import { dataOf } from "../hosts/ceph/witness.ts";
import { FieldMonitors } from "./ceph_field_kit.ts";
import { advisedIn, commandsOf } from "./procedures.ts";
import { furtherTest } from "./scope.ts";

furtherTest(
  "Ceph: a store that is behind an OSD is refused, and the advice keeps the later pool",
  async () => {
    await using site = await FieldMonitors.field("ceph-behind", 3);
    const { lab } = site;
    const onOsdHost = (command: string) => lab.must("n3", command, { timeoutMs: 180_000 });
    const fill = (pool: string) =>
      onOsdHost(`ceph osd pool create ${pool} 2 && echo ${pool} | rados -p ${pool} put ${pool} -`);
    await site.takeOver({ conf: ["osd_pool_default_size = 1"] });
    await createOsds(lab, ["n3"]);
    await fill("early");
    await site.exits(0, "backup", "ceph-mon");
    await site.unit("stop", "n3");
    await fill("later");
    await site.unit("stop", "n1", "n2");
    for (const host of ["n1", "n2"]) await lab.wipe(host, dataOf(host));

    const behind = /ends at OSD map \d+, but osd\.0 on n3 has map/;
    await site.says(3, behind, "recover", "ceph-mon", "--yes-lose-writes");
    const audit = await site.quorate("audit", "-v");
    await site.set(["services", "ceph-mon", "options", "restoreBesideOsds"], true);
    await site.says(3, behind, "restore", "ceph-mon", "--dry-run");
    // Build a snapshot that does not record its OSD epoch, so only a monitor that loads it can tell. The
    // first member restores it.
    await onOsdHost(
      `cd /root && cp -a ${
        dataOf("n3")
      } store && echo version=1 >quorate-snapshot && tar -czf old.tgz quorate-snapshot store`,
    );
    await site.setMembers("n3", "n1", "n2");
    const old = ["--snapshot", "n3:/root/old.tgz", "--foreign"];
    await site.says(
      1,
      /ends at OSD map \d+, but osd\.0 has map/,
      "restore",
      "ceph-mon",
      "--yes-lose-writes",
      ...old,
    );

    await onOsdHost("systemctl stop ceph-osd@0");
    await site.says(0, /map of osd\.0 is unknown/, "recover", "ceph-mon", "--dry-run");
    const { out, err } = await site.says(3, behind, "recover", "ceph-mon", "--yes-lose-writes");
    const [dir = "", osdDir = ""] = advisedIn(out + err, "add-osd-maps", /for (\S+) on n3, with (\S+) on n3/);
    const [addMaps = "", startOsd = ""] = commandsOf("add-osd-maps", {
      unit: "ceph-mon@n3.service",
      dir,
      copy: "/root/before",
      osd: "0",
      osd_dir: osdDir,
    });
    await onOsdHost(addMaps);
    await onOsdHost("test -d /root/before/data/store.db");
    await site.unit("start", "n3");
    await site.beginsAgain("recover");

    assert.match(await onOsdHost("ceph auth get osd.0"), /mon = "allow rwx"/);
    await onOsdHost(startOsd);
    assert.match(
      await onOsdHost("ceph auth get osd.0"),
      /mgr = "allow profile osd"\s+caps mon = "allow profile osd"/,
    );
    await fill("new");
    for (const pool of ["early", "later", "new"]) {
      assert.equal(
        await onOsdHost(`rados -p ${pool} ls && rados -p ${pool} get ${pool} -`),
        `${pool}\n${pool}`,
      );
    }
    assert.match(audit.out.replaceAll(/\s+/g, " "), behind);
    assert.doesNotMatch(audit.out, /starts? a new cluster|^(Next|Other)? +quorate (recover|restore)/im);
  },
);

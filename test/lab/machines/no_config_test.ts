import assert from "node:assert/strict";
import { parse } from "yaml";
import { Site } from "../kit.ts";
import { runTool, THREE, writeSshConfig } from "../managed.ts";
import { releaseTest } from "../scope.ts";

releaseTest("init --from damaged members finds the other members in their latches", async () => {
  await using site = await Site.up(`latch${Deno.pid}`, { hosts: 3, etcd: "3.5" });
  const { lab } = site;
  await site.formed(THREE);
  writeSshConfig(lab);

  const fromFlags = [];
  for (const host of ["n2", "n3"]) {
    await lab.must(
      host,
      `systemctl stop etcd; shred -n 1 ${site.data}/member/snap/db; ! systemctl start etcd`,
    );
    fromFlags.push("--from", host);
    const { out, err } = await runTool(lab, ["init", ...fromFlags, "-"], lab.dir);
    assert.deepEqual(parse(out)?.services.etcd.members, THREE, `${fromFlags.join(" ")}: ${err}`);
  }
});

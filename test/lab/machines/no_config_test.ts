import assert from "node:assert/strict";
import { parse } from "yaml";
import { Site } from "../kit.ts";
import { runTool, THREE, writeSshConfig } from "../managed.ts";
import { releaseTest } from "../scope.ts";

releaseTest("init --from a damaged member finds the other members in its latch", async () => {
  await using site = await Site.up(`latch${Deno.pid}`, { hosts: 3, etcd: "3.5" });
  const { lab } = site;
  await site.formed(THREE);
  writeSshConfig(lab);
  await lab.must("n2", `systemctl stop etcd; shred -n 1 ${site.data}/member/snap/db; ! systemctl start etcd`);

  const { out, err } = await runTool(lab, ["init", "--from", "n2", "-"], lab.dir);
  assert.deepEqual(parse(out)?.services.etcd.members, THREE, err);
});

/** What `status` says about a process that has crashed without an error that the plugin knows, only with `--long`. */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("status quotes the cause of a crash, and how the process has exited", async () => {
  await using site = await Site.up("crash-report", { hosts: 3, etcd: "3.5" });
  const config = await site.formed(THREE);
  const dropIns = "/etc/systemd/system/etcd.service.d";
  await site.lab.must(
    "n2",
    `mkdir -p ${dropIns}; printf '[Service]\\nRestart=no\\n' >${dropIns}/no.conf; systemctl daemon-reload`,
  );
  const expected = {
    QUIT: /has failed: SIGQUIT: quit \(exit code 2\)$/m,
    KILL: /has failed: .*killed with SIGKILL/,
  };
  for (const [signal, text] of Object.entries(expected)) {
    await site.lab.must("n2", `systemctl start etcd && systemctl kill -s ${signal} etcd`);
    await site.lab.awaits("n2", "systemctl is-failed etcd");
    assert.match((await site.quorate(config, "status")).out, text);
  }
});

/** Where a running server writes is seen by the files that it has open. */
import assert from "node:assert/strict";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { Host } from "../node/host.ts";

Deno.test("the data directory of a server is that of its open log, among the files of all its clients", async () => {
  await using host = new Host();
  host.write("other/version-2/snapshot.1", "");
  host.write("other/version-2/log.1", "");
  host.write("data/version-2/log.5", "");
  const [other, data] = [host.path("other"), host.path("data")];
  const script = `${nodeShell}\n${zookeeperShell}
exec 3<${other}/version-2/log.1 4<${other}/version-2/snapshot.1
zk_used $$ || echo "none: $?"
exec 5>>${data}/version-2/log.5 6</dev/null
zk_used $$`;
  const { code, out, err } = await host.sh(script);
  assert.deepEqual({ code, out, err }, { code: 0, out: `none: 1\n${data}\n`, err: "" });
});

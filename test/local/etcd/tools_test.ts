/** Tests the shell function through which every step calls etcdctl. */
import assert from "node:assert/strict";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";

Deno.test("a login gets more time, unless a variable or a flag sets the timeout", async () => {
  await using host = new Host();
  host.program("etcdctl", 'echo "${ETCDCTL_DIAL_TIMEOUT-default}"');
  const text = `etcdctl get x
export ETCDCTL_USER=root:secret
etcdctl get x
etcdctl get x --dial-timeout=3s
export ETCDCTL_DIAL_TIMEOUT=30s
etcdctl get x`;
  assert.equal((await host.sh(`${shellFor(text, etcdShell)}${text}\n`)).out, "default\n10s\ndefault\n30s\n");
});

import assert from "node:assert/strict";
import { clientConfig } from "../../../plugins/ceph-mon/settings/mon_host.ts";
import { askScript } from "../../../src/node/check.ts";
import { askConnections, readConnections } from "../../../src/node/connections.ts";
import { readAsks } from "../../../src/node/parse.ts";
import { Host, n1, service } from "../../unit/node/host.ts";

Deno.test("a client configuration that hangs does not hide the host's connections", async () => {
  await using host = new Host();
  await host.sh("mkfifo hung.conf");
  host.write("proc/net/tcp", "0: 0100000A:0CE4 0900000A:9000 01 0:0 0:0 0 0 0 9\n");
  const subject = service(host, {
    clientConfig: { ...clientConfig, file: host.path("hung.conf") },
    ports: () => [{ port: 3300, use: "client" }],
  });
  const script = askScript(subject, `pid=\n${askConnections(subject, n1)}`)
    .replaceAll("/proc/net", host.path("proc/net"));
  const found = readConnections(readAsks((await host.sh(script)).bytes, subject) ?? {}, undefined);
  assert.deepEqual([found?.incoming, found?.isConfigHung], [["10.0.0.9"], true]);
});

Deno.test("connections are unknown if their own listing times out", () => {
  const connections = { code: 124, out: "from 0900000A\n", err: "" };
  assert.equal(readConnections({ connections }, undefined), undefined);
});

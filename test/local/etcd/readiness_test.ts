/** etcd's readiness checks, against programs that answer as etcd and systemd do. */
import assert from "node:assert/strict";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { pemOf } from "../../../src/features/certs/certificate.ts";
import { checkScript } from "../../../src/node/check.ts";
import { readCheck } from "../../../src/node/parse.ts";
import { preambleFor } from "../../../src/node/shell.ts";
import { sampleCluster } from "../../../src/plan/sample.ts";
import { testsFor } from "../../../src/playbook/contract/node_tests.ts";
import type { Options } from "../../../src/playbook/contract/options.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { testCa } from "../../files/features/certs/signers.ts";
import { Host, n1 } from "../../unit/node/host.ts";

/** Runs one readiness test of a member, and returns its standard error. */
async function said(host: Host, id: string, options: Options = {}): Promise<string> {
  const { service, target } = bound({ plugin: etcd, options });
  const need = testsFor(service, "member", n1, sampleCluster(target, target.desired)).flat().find((one) =>
    one.id === id
  );
  assert.ok(need);
  const text = `node=n1 unit=kv.service dir=${host.path("data")}\n${renderCommand(need.test, () => "")}`;
  return (await host.sh(`${preambleFor(text, service)}\n${text}`)).err;
}

const tlsIn = (host: Host) => ({ ca: host.path("ca"), cert: host.path("cert"), key: host.path("key") });

Deno.test("a user without the role root is named, with the options that help, and without its password", async () => {
  await using host = new Host();
  const answering = (error: string) =>
    host.program("etcdctl", `echo 'Error: etcdserver: ${error}' >&2; exit 1`);
  const ctlEnv = host.write("ctl.env", "ETCDCTL_USER=app:secret\n");
  answering("permission denied");
  const denied = await said(host, "root-role", { ctlEnv });
  assert.match(denied, /user app lacks the role root\n.*grant-role app root.*tls\.clientCert.*ctlEnv/);
  assert.doesNotMatch(denied, /secret/);

  await host.sh(
    `openssl req -x509 -newkey ed25519 -nodes -subj /CN=member-1 -keyout ${host.path("key")} -out ${
      host.path("cert")
    }`,
  );
  answering("user name not found");
  assert.match(
    await said(host, "root-role", { tls: tlsIn(host) }),
    /names member-1, but etcd has no such user/,
  );
  answering("mvcc: required revision is a future revision");
  assert.equal(await said(host, "root-role"), "");
});

Deno.test("tools that cannot restore a snapshot are reported", async () => {
  await using host = new Host();
  for (const name of ["etcdctl", "etcdutl"]) host.program(name, "exit 1");
  assert.match(await said(host, "restore-tool"), /no working etcdutl.*\ninstall the etcdutl/);
  host.program("etcdutl", "echo --data-dir");
  assert.equal(await said(host, "restore-tool"), "");
});

Deno.test("discovery, foreign files and an old systemd would block a repair", async () => {
  await using host = new Host();
  host.write("data/backup.db", "");
  assert.match(await said(host, "own-files"), /not etcd's: backup.db/);
  host.unit({ LoadState: "loaded", Environment: "ETCD_DISCOVERY_SRV=example.org" });
  assert.match(await said(host, "unit"), /ETCD_DISCOVERY_SRV/);
  host.unit({ LoadState: "loaded", Environment: "ETCD_NAME=n1" });
  host.onSystemctl({ "--version": "exec echo 'systemd 239 (239)'" });
  assert.match(await said(host, "unit"), /systemd 240/);
});

Deno.test("the expiry of a client certificate that only ctlEnv names is read", async () => {
  await using host = new Host();
  using ca = await testCa("ca");
  const client = host.write("client.crt", `${pemOf(await ca.leaf())}\n`);
  const ctlEnv = host.write("ctl.env", `ETCDCTL_CERT=${client}\n`);
  const { service } = bound({
    plugin: etcd,
    options: { tls: tlsIn(host), ctlEnv, dataDir: host.path("data") },
  });
  const { bytes } = await host.sh(checkScript([service], n1));
  const { notices } = readCheck(bytes, service, n1, { sentMs: 0, receivedMs: 0 });
  assert.deepEqual(notices.flatMap(({ expiry }) => expiry ? `${expiry.use} ${expiry.path}` : []), [
    `client ${client}`,
  ]);
});

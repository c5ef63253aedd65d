/** Tests what etcd's adoption probe finds on a host, and how its output is parsed. */
import assert from "node:assert/strict";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { probeScript } from "../../../src/node/check.ts";
import { readDocument } from "../../../src/node/document.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { Host } from "../../unit/node/host.ts";

/**
 * Runs the probe on a host whose fake etcd has a unique process name, because real etcd processes may run on
 * this machine.
 */
async function probed(host: Host, usualName = host.process): Promise<Asks> {
  const text = probeScript([{ name: "etcd", probe: etcd.adopt?.probe ?? "" }])
    .replaceAll("quorate_server_name etcd", `echo ${host.process}; :`)
    .replace('[ "$name" = etcd ]', `[ "$name" = ${usualName} ]`);
  const { bytes } = await host.sh(text);
  const asks = readDocument(bytes)?.services.get("etcd");
  assert.ok(asks, "the probe came back whole");
  return asks;
}

Deno.test("etcd's probe finds the process, its command and its unit's files, and only the names of credentials", async () => {
  await using host = new Host();
  const file = host.write(
    "etc/env file",
    "# by hand\nETCD_NAME=n1\n  ETCDCTL_USER=root:secret\nOTHER=1\nETCD_X='a b'\nETCD_INITIAL_CLUSTER_STATE=\"existing\"\n",
  );
  const plain = host.write("etc/plain", "ETCDCTL_CERT=/pki/c.crt\nETCD_Y=1\n");
  host.unit({ LoadState: "loaded", User: "etcd" });
  Deno.writeTextFileSync(
    host.path("unit"),
    `EnvironmentFiles=${file} (ignore_errors=yes)\nEnvironmentFiles=${plain} (ignore_errors=no)\n`,
    { append: true },
  );
  const pid = await host.start({ ETCD_NAME: "n1", ETCDCTL_PASSWORD: "secret", HOME: "/" });
  const asks = await probed(host);
  assert.match(asks.processes?.out ?? "", new RegExp(`^${pid} host \\S+\\n$`));
  assert.equal(asks[`started.${pid}`]?.out, `ETCD_NAME=n1\n--\n${host.path(host.process)}\n600\n`);
  assert.equal(asks[`binary.${pid}`]?.out, `${host.path(host.process)}\n`);
  assert.equal(
    asks[`names.${pid}`]?.out,
    `- ${file}\nETCD_NAME ${file}\nETCDCTL_USER ${file}\nETCD_X ${file}\nETCD_INITIAL_CLUSTER_STATE ${file}\n` +
      `- ${plain}\nsh ${plain}\nETCDCTL_CERT ${plain}\nETCD_Y ${plain}\n`,
  );
  assert.equal(asks[`next.${pid}`]?.out, "ETCD_INITIAL_CLUSTER_STATE=existing\n");
  assert.doesNotMatch(JSON.stringify(asks), /secret/);
  assert.equal(asks.hostname?.out.trim(), Deno.hostname());
  assert.deepEqual(host.list("etc"), ["env file", "plain"], "nothing was written");
  assert.deepEqual(host.calls(), [], "systemctl changed nothing");
});

Deno.test("etcd's probe reports that no process runs", async () => {
  await using host = new Host();
  const asks = await probed(host);
  assert.deepEqual([asks.processes?.code, asks.processes?.out], [0, ""]);
  const { remarks } = etcd.adopt?.read([{ name: "n1", asks, member: undefined }], {}) ?? { remarks: [] };
  assert.equal(remarks[0]?.kind, "stop");
});

Deno.test("a process of another name is not adopted, or run, unless its binary is etcd", async () => {
  await using host = new Host();
  const pid = await host.start();
  const processes = { code: 0, out: `${pid} host edge.service\n`, err: "" };
  const asks: Asks = { ...await probed(host, "etcd"), processes };
  assert.equal(asks[`binary.${pid}`], undefined);
  const { remarks = [] } = etcd.adopt?.read([{ name: "n1", asks, member: undefined }], {}) ?? {};
  assert.match(JSON.stringify(remarks[0]), new RegExp(`etcd is built into ${host.process}`));
});

Deno.test("a stopped unit is found by the content of its binary, whatever that is called", async () => {
  for (
    const [text, expected] of [["etcd Version: %s", /^01 host store.service/], ["backup", /^$/]] as const
  ) {
    await using host = new Host();
    const binary = host.write("kvstore", `\x7fELF\0${text}`);
    Deno.chmodSync(binary, 0o755);
    host.write("units/store.service", `[Service]\nUser=etcd\nExecStart=${binary} --name n1\n`);
    host.unit({
      Id: "store.service",
      User: "etcd",
      ExecStart: `{ path=${binary} ; argv[]=${binary} --name n1 ; ignore_errors=no }`,
    });
    assert.match((await probed(host)).stopped?.out ?? "none", expected);
  }
});

Deno.test("the initial cluster names the other hosts", async () => {
  await using host = new Host();
  host.program("etcdctl", "");
  const pid = await host.start({
    ETCD_DATA_DIR: "/data",
    ETCD_INITIAL_CLUSTER: "a=http://10.0.0.1:2380,b=http://b.example:2380",
  });
  const asks = { ...await probed(host), processes: { code: 0, out: `${pid} host etcd.service\n`, err: "" } };
  const { peers } = etcd.adopt?.read([{ name: "n1", asks, member: undefined }], {}) ?? {};
  assert.deepEqual(peers, ["10.0.0.1", "b.example"]);
});

Deno.test("shared settings go into the config, but a secret is only named", async () => {
  await using host = new Host();
  host.program("etcdctl", "");
  const kept = {
    ETCD_AUTH_TOKEN: "simple",
    ETCD_AUTH_TOKEN_TTL: "3600",
    ETCD_QUOTA_BACKEND_BYTES: "4294967296",
  };
  const secrets = { ETCD_API_TOKEN: "hush", ETCD_HOOK: "https://me:hush@x", ETCD_ROOTPASS: "hush" };
  const pid = await host.start({ ETCD_DATA_DIR: "/data", ...kept, ...secrets });
  const asks = { ...await probed(host), processes: { code: 0, out: `${pid} host etcd.service\n`, err: "" } };
  const adopted = etcd.adopt?.read([{ name: "n1", asks, member: undefined }], {});
  assert.deepEqual(adopted?.options[0]?.env, kept);
  assert.doesNotMatch(JSON.stringify(adopted), /hush/);
  assert.ok(adopted?.remarks.some(({ what }) => what.endsWith(`secret: ${Object.keys(secrets).join(", ")}`)));
});

Deno.test("the client port and its TLS are those that the member listens with", async () => {
  await using host = new Host();
  host.program("etcdctl", "");
  const pid = await host.start({
    ETCD_DATA_DIR: "/data",
    ETCD_AUTO_TLS: "true",
    ETCD_LISTEN_CLIENT_URLS: "https://10.0.0.1:4001",
    ETCD_ADVERTISE_CLIENT_URLS: "http://proxy:80",
  });
  const asks = { ...await probed(host), processes: { code: 0, out: `${pid} host etcd.service\n`, err: "" } };
  for (const clientUrls of [[], ["http://proxy:80"]]) {
    const member = {
      id: "1",
      name: "n1",
      role: "voter",
      peerUrls: ["http://10.0.0.1:2380"],
      clientUrls,
    } as const;
    const [options] = etcd.adopt?.read([{ name: "n1", asks, member }], {}).options ?? [];
    assert.deepEqual([options?.clientPort, options?.autoTls], [4001, "clients"]);
  }
});

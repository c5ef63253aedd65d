/** A setting counts whether it comes from a flag, a variable or a file, but only if etcd uses it. */
import assert from "node:assert/strict";
import { forbidsOf } from "../../../../plugins/etcd/forbids.ts";
import { inEffect } from "../../../../plugins/etcd/settings/effective.ts";
import type { EtcdSettings } from "../../../../plugins/etcd/settings/sources.ts";
import { etcdShell } from "../../../../plugins/etcd/shell.ts";
import { ignoredBy, rejectedBy } from "../../../../plugins/etcd/versions/settings.ts";
import type { Change } from "../../../../src/model/runs/change.ts";
import { n1 } from "../../../unit/node/host.ts";
import { assignmentsIn } from "../../../../plugins/etcd/check/read_settings.ts";
import { printedSettings } from "../../../../plugins/etcd/settings/config_file/read.ts";
import { EtcdHost, recorded } from "../host.ts";
import { options } from "../../../unit/etcd/options.ts";
import { member, seeing } from "../../../unit/etcd/sample_member.ts";

const healthy = await recorded("3.5.30-healthy");

Deno.test("a config file is read in block style, flow style and JSON, without its passwords", async () => {
  await using host = new EtcdHost({});
  const urls = "http://a:1,http://[::1]:2";
  for (
    const text of [
      `# wal-dir: /no\ndata-dir: /a b # here\r\nwal-dir:\nlisten-peer-urls: ${urls}\ndiscovery: ''\nx:\n  password: secret\nlog-outputs: [/l]\nenable-v2: true`,
      `---\n'data-dir': '/a b'\nwal-dir: # none\nlisten-peer-urls: "${urls}"\ndiscovery: null\nlog-outputs: ["/l"]\nenable-v2: true\n`,
      `{data-dir: /a b, listen-peer-urls: '${urls}', log-outputs: [/l], enable-v2: true}\n`,
      ...[0, 2].map((indent) =>
        JSON.stringify(
          {
            "data-dir": "/a b",
            "listen-peer-urls": urls,
            x: { password: "secret" },
            "log-outputs": "/l",
            "enable-v2": true,
          },
          null,
          indent,
        )
      ),
    ]
  ) {
    const { out } = await host.sh(`${etcdShell}\netcd_config_told ${host.write("etc/e.yaml", text)}\n`);
    assert.deepEqual(out.trim().split("\n"), [
      "ETCD_DATA_DIR=/a b",
      `ETCD_LISTEN_PEER_URLS=${urls}`,
      "ETCD_LOG_OUTPUTS=/l",
      "ETCD_ENABLE_V2=true",
    ], text);
  }
});

Deno.test("the files for peers and for clients in a config file are distinguished by their section", async () => {
  await using host = new EtcdHost({});
  const peers = { "cert-file": "/p", "client-cert-file": "/c" };
  const file = {
    "peer-transport-security": peers,
    name: "n1",
    "client-transport-security": { "cert-file": "/s" },
  };
  const block =
    "peer-transport-security:\n  # client-transport-security:\n  cert-file: /p\n  client-cert-file: /c\n" +
    "name: n1\nclient-transport-security: # for clients\n  cert-file: /s\n";
  for (const text of [block, JSON.stringify(file), JSON.stringify(file, null, 2)]) {
    const { code, out, err } = await host.sh(
      `${etcdShell}\netcd_config_told ${host.write("etc/e.yaml", text)}\n`,
    );
    const files = Object.entries(printedSettings(assignmentsIn({ code, out, err }))).filter(([key]) =>
      key.endsWith("_FILE")
    );
    assert.deepEqual(Object.fromEntries(files), {
      ETCD_PEER_CERT_FILE: "/p",
      ETCD_PEER_CLIENT_CERT_FILE: "/c",
      ETCD_CERT_FILE: "/s",
    }, text);
  }
});

Deno.test("with a config file, the check uses that file and ignores variables", async () => {
  await using host = new EtcdHost(healthy);
  const file = host.write(
    "etc/e.yaml",
    `listen-client-urls: http://127.0.0.1:${host.port}\nquota-backend-bytes: 100\n`,
  );
  const ignored = {
    ETCD_DATA_DIR: host.path("data"),
    ETCD_WAL_DIR: "/wal",
    ETCD_LISTEN_CLIENT_URLS: "http://127.0.0.1:1",
  };
  await host.start({ ETCD_CONFIG_FILE: file, ...ignored });
  const local = { ...n1, address: "127.0.0.1" };
  const { view, notices, settings = {} } = await host.look(host.options(), local);
  assert.equal(view?.linearizable, "yes");
  assert.equal(inEffect(settings, "ETCD_WAL_DIR"), undefined);
  assert.ok(notices.some(({ text }) => text.includes("of its quota")));
});

Deno.test("a stopped member's config file and Environment= lines count", async () => {
  await using host = new EtcdHost(healthy);
  const unit = { LoadState: "loaded", ActiveState: "inactive", MainPID: "0" };
  host.unit({ ...unit, Environment: "ETCD_WAL_DIR=/wal A=b" });
  assert.deepEqual(inEffect((await host.look()).settings ?? {}, "ETCD_WAL_DIR"), {
    value: "/wal",
    name: "ETCD_WAL_DIR",
    by: "unit",
  });
  host.unit({
    ...unit,
    Environment: `ETCD_CONFIG_FILE=${host.write("etc/e.yaml", "data-dir: /elsewhere\n")}`,
  });
  assert.match((await host.look()).data.why ?? "", /the service uses \/elsewhere,/);
});

Deno.test("a variable that the unit no longer sets does not forbid the next start", async () => {
  await using host = new EtcdHost(healthy);
  await host.start({
    ETCD_DATA_DIR: host.path("data"),
    ETCD_LISTEN_CLIENT_URLS: "http://127.0.0.1:1",
    ETCD_ENABLE_V2: "true",
  });
  const ignored = async (Environment: string) => {
    host.unit({ LoadState: "loaded", ActiveState: "inactive", MainPID: "0", Environment });
    return ignoredBy([3, 6, 17], (await host.look()).settings ?? {});
  };
  assert.deepEqual(await ignored("ETCD_ENABLE_V2=true"), [{ setting: "ETCD_ENABLE_V2", by: "unit" }]);
  assert.deepEqual(await ignored(""), []);
});

const inFile = (settings: EtcdSettings): EtcdSettings => ({
  "--config-file": "/e.yaml",
  ...Object.fromEntries(Object.entries(settings).map(([key, value]) => [`config:${key}`, value])),
});

Deno.test("version rules judge a config file, and not the variables beside it or settings without an effect", () => {
  const old = { ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: "1h" };
  assert.deepEqual(ignoredBy([3, 7, 4], inFile(old)), [
    { setting: "experimental-corrupt-check-time (use corrupt-check-time)", by: "configFile" },
  ]);
  assert.deepEqual(ignoredBy([3, 7, 4], { ...inFile({}), ...old }), []);
  assert.deepEqual(
    ignoredBy([3, 7, 4], { ETCD_PROXY: "off", ETCD_PROXY_READ_TIMEOUT: "0", ETCD_ENABLE_V2: "false" }),
    [],
  );
  assert.equal(rejectedBy([3, 5, 30], inFile({ ETCD_LOGGER: "capnslog" }))[0]?.setting, "logger=capnslog");
  assert.deepEqual(rejectedBy([3, 5, 30], { ...inFile({}), ETCD_LOGGER: "capnslog" }), []);
});

Deno.test("3.6 exits on the feature gates of 3.7, and 3.5 on a flag of 3.4", () => {
  const gates = { "--feature-gates": "InitialCorruptCheck=true,FastLeaseKeepAlive=false" };
  assert.deepEqual(rejectedBy([3, 6, 17], gates).map(({ unblock }) => unblock), [
    "remove FastLeaseKeepAlive from --feature-gates",
  ]);
  assert.deepEqual(rejectedBy([3, 7, 4], gates), []);
  assert.equal(rejectedBy([3, 5, 30], { "--next-cluster-version-compatible": "true" }).length, 1);
});

const forbids = forbidsOf({ etcd: options, nodes: [n1] });

Deno.test("a PEM revocation list on any member refuses the upgrade to 3.6", async () => {
  await using host = new EtcdHost(healthy);
  const crl = host.write("etc/crl", "-----BEGIN X509 CRL-----\n");
  host.write("etc/env", `ETCD_PEER_CRL_FILE=${crl}\n`);
  const facts = await host.look();
  const refusal = (installed: string) => {
    const seen = seeing({ installed });
    const members = [member, { ...member, id: "a2", node: "n2" }].map((m) => ({ ...m, version: "3.5.33" }));
    const change: Change = { case: "upgrade", member, node: n1, from: "3.5.33", to: installed };
    return forbids(change, { ...seen, members, nodes: { ...seen.nodes, n2: { ...facts, node: "n2" } } });
  };
  assert.match(refusal("3.6.17")?.evidence ?? "", /crl on n2 is in PEM format/);
  assert.equal(refusal("3.5.34"), undefined);
  host.write("etc/env", `ETCD_CLIENT_CRL_FILE=${crl}\n`);
  assert.equal((await host.look()).settings?.oldCrl, `pem ${crl}`);
  for (
    const [start, found] of [["3081b7305f020101", undefined], ["30820234 3082011c 020101", undefined], [
      "3081a3304a300a",
      `v1 ${crl}`,
    ]]
  ) {
    host.write("etc/crl", Uint8Array.fromHex(start?.replaceAll(" ", "").padEnd(40, "0") ?? ""));
    assert.equal((await host.look()).settings?.oldCrl, found, start);
  }
});

Deno.test("with passwords, 3.6 cannot join without its gateway", () => {
  const settings = inFile({ ETCD_ENABLE_GRPC_GATEWAY: "false" });
  const refusal = (installed: string) =>
    forbids({ case: "add", node: n1 }, seeing({ installed, settings, details: { passwords: true } }));
  assert.match(refusal("3.6.17")?.unblock ?? "", /^remove enable-grpc-gateway from \/e.yaml on n1/);
  assert.equal(refusal("3.5.33"), undefined);
});

Deno.test("recover is refused on a release after 3.7", () => {
  const change = {
    case: "recover",
    node: n1,
    others: [],
    former: [],
    token: "t",
    memberId: "a1",
    decided: false,
  } as const;
  assert.match(
    forbids(change, seeing({ installed: "3.8.0" }))?.evidence ?? "",
    /verified only for etcd 3.4 to 3.7/,
  );
  assert.equal(forbids(change, seeing({ installed: "3.7.4" })), undefined);
  assert.equal(forbids({ ...change, decided: true }, seeing({ installed: "3.8.0" })), undefined);
});

Deno.test("a data directory with quotes in its name is read as systemd reads it", async () => {
  await using host = new EtcdHost(healthy);
  for (const [line, path] of [[`"/it's 5%n"`, "/it's 5%n"], [`'/a "b"' `, '/a "b"'], ['"/a\\"b"', '/a"b']]) {
    host.write("etc/env", `ETCD_DATA_DIR=${line}\n`);
    assert.equal((await host.answers()).used?.out, path);
  }
});

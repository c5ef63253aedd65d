/** Reads and edits etcd's config file on a node. The YAML library judges the results. */
import assert from "node:assert/strict";
import { parse } from "yaml";
import { assignmentsIn } from "../../../../plugins/etcd/check/read_settings.ts";
import { editCommand } from "../../../../plugins/etcd/settings/config_file/edit.ts";
import { printedSettings, settingsIn } from "../../../../plugins/etcd/settings/config_file/read.ts";
import { inEffect } from "../../../../plugins/etcd/settings/effective.ts";
import { etcdShell } from "../../../../plugins/etcd/shell.ts";
import type { Settings } from "../../../../src/model/settings/settings.ts";
import { shellFor } from "../../../../src/node/shell.ts";
import { renderCommand } from "../../../../src/playbook/dsl/render.ts";
import { Host } from "../../../unit/node/host.ts";
import { EtcdHost, recorded } from "../host.ts";

const run = (host: Host, command: string) =>
  host.sh(
    `${shellFor(command, etcdShell)}${command}\n`.replace(
      "quorate_pids etcd",
      `quorate_pids ${host.process}`,
    ),
  );
const edit = (host: Host, file: string, settings: Settings) =>
  run(host, renderCommand(editCommand(file, settings), () => ""));
const byLibrary = (text: string) => settingsIn(parse(text, { intAsBigInt: true, uniqueKeys: false }));

const BLOCK = `# The first member.
name: 'n1'   # keep this
data-dir: /var/lib/etcd
quota-backend-bytes:   1073741824  # 1 GiB
wal-dir:
grpc-keepalive-min-time: 5000000000
pre-vote: yes
log-outputs:
- stderr # for the journal
# and a file
- "/var/log/etcd.log"

peer-transport-security:
    # From the CA.
    cert-file: /etc/p.crt
    allowed-cn: [a, "b"]
client-transport-security:
cert-file: /ignored.crt
# The end.
`;

const SETTINGS = {
  ETCD_NAME: "n1",
  ETCD_DATA_DIR: "/var/lib/etcd",
  ETCD_QUOTA_BACKEND_BYTES: "1073741824",
  ETCD_GRPC_KEEPALIVE_MIN_TIME: "5s",
  ETCD_PRE_VOTE: "true",
  ETCD_LOG_OUTPUTS: "stderr,/var/log/etcd.log",
  ETCD_PEER_CERT_FILE: "/etc/p.crt",
  ETCD_PEER_CERT_ALLOWED_CN: "a,b",
};

const asObject = parse(BLOCK);
const FORMS: Readonly<Record<string, string>> = {
  "block": BLOCK,
  "Windows": `\ufeff${BLOCK.replaceAll("\n", "\r\n")}`,
  "no final line break": BLOCK.replace("\n# The end.\n", ""),
  "document markers": `%YAML 1.1\n---\n${BLOCK}...\n`,
  "indented": BLOCK.replace(/^/gm, "  "),
  "a repeated key": `quota-backend-bytes: 1\n${BLOCK}`,
  "a value on the next line": BLOCK.replace("   1073741824", " # bytes\n  0x4000_0000"),
  "a folded value": BLOCK.replace(": /var/lib/etcd", ": >-\n  /var/lib/etcd"),
  "anchors": `x: &tls\n  cert-file: /etc/p.crt\n  allowed-cn: [c]\n  dir: &dir /var/lib/etcd\n${
    BLOCK.replace("cert-file: /etc/p.crt", "<<: *tls").replace("data-dir: /var/lib/etcd", "data-dir: *dir")
  }`,
  "JSON on one line": JSON.stringify(asObject).replaceAll("/", "\\/").replace("n1", "n\\u0031"),
  "JSON with tabs": `${JSON.stringify(asObject, null, "\t")}\n`,
  "flow": `# Flow.\n${
    JSON.stringify(asObject, null, 1).replaceAll('"', "").replace("n1,", "n1, # keep this")
  }\n`,
};

const CHANGES = {
  ETCD_QUOTA_BACKEND_BYTES: "2147483648",
  ETCD_GRPC_KEEPALIVE_MIN_TIME: "90s",
  ETCD_LOG_OUTPUTS: "stdout",
  ETCD_WAL_DIR: "/a b#c",
  ETCD_AUTO_COMPACTION_RETENTION: "1",
  ETCD_LOG_ROTATION_CONFIG_JSON: `{"it's": "$HOME \\\\"}`,
  ETCD_PEER_CLIENT_CERT_AUTH: "true",
  ETCD_TRUSTED_CA_FILE: "/etc/ca.crt",
  ETCD_SOCKET_REUSE_PORT: "true",
};

const commentsOf = (text: string): readonly string[] => (text.match(/# [^\r\n]*/g) ?? []).toSorted();

for (const [form, text] of Object.entries(FORMS)) {
  Deno.test(`a config file is read and edited, and keeps its comments: ${form}`, async () => {
    await using host = new Host();
    const file = host.write("etc/etcd.yml", text);
    const read = async () => printedSettings(assignmentsIn(await run(host, `etcd_config_told ${file}`)));
    assert.deepEqual([await read(), byLibrary(text)], [SETTINGS, SETTINGS]);

    assert.equal((await edit(host, file, { ...CHANGES, ETCD_PRE_VOTE: "" })).err, "");
    const edited = new TextDecoder("utf-8", { ignoreBOM: true }).decode(Deno.readFileSync(file));
    const { ETCD_PRE_VOTE: _, ...expected } = { ...SETTINGS, ...CHANGES };
    assert.deepEqual([await read(), byLibrary(edited)], [expected, expected], edited);
    assert.deepEqual(commentsOf(edited), commentsOf(text), edited);
    if (form.startsWith("JSON")) assert.equal(JSON.parse(edited)["grpc-keepalive-min-time"], 90e9);
    if (form === "Windows") assert.match(edited, /^\ufeff([^\r\n]*\r\n)+$/);
  });
}

Deno.test("an edit changes only its values, keeps the mode, and can be undone exactly", async () => {
  await using host = new Host();
  const file = host.write("etc/etcd.yml", BLOCK);
  Deno.chmodSync(file, 0o640);
  await edit(host, file, {
    ETCD_QUOTA_BACKEND_BYTES: "2",
    ETCD_SOCKET_REUSE_PORT: "1",
    ETCD_LOG_LEVEL: "debug",
    ETCD_METRICS: "off",
  });
  const added = 'socket-options:\n  reuse-port: true\nlog-level: debug\nmetrics: "off"\n# The end.';
  assert.equal(host.read("etc/etcd.yml"), BLOCK.replace("1073741824", "2").replace("# The end.", added));
  assert.equal((Deno.statSync(file).mode ?? 0) & 0o777, 0o640);
  await edit(host, file, {
    ETCD_QUOTA_BACKEND_BYTES: "1073741824",
    ETCD_SOCKET_REUSE_PORT: "",
    ETCD_LOG_LEVEL: "",
    ETCD_METRICS: "",
  });
  assert.equal(host.read("etc/etcd.yml"), BLOCK);
});

Deno.test("a key is removed from any place in a JSON file", async () => {
  await using host = new Host();
  const all = { name: "n1", metrics: "basic", logger: "zap" };
  for (const keys of [["name"], ["metrics"], ["logger"], Object.keys(all)]) {
    const file = host.write("etc/etcd.json", JSON.stringify(all, null, 2));
    await edit(host, file, Object.fromEntries(keys.map((key) => [`ETCD_${key.toUpperCase()}`, ""])));
    const left = Object.entries(all).filter(([key]) => !keys.includes(key));
    assert.deepEqual(JSON.parse(host.read("etc/etcd.json")), Object.fromEntries(left));
  }
});

Deno.test("a missing config file is created with its directory, as JSON if its name says so", async () => {
  await using host = new Host();
  for (const name of ["etcd.yml", "etcd.json"]) {
    const parser: (text: string) => unknown = name.endsWith(".json") ? JSON.parse : parse;
    await edit(host, host.path(`etc/new/${name}`), { ETCD_NAME: "007", ETCD_PEER_AUTO_TLS: "true" });
    assert.deepEqual(parser(host.read(`etc/new/${name}`)), {
      "name": "007",
      "peer-transport-security": { "auto-tls": true },
    });
    assert.equal((Deno.statSync(host.path(`etc/new/${name}`)).mode ?? 0) & 0o777, 0o644);
  }
});

Deno.test("an edit leaves the aliases of a value unchanged", async () => {
  await using host = new Host();
  const file = host.write("etc/etcd.yml", "snapshot-count: &count 5\nmax-wals: *count\n");
  await edit(host, file, { ETCD_SNAPSHOT_COUNT: "7" });
  assert.deepEqual(byLibrary(host.read("etc/etcd.yml")), { ETCD_SNAPSHOT_COUNT: "7", ETCD_MAX_WALS: "5" });
});

Deno.test("a file that cannot be edited stays unchanged, and the error has the line but not its text", async () => {
  await using host = new Host();
  for (
    const [text, error] of [
      ["name: n1\npassword hunter2\n", /^line 2 of \S+ is neither YAML nor JSON/],
      ['name: n1\n\npassword: "hunter2\n', /^line 3 of \S+ has a quote that is not closed/],
      ['{"name": "n1", "password": "hunter2"', /^line \d of \S+ is neither/],
      [
        "client-transport-security: &tls\n  auto-tls: true\npeer-transport-security: *tls\n",
        /^line 1 .* anchor/,
      ],
    ] as const
  ) {
    const { code, err } = await edit(host, host.write("etc/etcd.yml", text), { ETCD_CERT_FILE: "/c" });
    assert.deepEqual([code, host.read("etc/etcd.yml")], [1, text]);
    assert.match(err, error);
    assert.doesNotMatch(err, /hunter2/);
  }
});

Deno.test("the secrets of a config file stay on the node", async () => {
  await using host = new EtcdHost(await recorded("3.5.30-healthy"));
  const file = host.write(
    "etc/etcd.yml",
    "name: n1 # hunter2\nvault-secret: hunter2\ndiscovery-proxy: http://me:hunter2@proxy\n" +
      "discovery-config:\n  token: hunter2\n  client: {auth: {password: hunter2}}\n",
  );
  await host.start({ ETCD_CONFIG_FILE: file, ETCD_DATA_DIR: host.path("data") });
  const answers = await host.answers();
  assert.match(answers.config?.out ?? "", /^ETCD_NAME=n1$/m);
  assert.doesNotMatch(JSON.stringify(answers), /hunter2/);
});

Deno.test("the check warns if the config file of a running member is broken", async () => {
  await using host = new EtcdHost(await recorded("3.5.30-healthy"));
  const file = host.write("etc/etcd.yml", "name: n1\nmax-wals 5\n");
  await host.start({ ETCD_CONFIG_FILE: file, ETCD_DATA_DIR: host.path("data") });
  const { notices } = await host.look();
  assert.match(notices.map(({ text }) => text).join("\n"), /next start may fail: line 2 of \S+ is neither/);
});

Deno.test("after an edit, the check reports what the process has read until it is restarted", async () => {
  await using host = new EtcdHost(await recorded("3.5.30-healthy"));
  const file = host.write("etc/etcd.yml", "max-wals: 5\n");
  await host.start({ ETCD_CONFIG_FILE: file, ETCD_DATA_DIR: host.path("data") });
  const maxWals = async () => inEffect((await host.look()).settings ?? {}, "ETCD_MAX_WALS")?.value;
  for (const value of ["6", "7"]) {
    assert.equal((await run(host, `etcd_record_start etcd.service ${host.path("data")} ${file}`)).err, "");
    await edit(host, file, { ETCD_MAX_WALS: value });
    assert.equal(await maxWals(), "5");
  }
  // The record of an earlier process with the same id.
  host.write("quorate-etcd/etcd.service", host.read("quorate-etcd/etcd.service").replace(/ \d+/, " 1"));
  assert.equal(await maxWals(), "7");
});

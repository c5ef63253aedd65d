/** Tests the shell functions with which the node check finds where etcd gets its settings. */
import assert from "node:assert/strict";
import { withGateway } from "../../../../plugins/etcd/check/gateway.ts";
import { etcdNotices } from "../../../../plugins/etcd/check/warnings.ts";
import { ownSettings } from "../../../../plugins/etcd/settings/desired_settings.ts";
import { etcdDrift } from "../../../../plugins/etcd/settings/drift.ts";
import type { HostNode } from "../../../../src/model/facts/node.ts";
import { shadowed } from "../../../../plugins/etcd/settings/sources.ts";
import { etcdShell } from "../../../../plugins/etcd/shell.ts";
import { nodeShell } from "../../../../src/node/shell.ts";
import type { Asked } from "../../../../src/playbook/contract/plugin.ts";
import { Host } from "../../../unit/node/host.ts";
import { options, tls } from "../../../unit/etcd/options.ts";
import { readDetails, readTold } from "../../../../plugins/etcd/check/read_settings.ts";

const said = (out: string): Asked => ({ code: 0, out, err: "" });
const read = (env: string, told: string, unit = "") =>
  readTold({ env: said(env), told: said(told), unit: said(unit) }, options);

/** Returns the output of `etcd_told_process` for a process with these variables and arguments. */
async function process(environ: readonly string[], words: readonly string[]): Promise<string> {
  await using host = new Host();
  const zeros = (all: readonly string[]) => all.map((word) => `${word}\0`).join("");
  host.write("proc/7/environ", zeros(environ));
  host.write("proc/7/cmdline", zeros(words));
  const text = nodeShell.replaceAll("/proc/", `${host.path("proc")}/`);
  const { code, out } = await host.sh(`${text}\n${etcdShell}\netcd_told_process 7\n`);
  assert.equal(code, 0);
  return out;
}

Deno.test("the flags of a running etcd are read with their values, in any syntax", async () => {
  const words = [
    "/usr/bin/etcd",
    "--name",
    "n1",
    "-data-dir=/x",
    "--wal-dir=",
    "--client-cert-auth",
    "--debug",
  ];
  const told = await process(["HOME=/", "ETCD_NAME=x", "ETCD_LOGGER=zap", "A=--b=c"], words);
  assert.deepEqual(read("ETCD_LOGGER=other\nETCD_METRICS=basic\n", told), {
    ETCD_LOGGER: "zap",
    "--name": "n1",
    "--data-dir": "/x",
    "--wal-dir": "",
    "--client-cert-auth": "true",
    "--debug": "true",
    unheard: "yes",
  });
});

Deno.test("a variable that was renamed for the next version is reported under the running process's name", () => {
  const told = "process\nETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT=777\n";
  assert.equal(read("ETCD_COMPACTION_BATCH_LIMIT=777\n", told)?.ETCD_COMPACTION_BATCH_LIMIT, "777");
});

Deno.test("a running etcd that was started without a listen address is detected", async () => {
  const unheard = async (environ: readonly string[], ...words: readonly string[]) =>
    read("ETCD_LISTEN_PEER_URLS=http://a:1\n", await process(environ, ["/usr/bin/etcd", ...words]))?.unheard;
  assert.equal(await unheard(["ETCD_NAME=n1"], "--data-dir=/x"), "yes");
  assert.equal(await unheard(["ETCD_LISTEN_PEER_URLS=http://a:1"]), undefined);
  assert.equal(await unheard([], "--listen-client-urls", "http://a:1"), undefined);
  assert.equal(await unheard([], "--config-file=/e.yaml"), undefined);
  assert.equal(await unheard(["ETCD_CONFIG_FILE=/e.yaml"]), undefined);
});

Deno.test("flags and variables do not conflict beside a config file, because etcd ignores both", async () => {
  const told = read(
    "ETCD_NAME=x\n",
    await process([], ["/usr/bin/etcd", "--config-file=/e.yaml", "--name=n1"]),
  );
  assert.deepEqual(shadowed(told ?? {}), []);
  assert.deepEqual(shadowed({ "--name": "n1", ETCD_NAME: "x" }), ["ETCD_NAME"]);
});

Deno.test("the settings of a stopped unit are the file and the flags of its next start", async () => {
  await using host = new Host();
  const env = host.write("etc/env", 'ETCD_NAME=n1\nDAEMON_ARGS="--quota-backend-bytes 1 --data-dir=/y"\n');
  host.write("env.out", host.read("etc/env"));
  host.unit({
    LoadState: "loaded",
    Environment: "DAEMON_ARGS=",
    EnvironmentFiles: `${env} (ignore_errors=yes)`,
    ExecStart: "{ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd $DAEMON_ARGS ; ignore_errors=no }",
  });
  const { out } = await host.sh(`${nodeShell}\n${etcdShell}\netcd_told_unit kv.service\n`);
  assert.match(out, /^ETCD_DATA_DIR=\/y$/m, "where the check looks for the data");
  const told = read(host.read("etc/env"), out);
  assert.deepEqual([told?.ETCD_NAME, told?.["--quota-backend-bytes"], told?.["--data-dir"]], [
    "n1",
    "1",
    "/y",
  ]);
  assert.equal(told?.unheard, "yes");
  host.write("etc/env", "ETCD_LISTEN_PEER_URLS=http://a:1\n");
  const heard = await host.sh(`${nodeShell}\n${etcdShell}\netcd_told_unit kv.service\n`);
  assert.equal(read("", heard.out)?.unheard, undefined);
});

Deno.test("the settings report a unit that does not read the environment file", () => {
  const unit = (file: string) => `LoadState=loaded\nEnvironmentFiles=${file} (ignore_errors=yes)\n`;
  const unread = (shown: string) => read("", "", shown)?.unread;
  assert.equal(unread(unit(options.envFile)), undefined);
  assert.equal(unread(unit("/etc/other")), options.envFile);
  assert.equal(unread("LoadState=not-found\n"), undefined);
});

Deno.test("the settings report a configured certificate that the node lacks", () => {
  const asks = { env: said(""), certificates: { code: 2, out: `${tls.cert}\n-----BEGIN\n`, err: "" } };
  const more = { ...tls, clientCert: "/pki/client.crt", clientKey: "/pki/client.key" };
  assert.equal(readDetails(asks, { ...options, tls }).noCertificate, undefined);
  assert.equal(readDetails(asks, { ...options, tls: more }).noCertificate, "/pki/client.crt");
  assert.equal(
    readDetails({ env: said("") }, { ...options, tls: more }).noCertificate,
    undefined,
    "it was not looked for",
  );
});

Deno.test("a variable in a file that the unit reads later is reported, and restarts no member", async () => {
  await using host = new Host();
  const files = [
    host.write("etc/earlier", "ETCD_METRICS=basic\n"),
    options.envFile,
    host.path("etc/absent"),
    host.write("etc/later", 'ETCD_LOGGER="zap"\nETCD_LISTEN_PEER_URLS=http://10.9.0.99:2380\n'),
  ];
  const unit = files.map((file) => `EnvironmentFiles=${file} (ignore_errors=yes)\n`).join("");
  host.write("check/unit.out", unit);
  const { code, out, err: name } = await host.sh(`${nodeShell}\n${etcdShell}
ask() { printf %s "$1" >&2; shift 2; "$@"; }
cd ${host.path("check")} && etcd_check_later ${options.envFile}\n`);
  assert.equal(code, 0);
  const config = { ...options, env: { ETCD_LOGGER: "other", ETCD_METRICS: "extensive" } };
  const node = { name: "n1", address: "10.9.0.1" } as HostNode;
  const lines = (settings: object) => Object.entries(settings).map((pair) => `${pair.join("=")}\n`).join("");
  const asks = {
    env: said(lines(ownSettings(config, node))),
    told: said(`process\n${lines({ ...ownSettings(config, node), ETCD_METRICS: "basic" })}${out}`),
    unit: said(unit),
    [name]: said(out),
    gateway: said("{}\n{}\n{}\n{}\n"),
  };
  const settings = readTold(withGateway(asks), config) ?? assert.fail();
  const { firstStart: _, ...drift } = etcdDrift(config, { settings }, node, {
    peerUrls: ["http://10.9.0.99:2380"],
  });
  assert.deepEqual(drift, { settings: { ETCD_METRICS: "extensive" } });
  const notices = etcdNotices(undefined, undefined, settings, config).map(({ text }) => text);
  assert.match(notices.join("\n"), /^the config's ETCD_LOGGER has no effect[^\n]*$/);
});

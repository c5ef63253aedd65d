/** The cost of a node check, in figures that do not depend on the machine: round trips, bytes and programs. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { loadConfig } from "../../../src/config/find_file.ts";
import { nodeChecks } from "../../../src/engine/view/node_checks.ts";
import { bind, configFormat, loadPlugins } from "../../../src/manager/registry.ts";
import type { Fleet } from "../../../src/model/io/fleet.ts";
import type { HostNode } from "../../../src/model/facts/node.ts";
import { checkScript, laterCheckScript, shortCheckScript, tools } from "../../../src/node/check.ts";
import { readAsks } from "../../../src/node/parse.ts";
import { functionNames } from "../../../src/node/shell.ts";
import { NEEDS_FULL_CHECK } from "../../../src/node/short_check.ts";
import type { Service } from "../../../src/playbook/contract/plugin.ts";
import { type Host, n1, service } from "../../unit/node/host.ts";
import { all, healthy, log } from "../etcd/gateway_answers.ts";
import { EtcdHost } from "../etcd/host.ts";
import { onHost } from "./on_host.ts";

await loadPlugins();

async function configured(path: string, plugin: string): Promise<readonly [Service, HostNode]> {
  const { config } = await loadConfig({ env: {}, cwd: "/", path }, configFormat);
  const one = config?.services.map((s) => bind(config, s).service).find((s) => s.plugin === plugin);
  assert.ok(one && config?.nodes[0], `${path} has no service of ${plugin}`);
  return [one, config.nodes[0]];
}

const short = (services: readonly Service[], node = n1): string =>
  shortCheckScript(services, node) ?? assert.fail("there is no short check");

/**
 * The maximum script size in bytes: for a node's first check, for later checks, and for a check with all
 * functions.
 */
const BUDGETS = [
  { plugin: "etcd", example: "both", first: 48_000, later: 110_750, full: 117_000 },
  { plugin: "zookeeper", example: "both", first: 46_500, later: 103_750, full: 104_500 },
  { plugin: "ceph-mon", example: "ceph", first: 39_250, later: 77_000, full: 83_250 },
  { plugin: "kafka-kraft", example: "kafka", first: 97_000, later: 97_000, full: 106_750 },
] as const;

for (const { plugin, example, first, later, full } of BUDGETS) {
  Deno.test(`the checks of ${plugin} stay within their size`, async () => {
    const path = fileURLToPath(new URL(`../../../examples/${example}.yaml`, import.meta.url));
    const [one, node] = await configured(path, plugin);
    const laterScript = laterCheckScript([one], node);
    const sent = shortCheckScript([one], node) ?? laterScript;
    const fullScript = checkScript([one], node);
    assert.ok(sent.length <= first, `the first check has ${sent.length} bytes`);
    assert.ok(laterScript.length <= later, `a later check has ${laterScript.length} bytes`);
    assert.ok(fullScript.length <= full, `the full check has ${fullScript.length} bytes`);
    const defined = functionNames(one.shell);
    assert.deepEqual(one.rareFunctions?.filter((name) => !defined.includes(name)) ?? [], []);
  });
}

/**
 * Gives the host a running member with data, so that the check needs none of the core's rarely used
 * functions.
 */
async function runMember(host: Host, env: Readonly<Record<string, string>> = {}): Promise<void> {
  host.unit({ LoadState: "loaded", ActiveState: "active", MainPID: `${await host.start(env)}` });
}

const withRare = (host: Host, check: string, name = "metadata"): Service =>
  service(host, {
    name,
    shell: "rare() {\n\techo rare\n}\n",
    rareFunctions: ["rare"],
    check: () => `tell disk 'c1 m1'\n${check}`,
  });

onHost.test("a short check that needs no rare function gives the answers of the full one", async (host) => {
  await runMember(host);
  const one = withRare(host, "false && rare");
  const names = async (script: string) => Object.keys(readAsks((await host.sh(script)).bytes, one) ?? {});
  const expected = await names(checkScript([one], n1));
  assert.ok(expected.includes("pids"));
  assert.deepEqual(await names(short([one])), expected);
  assert.doesNotMatch(short([one]), /echo rare/);
});

onHost.test("a short check that calls a rare function prints nothing, and leaves nothing behind", async (host) => {
  await runMember(host);
  Deno.mkdirSync(host.path("tmp"));
  for (const call of ["ask a 0 rare", 'tell a "$(rare | cat)"', "(ask a 0 rare) &\nwait"]) {
    const script = short([withRare(host, "", "other"), withRare(host, call)]);
    const { code, out } = await host.sh(script.replaceAll("/run/quorate.", `${host.path("tmp")}/quorate.`));
    assert.deepEqual([code, out, host.list("tmp")], [NEEDS_FULL_CHECK, "", []], call);
  }
});

onHost.test("a node gets the full check if one of its plugins names no rare functions", (host) => {
  assert.equal(shortCheckScript([withRare(host, ""), service(host, { name: "custom" })], n1), undefined);
  return Promise.resolve();
});

/** Checks the host as each pass of one manager does, and records the exit code of each script. */
function manager(host: Host, one: Service, node: HostNode, prefix = "") {
  const codes: number[] = [];
  Deno.mkdirSync(host.path("tmp"));
  const run: Fleet["run"] = async (_, script) => {
    // A real check runs as root, and may write to /run.
    const asRoot = script.replace("[ -O /proc/1 ]", "true")
      .replaceAll("/run/quorate.", `${host.path("tmp")}/quorate.`);
    const { code, bytes } = await host.sh(prefix + asRoot);
    codes.push(code);
    return { kind: "exited", code, stdout: bytes, stderr: new Uint8Array() };
  };
  const fleet = { run } as Partial<Fleet> as Fleet;
  const clock = { now: () => 0, wall: () => Date.now(), sleep: () => Promise.resolve() };
  return { codes, check: () => nodeChecks(fleet, clock).check(one, node) };
}

onHost.test("only the first check of a stopped member takes a second round trip", async (host) => {
  const { codes, check } = manager(host, withRare(host, "ask a 0 rare"), n1);
  assert.deepEqual([(await check()).process, codes], ["no", [NEEDS_FULL_CHECK, 0]]);
  assert.deepEqual([(await check()).process, codes], ["no", [NEEDS_FULL_CHECK, 0, 0]]);
});

onHost.test("a later check is repeated once if it has to read the scripts of a unit", async (host) => {
  host.unit({ LoadState: "loaded", ExecStart: "{ path=/x ; argv[]=/x ; ignore_errors=no }" });
  const { codes, check } = manager(host, service(host), n1);
  assert.ok((await check()).foreignUnit);
  assert.ok((await check()).foreignUnit);
  assert.deepEqual(codes, [NEEDS_FULL_CHECK, 0, 0]);
});

/**
 * Fills a folder with wrappers that log each program call. Timeouts are disabled, because the machine may be
 * busy.
 */
async function recordPrograms(host: Host): Promise<string> {
  const paths = await host.sh(`for one in ${tools.join(" ")} awk bash ls; do command -v "$one"; done`);
  const programs = new Map(
    paths.out.trim().split("\n").map((path) => [path.split("/").at(-1), `${path} "$@"`]),
  );
  programs.set("systemctl", `${programs.get("cat")?.split(" ")[0]} ${host.path("unit")}`);
  programs.set("timeout", '"$@"');
  for (const [name, command] of programs) {
    const skipped = name === "timeout" ? '[ "$1" != -k ] || shift 2\nshift\n' : "";
    const text = `#!/bin/sh\necho ${name} >>${host.path("started")}\n${skipped}exec ${command}\n`;
    Deno.chmodSync(host.write(`recorded/${name}`, text), 0o755);
  }
  return host.path("recorded");
}

Deno.test("the check of a healthy etcd member takes one round trip, and starts only the listed programs", async () => {
  await using host = new EtcdHost(healthy, () => all);
  host.write("data/member/wal/0000000000000001-0000000000000010.wal", log);
  host.write("etc/env", "ETCD_NAME=n1\n");
  host.write("state/metadata/latch", "a latch\n");
  const url = `http://127.0.0.1:${host.port}`;
  await runMember(host, { ETCD_DATA_DIR: host.path("data"), ETCD_LISTEN_CLIENT_URLS: url });
  const { dataDir, envFile, clientPort } = host.options();
  const options = { dataDir, envFile, clientPort, binary: host.path(host.process) };
  const config = JSON.stringify({
    version: 1,
    nodes: { n1: { host: "127.0.0.1" } },
    services: { metadata: { plugin: "etcd", members: ["n1"], options } },
  });
  const [etcd, node] = await configured(host.write("quorate.yaml", config), "etcd");
  const path = `PATH=${await recordPrograms(host)}\n`;
  const { codes, check } = manager(host, { ...etcd, process: host.process }, node, path);

  assert.deepEqual([(await check()).view?.linearizable, codes], ["yes", [0]]);
  // A real etcd needs no readlink calls, because it has several threads and keeps its log open.
  assert.equal(
    host.read("started").trim().split("\n").sort().join(" "),
    "awk base64 bash cat mktemp od readlink readlink readlink rm sed sed sed stat stat stat systemctl timeout timeout timeout timeout",
  );
});

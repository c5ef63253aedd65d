/** The files that etcd's real start writes, and its test start does not. */
import assert from "node:assert/strict";
import type { Command, NodeFacts, Settings } from "quorate";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { createLogFolders } from "../../../plugins/etcd/preflight/log_files.ts";
import { restartPreflightOf } from "../../../plugins/etcd/preflight/preflight.ts";
import type { EtcdOptions } from "../../../plugins/etcd/options.ts";
import { joinNeeds } from "../../../plugins/etcd/readiness/needs.ts";
import { preambleFor } from "../../../src/node/shell.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { rootTest } from "../../needs.ts";
import { cluster, host as nodeNamed, target } from "../../unit/core_samples.ts";
import { options as usual } from "../../unit/etcd/options.ts";
import { Host } from "../../unit/node/host.ts";

const desired = target("n1 n2 n3 n4");
const n4 = nodeNamed("n4");

function contextOf(more: Partial<EtcdOptions>, settings: Settings = {}) {
  const facts: Partial<NodeFacts> = { settings, installed: "3.5.33" };
  const seen = cluster(desired, "n1 n2 n3", { nodes: { n4: facts } });
  return { seen, nodes: desired.nodes, options: { ...usual, ...more } };
}
type Context = ReturnType<typeof contextOf>;

function hostAsNobody(more: Settings = {}): Host {
  const host = new Host();
  Deno.chmodSync(host.root, 0o755);
  host.unit({ LoadState: "loaded", User: "nobody", DynamicUser: "no", LogsDirectory: "", ...more });
  return host;
}

/** Runs a command, and returns its standard error. */
async function errorOf(host: Host, { options }: Context, command: Command): Promise<string> {
  const service = etcd.bind({ name: "kv", nodes: desired.nodes, options: options as never });
  const text = `node=n4 unit=kv.service\n${renderCommand(command, () => "")}`;
  const { code, err } = await host.sh(`${preambleFor(text, service)}\n${text}`);
  assert.equal(code === 0, err === "", err);
  return err.replaceAll(host.root, "");
}

async function unmet(host: Host, context: Context, id = "log-file"): Promise<string> {
  const need = joinNeeds(context.options, context.nodes, n4, context.seen).find((one) => one.id === id);
  assert.deepEqual(need?.neededFor, ["replace", "repair"]);
  return await errorOf(host, context, need.test);
}

rootTest("a join creates the folder of a log file that the config names", async () => {
  await using host = hostAsNobody();
  const context = contextOf({ env: { ETCD_LOG_OUTPUTS: `stderr,${host.path("log/etcd/etcd.log")}` } });
  assert.equal(await unmet(host, context), "");
  const [{ action } = assert.fail()] = createLogFolders(n4, context);
  assert.ok(action.do === "run");
  assert.equal(await errorOf(host, context, action.command), "");
  assert.equal(Deno.statSync(host.path("log/etcd")).uid, 65534);
  assert.equal(await unmet(host, context), "");
});

rootTest("a log file that only the node names is tested as etcd's user, and gets no folder", async () => {
  await using host = hostAsNobody();
  const context = contextOf({}, { "--log-outputs": host.path("log/etcd.log") });
  assert.deepEqual(createLogFolders(n4, context), []);
  assert.match(await unmet(host, context), /the folder of etcd's log file \/log\/etcd.log is missing/);
  Deno.mkdirSync(host.path("log"));
  assert.match(await unmet(host, context), /the user nobody cannot write.*\n.*let nobody write to \/log\n/);
  Deno.chownSync(host.path("log"), 65534, null);
  assert.equal(await unmet(host, context), "");
  host.write("log/etcd.log", "");
  assert.match(await unmet(host, context), /let nobody write to \/log\/etcd.log/);
});

rootTest("a unit that may create the folder is not refused, and the start guard creates none", async () => {
  for (
    const [properties, isRefused] of [
      [{ LogsDirectory: "etcd" }, false],
      [{ ExecStartPre: "{ path=/bin/mkdir ; argv[]=/bin/mkdir -p /log }" }, false],
      [{ ExecStartPre: "{ path=/bin/sh ; argv[]=/bin/sh -c … /etc/zz-quorate-guard.conf }" }, true],
    ] as const
  ) {
    await using host = hostAsNobody(properties);
    const context = contextOf({}, { ETCD_LOG_OUTPUTS: host.path("log/etcd.log") });
    assert.equal(await unmet(host, context) !== "", isRefused, JSON.stringify(properties));
  }
});

Deno.test("a log file with rotation is not tested, because etcd creates its folder", () => {
  const { options, nodes, seen } = contextOf({}, {
    ETCD_LOG_OUTPUTS: "/log/a",
    ETCD_ENABLE_LOG_ROTATION: "true",
  });
  assert.ok(!joinNeeds(options, nodes, n4, seen).some(({ id }) => id === "log-file"));
});

rootTest("a member is not stopped for a log file that it could not open", async () => {
  await using host = hostAsNobody();
  const context = contextOf({});
  const changes = { ETCD_LOG_OUTPUTS: host.path("log/etcd.log") };
  const command = restartPreflightOf(context.options)(n4, context.seen, changes) ?? assert.fail();
  assert.match(
    await errorOf(host, context, command),
    /n4 could not start again: the folder of etcd's log file/,
  );
});

rootTest("a node is refused if etcd could not create a separate write-ahead log", async () => {
  await using host = hostAsNobody();
  const context = contextOf({ walDir: host.path("fast/wal") });
  assert.equal(await unmet(host, context, "wal-parent"), "");
  host.write("fast/other", "");
  assert.match(await unmet(host, context, "wal-parent"), /let nobody write to \/fast\n/);
  Deno.chownSync(host.path("fast"), 65534, null);
  assert.equal(await unmet(host, context, "wal-parent"), "");
});

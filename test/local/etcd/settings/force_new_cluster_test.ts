/** A member that would remove all others at its next start, because of `force-new-cluster`. */
import assert from "node:assert/strict";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import { etcdDrift } from "../../../../plugins/etcd/settings/drift.ts";
import { etcdNotices } from "../../../../plugins/etcd/check/warnings.ts";
import { clearForceNewCluster, wouldLeave } from "../../../../plugins/etcd/settings/force_new_cluster.ts";
import {
  type EtcdSettings,
  FORCE,
  FORCED,
  OVERRULED,
  UNREAD,
} from "../../../../plugins/etcd/settings/sources.ts";
import { etcdShell } from "../../../../plugins/etcd/shell.ts";
import type { Change } from "../../../../src/model/runs/change.ts";
import { nodeShell } from "../../../../src/node/shell.ts";
import { Host, n1 } from "../../../unit/node/host.ts";
import { EtcdHost } from "../host.ts";
import { options } from "../../../unit/etcd/options.ts";
import { member, seeing } from "../../../unit/etcd/sample_member.ts";
import { readTold } from "../../../../plugins/etcd/check/read_settings.ts";

const saying = (settings: EtcdSettings) => seeing({ settings });
const { tls: _tls, ctlEnv: _ctlEnv, ...plain } = options;
const theirs = { ...options, configureMembers: false };
const starts: readonly Change[] = [
  { case: "repairCrashed", node: n1, member },
  { case: "repairConfig", node: n1, member, settings: {}, latchOnly: false },
  { case: "restart", nodes: [n1] },
  { case: "bootstrap", nodes: [n1], token: "t" },
  { case: "add", node: n1 },
];

Deno.test("force-new-cluster in the environment file is turned off before a start", () => {
  const told = { [FORCE]: "true" };
  assert.deepEqual(etcdDrift(options, { settings: told }, n1, member).firstStart, { [FORCE]: "false" });
  assert.deepEqual(etcdDrift(options, { settings: { [FORCE]: "false" } }, n1, member), { settings: {} });
  assert.equal(clearForceNewCluster(n1, saying(told), options).length, 1);
  assert.equal(clearForceNewCluster(n1, saying({}), options).length, 0);
  for (const change of starts) assert.equal(wouldLeave(options, change, saying(told)), undefined);
});

Deno.test("a member is not started or restarted if Quorate cannot turn off its force-new-cluster", () => {
  for (const change of starts) {
    const refusal = (told: EtcdSettings, given = options) => wouldLeave(given, change, saying(told));
    assert.match(
      refusal({ [FORCED]: "--force-new-cluster" })?.unblock ?? "",
      /^remove --force-new-cluster from/,
    );
    assert.match(refusal({ [FORCED]: "/etc/e.yaml" })?.unblock ?? "", /from \/etc\/e\.yaml on n1/);
    assert.match(
      refusal({ [FORCE]: "1" }, theirs)?.unblock ?? "",
      new RegExp(`from ${options.envFile} on n1`),
    );
    assert.equal(refusal({ "--force-new-cluster": "true" }), undefined, "the unit no longer says it");
  }
  const latch: Change = { case: "repairConfig", node: n1, member, settings: {}, latchOnly: true };
  assert.equal(wouldLeave(options, latch, saying({ [FORCED]: "--force-new-cluster" })), undefined);
});

Deno.test("a correction of the environment file is not trusted if another source also sets force-new-cluster", () => {
  const start: Change = { case: "repairCrashed", node: n1, member };
  for (const also of [{ [FORCED]: "--force-new-cluster" }, { [OVERRULED]: "/etc/e" }]) {
    const seen = saying({ [FORCE]: "true", ...also });
    assert.equal(clearForceNewCluster(n1, seen, options).length, 0);
    assert.match(wouldLeave(options, start, seen)?.evidence ?? "", /would remove all other members/);
  }
  // The setting has no effect in a file that the unit does not read.
  assert.equal(wouldLeave(options, start, saying({ [FORCE]: "true", [UNREAD]: "/etc/e" })), undefined);
});

Deno.test("force-new-cluster is harmless on the only member", () => {
  const seen = { ...saying({ [FORCED]: "--force-new-cluster" }), members: [member] };
  assert.equal(wouldLeave(options, { case: "repairCrashed", node: n1, member }, seen), undefined);
  assert.ok(
    wouldLeave(options, { case: "add", node: { ...n1, name: "n2" } }, {
      ...seen,
      nodes: { n2: seen.nodes.n1! },
    }),
  );
});

Deno.test("an upgrade turns off force-new-cluster before its restart, even if an operator began the upgrade", () => {
  const to = "3.5.33";
  for (const kind of ["upgrade", "downgrade"] as const) {
    const change: Change = { case: kind, node: n1, member, from: "3.5.30", to };
    const seen = saying({ [FORCE]: "true" });
    const other = { ...member, id: "a2", name: "n2", node: "n2" };
    const service = etcd.bind({
      name: "metadata",
      options: { ...plain, archives: { [to]: "/srv/a" } },
      nodes: [n1],
    });
    const ids = service.steps(change, {
      seen: { ...seen, members: [member, other] },
      desired: [n1],
      backup: true,
      joinTimeoutMs: 1,
    })
      .map((one) => one.id);
    assert.ok(
      ids.includes("together:n1") && ids.indexOf("together:n1") < ids.indexOf("restart:n1"),
      `${ids}`,
    );
  }
});

Deno.test("status reports force-new-cluster while the member still runs", () => {
  const [notice] = etcdNotices(undefined, "3.5.33", { [FORCE]: "true" }, options);
  assert.match(notice?.text ?? "", /would remove all other members and serve alone: remove ETCD_FORCE_NEW/);
});

Deno.test("force-new-cluster is judged by the next start, not by the running process", async () => {
  await using host = new EtcdHost({});
  const env = host.write("etc/env", "DAEMON_ARGS=\n");
  const said = async (environment: string, config = "") => {
    host.unit({
      LoadState: "loaded",
      Environment: environment,
      EnvironmentFiles: `${env} (ignore_errors=yes)`,
      ExecStart: "{ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd $DAEMON_ARGS ; ignore_errors=no }",
    });
    if (config === "") {
      return (await host.sh(`${nodeShell}\n${etcdShell}\netcd_forced kv.service\n`)).out.trim();
    }
    host.write("etc/env", `ETCD_CONFIG_FILE=${config}\nETCD_FORCE_NEW_CLUSTER=true\n`);
    return (await host.answers()).forced?.out ?? "";
  };
  assert.equal(await said(""), "");
  assert.equal(await said("ETCD_FORCE_NEW_CLUSTER=true"), "ETCD_FORCE_NEW_CLUSTER");
  assert.equal(await said("ETCD_FORCE_NEW_CLUSTER=false"), "");
  host.write("etc/env", "ETCD_FORCE_NEW_CLUSTER=false\n");
  assert.equal(await said("ETCD_FORCE_NEW_CLUSTER=true"), "", "the file goes before the unit's own lines");
  host.write("etc/env", 'DAEMON_ARGS="--name n1 --force-new-cluster"\n');
  assert.equal(await said(""), "--force-new-cluster");
  const yaml = host.write("etc/e.yaml", "name: n1\n# force-new-cluster: true\n");
  assert.equal(await said("", yaml), "");
  host.write("etc/e.yaml", "name: n1\nforce-new-cluster: true\n");
  assert.equal(await said("", yaml), yaml);
  for (
    const text of [
      '{"name": "n1", "force-new-cluster": true}',
      "force-new-cluster: Yes # once",
      "force-new-cluster: on",
    ]
  ) {
    host.write("etc/e.yaml", `${text}\n`);
    assert.equal(await said("", yaml), yaml, text);
  }
  host.write("etc/e.yaml", "force-new-cluster: false\n");
  assert.equal(await said("", yaml), "");

  const answer = (out: string) => ({ code: 0, out, err: "" });
  const read = (file: string, forced: string) =>
    readTold(
      { env: answer(file), told: answer(`process\n${FORCE}=true\n`), forced: answer(forced) },
      options,
    );
  assert.equal(read("", "")?.[FORCE], undefined);
  assert.equal(read("ETCD_FORCE_NEW_CLUSTER=false\n", "")?.[FORCE], "false");
  assert.equal(read("", "--force-new-cluster\n")?.[FORCED], "--force-new-cluster");
});

Deno.test("any rewrite of a node's settings also turns off force-new-cluster", async () => {
  await using host = new Host();
  const env = host.write("etc/env", "ETCD_FORCE_NEW_CLUSTER=true\n");
  host.unit({
    LoadState: "loaded",
    Environment: "",
    ExecStart: "{ path=/usr/bin/etcd ; argv[]=/usr/bin/etcd ; }",
  });
  const { code, err } = await host.sh(
    `${nodeShell}\n${etcdShell}\netcd_set_keys kv.service ${env} ETCD_A=b\n`,
  );
  assert.equal(code, 0, err);
  assert.equal(host.read("etc/env"), "ETCD_FORCE_NEW_CLUSTER=false\nETCD_A=b\n");
});

/** Variables of the config that have another name in the next version of etcd. */
import assert from "node:assert/strict";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import { etcdDrift } from "../../../../plugins/etcd/settings/drift.ts";
import { ownSettings } from "../../../../plugins/etcd/settings/desired_settings.ts";
import { rejectedBy } from "../../../../plugins/etcd/versions/settings.ts";
import { etcdShell } from "../../../../plugins/etcd/shell.ts";
import type { Version } from "../../../../src/playbook/formats/version.ts";
import { memberOn } from "../../../../src/model/facts/observation.ts";
import { shellFor } from "../../../../src/node/shell.ts";
import { renderCommand } from "../../../../src/playbook/dsl/render.ts";
import { Host } from "../../../unit/node/host.ts";
import { cluster, host, target } from "../../../unit/core_samples.ts";
import { options } from "../../../unit/etcd/options.ts";

const OLD = "ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT";
const NOW = "ETCD_COMPACTION_BATCH_LIMIT";
const t = target("n1 n2 n3", "n1 n2 n3 n4");
const { tls: _tls, ctlEnv: _env, ...plain } = options;
const hash = "0".repeat(64);
const archives = Object.fromEntries(["3.5.33", "3.6.17", "3.7.4"].map((v) => [v, `${hash}  /srv/${v}`]));

/**
 * Changes n3 between the two versions in `way`. `env` has the variables in the config, and `file` has those
 * on the node.
 */
function changed(way: string, env: Readonly<Record<string, string>>, file = env) {
  const [from = "", to = ""] = way.split(" ");
  const service = etcd.bind({ name: "kv", options: { ...plain, archives, env }, nodes: t.nodes });
  const settings = { ...ownSettings({ ...options, env: {} }, host("n3")), ...file };
  const members = { n1: { version: from }, n2: { version: from }, n3: { version: from } };
  const seen = cluster(t, "n1 n2 n3", {
    members,
    nodes: { n3: { installed: from, settings }, n4: { installed: to } },
  });
  const [member, node] = [memberOn(seen, "n3") ?? assert.fail(), host("n3")];
  const change = { case: from < to ? "upgrade" : "downgrade", member, node, from, to } as const;
  const context = { seen, desired: t.desired, backup: true, joinTimeoutMs: 1 };
  const rename = service.steps(change, context).find((s) => s.id === "rename:n3")?.title;
  return { rename, no: service.forbids(change, seen)?.evidence };
}

Deno.test("a variable of the config gets its new name with the upgrade, and the old one with a downgrade", () => {
  const to37 = changed("3.6.17 3.7.4", { [OLD]: "777" });
  assert.equal(to37.rename, `rename ${OLD} to ${NOW} in /etc/default/etcd`);
  assert.equal(to37.no, undefined);
  assert.match(changed("3.6.17 3.5.33", { [NOW]: "777" }).rename ?? "", new RegExp(`${NOW} to ${OLD}`));
  assert.equal(changed("3.5.33 3.6.17", { [OLD]: "777" }).rename, undefined, "3.6 has both names");
});

Deno.test("an upgrade is refused for a renamed variable that an operator set on the node", () => {
  const { rename, no } = changed("3.6.17 3.7.4", {}, { [OLD]: "777" });
  assert.equal(rename, undefined);
  assert.match(no ?? "", new RegExp(`would ignore these settings on n3: ${OLD} \\(use ${NOW}\\)`));
});

Deno.test("either name of a variable satisfies the config, and a changed value goes to the name that is there", () => {
  const drift = (
    version: string,
    there: Readonly<Record<string, string>>,
    env: Readonly<Record<string, string>>,
  ) => {
    const own = ownSettings({ ...options, env: {} }, host("n1"));
    const facts = { settings: { ...own, ...there }, installed: version };
    return etcdDrift({ ...options, env }, facts, host("n1"), { peerUrls: [own.ETCD_LISTEN_PEER_URLS ?? ""] })
      .settings;
  };
  assert.deepEqual(drift("3.7.4", { [NOW]: "777" }, { [OLD]: "777" }), {});
  assert.deepEqual(drift("3.7.4", { [OLD]: "777" }, { [OLD]: "777" }), {}, "no restart only for the name");
  assert.deepEqual(drift("3.6.17", { [OLD]: "777" }, { [NOW]: "888" }), { [OLD]: "888" });
  assert.deepEqual(drift("3.6.17", { [NOW]: "777" }, { [OLD]: "888" }), { [NOW]: "888" });
  assert.deepEqual(drift("3.7.4", {}, { [OLD]: "777" }), { [NOW]: "777" });
});

Deno.test("a variable is written under one name only, whatever an upgrade that ended early did to the other", async () => {
  await using on = new Host();
  const file = on.write("env", `${NOW}=777\n`);
  const service = etcd.bind({ name: "kv", options: { ...plain, envFile: file }, nodes: t.nodes });
  const seen = cluster(t, "n1 n2 n3");
  const [member, at] = [memberOn(seen, "n3") ?? assert.fail(), host("n3")];
  const change = {
    case: "repairConfig",
    member,
    node: at,
    settings: { [OLD]: "888" },
    latchOnly: false,
  } as const;
  const steps = service.steps(change, { seen, desired: t.desired, backup: true, joinTimeoutMs: 1 });
  const action = steps.find((s) => s.id === "configure:n3")?.action;
  assert.ok(action?.do === "run");
  const command = renderCommand(action.command, () => assert.fail());
  const { code, err } = await on.sh(`${shellFor(command, etcdShell)}\n${command}`);
  assert.deepEqual([code, err, on.read("env")], [0, "", `${OLD}=888\n`]);
});

Deno.test("etcd 3.6 exits if both names are set", () => {
  const both = { [OLD]: "777", [NOW]: "777" };
  assert.match(rejectedBy([3, 6, 17], both)[0]?.evidence ?? "", new RegExp(`exits when ${NOW} is also set`));
  assert.deepEqual(rejectedBy([3, 7, 4], both), []);
});

Deno.test("a renamed variable keeps its value, and every other line stays", async () => {
  await using on = new Host();
  const file = on.write("env", `# ${OLD}\nETCD_NAME=n1\n  ${OLD}="777"\n${OLD}_X=1\n`);
  const command = `etcd_rename ${file} ${OLD}=${NOW} ETCD_OTHER=ETCD_NEXT`;
  for (let i = 0; i < 2; i++) {
    const { code, err } = await on.sh(`${shellFor(command, etcdShell)}\n${command}`);
    assert.deepEqual([code, err], [0, ""]);
    assert.equal(on.read("env"), `# ${OLD}\nETCD_NAME=n1\n  ${NOW}="777"\n${OLD}_X=1\n`);
  }
});

Deno.test("a flag with which the other version exits is named before the first member changes", () => {
  const exits = (version: Version, flag: string) => rejectedBy(version, { [flag]: "x" })[0]?.unblock;
  // Units that once formed a cluster by discovery may still pass the discovery flags.
  for (const flag of ["--discovery", "--discovery-proxy"]) {
    assert.equal(exits([3, 6, 17], flag), undefined);
    assert.equal(exits([3, 7, 4], flag), `remove the setting ${flag}`);
  }
  for (const flag of ["--experimental-warning-unary-request-duration", "--warning-unary-request-duration"]) {
    assert.equal(exits([3, 6, 17], flag), undefined);
    assert.equal(exits([3, 5, 33], flag), `remove the setting ${flag}`, "3.5 has neither name");
  }
});

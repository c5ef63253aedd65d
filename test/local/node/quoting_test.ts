import assert from "node:assert/strict";
import { unitWord } from "../../../mod.ts";
import { unitFile as etcdUnit } from "../../../plugins/etcd/settings/first_start.ts";
import { etcdOptions } from "../../../plugins/etcd/options_spec.ts";
import { unitFile as zookeeperUnit } from "../../../plugins/zookeeper/settings/first_start.ts";
import { zookeeperOptions } from "../../../plugins/zookeeper/options_spec.ts";
import { configFormat, loadPlugins } from "../../../src/manager/registry.ts";
import { parseConfig } from "../../../src/config/read.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { areOptionsOf } from "../../../src/playbook/contract/options.ts";

await loadPlugins();

const ODD = `/var/lib/it's "50%n" \\ $HOME:x`;

async function printed(command: string, argument: string): Promise<string> {
  const args = ["-c", `${shellFor(command, "")}\n${command}`, "sh", argument];
  return new TextDecoder().decode((await new Deno.Command("sh", { args }).output()).stdout);
}

Deno.test("a node escapes a unit's words as the manager does, and leaves plain words unchanged", async () => {
  assert.equal(await printed('quorate_unit_word "$1"', ODD), `${unitWord(ODD)}\n`);
  assert.equal(await printed('quorate_unit_word "$1"', "/var/lib/etcd@a"), "/var/lib/etcd@a\n");
});

Deno.test("a word that a node has quoted for a script is read back unchanged", async () => {
  assert.equal(await printed('eval "printf %s $(quorate_script_word "$1")"', ODD), ODD);
});

const read = (plugin: string, options: object) => {
  const services = { s: { plugin, members: ["n1"], options } };
  const text = JSON.stringify({ version: 1, nodes: { n1: { host: "n1" } }, services });
  const { config, problems } = parseConfig(text, "/etc/quorate/q.yaml", configFormat);
  const [service] = config?.services ?? [];
  assert.ok(service, JSON.stringify(problems));
  return service;
};

Deno.test("the units of etcd and ZooKeeper have no specifier from the config", () => {
  const { options: etcd } = read("etcd", { envFile: "/e%n", binary: "/b%n" });
  assert.ok(areOptionsOf(etcdOptions, etcd));
  assert.match(etcdUnit(etcd), /^EnvironmentFile=-\/e%%n\nExecStart="\/b%%n"$/m);
  const { options: zookeeper } = read("zookeeper", { config: "/e%n/zoo.cfg", java: "/b%n" });
  assert.ok(areOptionsOf(zookeeperOptions, zookeeper));
  assert.match(zookeeperUnit(zookeeper, "s"), /^ExecStart="\/b%%n" .*\n.* "\/e%%n\/zoo.cfg"$/m);
});

Deno.test("each plugin takes a version with a v, and an archive relative to the config", () => {
  const sum = "a".repeat(64);
  for (
    const [plugin, version] of [["etcd", "3.5.33"], ["zookeeper", "3.9.6"], ["ceph-mon", "18.2.7"]] as const
  ) {
    const { options } = read(plugin, { archives: { [`v${version}`]: `${sum}  a.deb` } });
    assert.deepEqual(options["archives"], { [version]: `${sum}  /etc/quorate/a.deb` });
  }
});

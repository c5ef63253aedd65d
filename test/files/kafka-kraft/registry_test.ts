/** The plugin's code is imported only for a config that uses it. */
import assert from "node:assert/strict";
import { planCase } from "quorate/testing";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { loadConfig } from "../../../src/config/find_file.ts";
import { configFormat, plugins, serviceOf } from "../../../src/manager/registry.ts";
import { lazyPlugin } from "../../../src/playbook/contract/lazy_plugin.ts";
import { imports } from "../imports.ts";

Deno.test("at startup, src imports only the options of the Kafka plugin", () => {
  const eager = imports.filter((i) =>
    !i.lazy && !i.typeOnly && i.to.startsWith("plugins/kafka-kraft/") && i.from.startsWith("src/")
  );
  assert.deepEqual(eager.map((i) => `${i.from} ${i.to}`).toSorted(), [
    // It is imported only for a custom playbook or plugin.
    "src/authoring/extensions.ts plugins/kafka-kraft/mod.ts",
    // It imports the text of the file, which runs no code.
    "src/manager/playbook_sources.ts plugins/kafka-kraft/playbook.ts",
    "src/manager/registry.ts plugins/kafka-kraft/options_spec.ts",
  ]);
});

Deno.test("the registry's entry for Kafka has every property of the plugin", async () => {
  const lazy = plugins.find((p) => p.name === kafkaKraft.name) ?? assert.fail();
  await lazy.load?.();
  const { load: _load, bind: _lazy, unsupportedOptions: _forwarded, ...entry } = lazy;
  const { bind: _bind, unsupportedOptions: _own, ...plugin } = kafkaKraft;
  assert.deepEqual(entry, plugin);
});

Deno.test("reading a config loads the plugins that it uses, and no others", async () => {
  let loads = 0;
  const lazy = lazyPlugin(kafkaKraft, () => (loads++, Promise.resolve(kafkaKraft)));
  const cwd = new URL("../../../examples/", import.meta.url).pathname;
  const read = async (path: string) =>
    (await loadConfig({ path, env: {}, cwd }, { ...configFormat, plugins: [lazy, ...plugins.slice(0, 3)] }))
      .config ?? assert.fail();
  await read("ceph.yaml");
  assert.equal(loads, 0);
  assert.throws(() => lazy.bind({ name: "s", options: {}, nodes: [] }), /is not loaded/);
  const config = await read("kafka.yaml");
  assert.equal(serviceOf(config, config.services[0] ?? assert.fail()).unit, "kafka-controller.service");
});

Deno.test("a plan counts the vote of a controller that no command registers", () => {
  const { quorumAfter } = planCase({ plugin: kafkaKraft }, "add", { node: "n4" });
  assert.deepEqual([quorumAfter.voters, quorumAfter.healthy], [4, 4]);
});

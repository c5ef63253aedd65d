/** The code of a lazy plugin is imported only for a config that uses it. */
import assert from "node:assert/strict";
import { cephMon } from "../../../plugins/ceph-mon/mod.ts";
import { kafkaKraft } from "../../../plugins/kafka-kraft/mod.ts";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import { loadConfig } from "../../../src/config/find_file.ts";
import { configFormat, plugins, serviceOf } from "../../../src/manager/registry.ts";
import { lazyPlugin } from "../../../src/playbook/contract/lazy_plugin.ts";
import { imports } from "../imports.ts";

/** Only a custom playbook or plugin needs the first file. The second imports texts, which run no code. */
const MAY_IMPORT = ["src/authoring/extensions.ts", "src/manager/playbook_sources.ts"];

for (const plugin of [zookeeper, cephMon, kafkaKraft]) {
  const folder = `plugins/${plugin.name}/`;

  Deno.test(`at startup, src imports only the options of ${plugin.name}`, () => {
    const eager = imports.filter(({ lazy, typeOnly, from, to }) =>
      !lazy && !typeOnly && to.startsWith(folder) && from.startsWith("src/") && !MAY_IMPORT.includes(from)
    );
    // The simulator's models are loaded lazily too.
    const outsideSimulator = eager.filter(({ from }) => !from.startsWith("src/sim/"));
    assert.deepEqual(outsideSimulator.map(({ from, to }) => `${from} ${to}`), [
      `src/manager/registry.ts ${folder}options_spec.ts`,
    ]);
  });

  Deno.test(`the registry's entry for ${plugin.name} has every property of the plugin`, async () => {
    const lazy = plugins.find(({ name }) => name === plugin.name) ?? assert.fail();
    await lazy.load?.();
    const { load: _load, bind: _lazy, unsupportedOptions: _forwarded, ...entry } = lazy;
    const { bind: _bind, unsupportedOptions: _own, ...properties } = plugin;
    assert.deepEqual(entry, { readSnapshot: undefined, ...properties });
  });
}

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

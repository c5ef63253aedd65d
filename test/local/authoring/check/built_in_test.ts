/** The built-in plugins are the largest correct plugins, so they show whether `quorate check` raises false alarms. */
import assert from "node:assert/strict";
import { checkWithoutHosts } from "../../../../src/authoring/check/without_hosts.ts";
import { own } from "../../../../src/authoring/extensions.ts";
import { parseConfig } from "../../../../src/config/read.ts";
import { targetIn } from "../../../../src/config/targets.ts";
import { configFormat, plugins, serviceOf } from "../../../../src/manager/registry.ts";
import { configOf } from "../../../files/authoring/load/author.ts";

const otherSetUps: Readonly<Record<string, readonly string[]>> = {
  etcd: ["{ manifest: /etc/kubernetes/manifests/etcd.yaml }", "{ container: true }"],
  zookeeper: ["{ membership: static }"],
};
const setUps = plugins.flatMap((plugin) =>
  ["{}", ...otherSetUps[plugin.name] ?? []].map((options) => ({ plugin, options }))
);

for (const { plugin, options } of setUps) {
  Deno.test(`check finds no mistake in the plugin ${plugin.name} with the options ${options}`, async () => {
    await plugin.load?.();
    const { config } = parseConfig(
      configOf(undefined, plugin.name, `    options: ${options}\n`),
      "q.yaml",
      configFormat,
    );
    const [service] = config?.services ?? [];
    assert.ok(config && service);
    const subject = { service: serviceOf(config, service), target: targetIn(config)(service), plugin };
    const { problems } = await checkWithoutHosts(subject, own.modules, ["plugin.ts"]);
    assert.deepEqual(problems.map(({ message }) => message), []);
  });
}

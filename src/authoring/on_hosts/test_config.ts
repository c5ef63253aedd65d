/**
 * The config of a test cluster. It takes only the plugin, the playbook and the options from the author's config, so a check sends no
 * alert, publishes no address, and touches no real backup.
 *
 * @module
 */
import type { Chosen, NodeConfig } from "../../config/config.ts";
import { isMap } from "../../config/unknown_keys.ts";
import { bind } from "../../manager/registry.ts";
import { stepContext } from "../../model/facts/observation.ts";
import { sampleCase } from "../../plan/sample.ts";
import { TEST_SERVICE } from "../../rules/hosts/test_hosts.ts";
import type { More } from "../conformance/testbed.ts";

/** The cluster has almost no data, so a step that takes longer will not succeed. */
const POLICY = { stabilize: "0s", removalWindow: "0s", deadAfter: "2s", joinTimeout: "2m", deadline: "10m" };

const mapOf = (value: unknown): Readonly<Record<string, unknown>> => isMap(value) ? value : {};

/** The text of a config with these members. It needs no SSH settings, because all runs use the connections of the check. */
export function testConfig(
  { config, service }: Chosen,
  nodes: readonly NodeConfig[],
  members: readonly string[],
  more: More,
): string {
  const written = mapOf(mapOf(config.written?.get("services"))[service.name]);
  const nodeOptions = Object.entries(mapOf(written.nodeOptions)).filter(([name]) =>
    nodes.some((node) => node.name === name)
  );
  return JSON.stringify(
    {
      version: 1,
      nodes: Object.fromEntries(
        nodes.map((
          { name, host, address, labels, ssh },
        ) => [name, { host, address, labels, ssh: { port: ssh.port, jump: ssh.jump } }]),
      ),
      services: {
        [TEST_SERVICE]: {
          plugin: service.own?.path ?? service.plugin.name,
          playbook: service.playbook?.path,
          members,
          options: { ...mapOf(written.options), ...more.options },
          ...nodeOptions.length > 0 && { nodeOptions: Object.fromEntries(nodeOptions) },
          policy: { ...POLICY, ...!takesSnapshots({ config, service }) && { backup: false }, ...more.policy },
        },
      },
    },
    undefined,
    2,
  );
}

/** A plugin without snapshots can change members only with `policy.backup: false` (S18). */
function takesSnapshots(chosen: Chosen): boolean {
  const { service, target } = bind(chosen.config, chosen.service);
  const { seen, change } = sampleCase(target, "remove");
  const steps = service.steps(change, { ...stepContext(target, seen), backup: true });
  return steps.every(({ action }) => action.do !== "refuse" || action.rule !== "S18");
}

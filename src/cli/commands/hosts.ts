/**
 * `quorate hosts` reports whether each host can be managed.
 *
 * @module
 */
import { checkHosts } from "../../engine/decision/read_only_check.ts";
import { type HostLook, hostsDocument } from "../../report/hosts_json.ts";
import { hostsText } from "../../report/hosts_text.ts";
import { sharing } from "../../ssh/shared.ts";
import { type Cli, EXIT, printDocument, stateDir, viaSsh } from "../cli.ts";
import { compose, type Composition } from "../../manager/compose.ts";
import { type Configs, selectServices, withBroken } from "../config.ts";
import { type DocumentFlags, documentFlags } from "../flags.ts";
import { command } from "../command.ts";
import { automaticStops } from "../../features/maintenance/automatic_stops.ts";
import { placedOn } from "../../playbook/contract/placement.ts";

export default command("hosts", hosts, { flags: documentFlags });

async function hosts(cli: Cli, flags: DocumentFlags): Promise<number> {
  const read = await selectServices(cli, flags, [], false);
  await using composed = compose(read.services, stateDir(cli, flags), cli, viaSsh(cli, flags));
  const found = hostsDocument(await checkEachHost(read, composed.runs()));
  await printDocument(cli, flags, found, () => hostsText(found, flags.quiet));
  return withBroken(read, found.hosts.every((one) => one.manageable) ? EXIT.ok : EXIT.refused);
}

/** Checks each host once, even if several configs name it differently. */
async function checkEachHost(
  { configs }: Configs,
  runs: readonly Composition[],
): Promise<readonly HostLook[]> {
  const { names } = sharing(configs.map((config) => config.nodes));
  const services = await Promise.all(runs.map(async (run) => ({ ...run, ...await checkHosts(run) })));
  const checks = await Promise.all(configs.flatMap((config, index) =>
    config.nodes.map(async (node) => {
      const servicesOnNode = services.filter(({ configPath, target }) =>
        configPath === config.path && target.nodes.some((one) => one.name === node.name)
      );
      const glimpses = servicesOnNode.flatMap(({ target, seen, blocked }) => {
        const facts = seen.nodes[node.name];
        const desired = target.desired.some((one) => one.name === node.name);
        return facts === undefined
          ? []
          : [{ facts, desired, blocked: blocked.filter((p) => p.to === node.name) }];
      });
      const fleet = servicesOnNode.find(({ seen }) => seen.nodes[node.name]?.reached)?.outside.fleet;
      const units = servicesOnNode.map(({ service }) => placedOn(service, node).unit);
      const hasPolicy = servicesOnNode.some(({ target }) => target.policy.reboot !== undefined);
      const automatic = fleet === undefined ? [] : await automaticStops(fleet, node.name, units, hasPolicy);
      return { key: names[index]?.get(node.name), node, glimpses, automatic };
    })
  ));
  return [...Map.groupBy(checks, ({ key }) => key).values()].flatMap(([first, ...others]) =>
    first === undefined ? [] : [{
      node: first.node,
      automatic: [first, ...others].flatMap(({ automatic }) => automatic),
      glimpses: [first, ...others].flatMap(({ glimpses }) => glimpses),
    }]
  );
}

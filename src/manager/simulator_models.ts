/**
 * Loads the simulator's models of the built-in plugins.
 *
 * @module
 */
import type { Chosen, ServiceConfig } from "../config/config.ts";
import { optionsOn } from "../playbook/contract/node_options.ts";
import type { Options } from "../playbook/contract/options.ts";
import type { Model } from "../sim/model.ts";
import { type Simulation, simulationOf } from "../sim/of_config.ts";
import { bind, builtIn } from "./registry.ts";

const models = new Map<string, ((options: never, optionsOn: (node: string) => never) => Model) | undefined>(
  await Promise.all(
    builtIn.map(async ({ plugin, simulation }) => [plugin.name, (await simulation?.())?.modelFor] as const),
  ),
);

/**
 * The simulator's model of a service. Undefined if its plugin has none. The plugin must already have validated the
 * options.
 */
export const modelOf = (
  service: Pick<ServiceConfig, "plugin" | "options" | "nodeOptions">,
): Model | undefined => {
  const { plugin, options } = service;
  const known = new Map<string, Options>();
  return models.get(plugin.name)?.(options as never, (node) => {
    if (!known.has(node)) known.set(node, optionsOn(plugin.options, service, node));
    return known.get(node) as never;
  });
};

/** What `quorate simulate` plays for a service. A custom plugin gets the default model. */
export function simulationFor({ config, service }: Chosen): Simulation {
  return simulationOf(bind(config, service), service.own === undefined ? modelOf(service) : undefined);
}

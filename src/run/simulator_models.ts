/**
 * Loads the simulator's models of the built-in plugins.
 *
 * @module
 */
import type { ServiceConfig } from "../config/config.ts";
import type { Model } from "../sim/model.ts";
import { builtIn } from "./registry.ts";

const models = new Map<string, (options: never) => Model>(
  await Promise.all(
    builtIn.map(async ({ plugin, simulation }) => [plugin.name, (await simulation()).modelFor] as const),
  ),
);

/** The plugins whose services can be simulated. */
export const simulated: readonly string[] = [...models.keys()];

/** The model of a service, whose options the spec of its plugin has checked; undefined if the plugin has none. */
export const modelOf = ({ plugin, options }: Pick<ServiceConfig, "plugin" | "options">): Model | undefined =>
  models.get(plugin.name)?.(options as never);

/**
 * Checks the options that differ between the nodes of a service.
 *
 * @module
 */
import { differsByNode, optionsOn } from "../playbook/contract/node_options.ts";
import { isOptions, type Options, type OptionsSpec } from "../playbook/contract/options.ts";
import type { ServiceConfig } from "./config.ts";
import { hostsOf, optionProblems } from "./shared_ports_and_paths.ts";
import { badKey, badValue, type ConfigFinding, type Place } from "./source_positions.ts";

/** `place` is the path of keys that leads to the service. */
export function* nodeOptionProblems(
  service: ServiceConfig,
  nodes: ReadonlySet<string>,
  place: Place,
): Generator<ConfigFinding> {
  const spec = service.plugin.options;
  if (!differsByNode(spec, service)) return;
  for (const [node, own] of Object.entries(service.nodeOptions ?? {})) {
    const here = [...place, "nodeOptions", node];
    if (!nodes.has(node)) {
      const finding = badKey(here, `${node} is not a node`, "a name under nodes:");
      const hint = `if you have replaced ${node}, delete this entry from nodeOptions:`;
      yield { ...finding, said: { ...finding.said, hint } };
    }
    for (const [name, value] of Object.entries(own)) {
      if (!isOptions(value) || service.options[name] !== undefined) continue;
      yield badKey(
        [...here, name],
        `${name} is set for ${node}, but not under the service's options`,
        `options.${name} as well`,
      );
    }
    yield* optionProblems(spec, optionsOn(spec, service, node), here);
  }
  for (const { name } of hostsOf(service)) {
    yield* unfitValues(spec, optionsOn(spec, service, name), name, [...place, "options"]);
  }
}

/** Values that are not valid once the node's name is filled in. */
function* unfitValues(
  spec: OptionsSpec,
  options: Options,
  node: string,
  place: Place,
): Generator<ConfigFinding> {
  for (const [name, option] of Object.entries(spec)) {
    const value = options[name];
    if (option.kind === "group" && isOptions(value)) {
      yield* unfitValues(option.options, value, node, [...place, name]);
    }
    if (option.kind !== "string" || option.pattern === undefined || typeof value !== "string") continue;
    if (new RegExp(option.pattern).test(value)) continue;
    const expected = `text such as ${option.example ?? option.pattern}`;
    yield badValue([...place, name], `${name} would be ${value} on ${node}`, expected);
  }
}

/**
 * Checks the options that differ between the nodes of a service.
 *
 * @module
 */
import { differsByNode, optionsOn } from "../playbook/contract/node_options.ts";
import { isOptions, type Options, type OptionsSpec } from "../playbook/contract/options.ts";
import type { ServiceConfig } from "./config.ts";
import { hostsOf, optionProblems } from "./shared_ports_and_paths.ts";
import type { Finding, Place } from "./source_positions.ts";

/** `place`: of the service. */
export function* nodeOptionProblems(
  service: ServiceConfig,
  nodes: ReadonlySet<string>,
  place: Place,
): Generator<Finding> {
  const spec = service.plugin.options;
  if (!differsByNode(spec, service)) return;
  for (const [node, own] of Object.entries(service.nodeOptions ?? {})) {
    const here = [...place, "nodeOptions", node];
    if (!nodes.has(node)) {
      yield {
        place: here,
        on: "key",
        said: { message: `${node} is not a node`, expected: "a name under nodes:" },
      };
    }
    for (const [name, value] of Object.entries(own)) {
      if (!isOptions(value) || service.options[name] !== undefined) continue;
      const said = {
        message: `${name} is set for ${node}, but not under the service's options`,
        expected: `options.${name} as well`,
      };
      yield { place: [...here, name], on: "key", said };
    }
    yield* optionProblems(spec, optionsOn(spec, service, node), here);
  }
  for (const { name } of hostsOf(service)) {
    yield* unfitValues(spec, optionsOn(spec, service, name), name, [...place, "options"]);
  }
}

/** Values that are not valid once the node's name is filled in. */
function* unfitValues(spec: OptionsSpec, options: Options, node: string, place: Place): Generator<Finding> {
  for (const [name, option] of Object.entries(spec)) {
    const value = options[name];
    if (option.kind === "group" && isOptions(value)) {
      yield* unfitValues(option.options, value, node, [...place, name]);
    }
    if (option.kind !== "string" || option.pattern === undefined || typeof value !== "string") continue;
    if (new RegExp(option.pattern).test(value)) continue;
    const expected = `text such as ${option.example ?? option.pattern}`;
    yield { place: [...place, name], said: { message: `${name} would be ${value} on ${node}`, expected } };
  }
}

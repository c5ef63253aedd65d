/**
 * Options that differ between nodes. A config writes them as a pattern with `{node}`, or under `nodeOptions:`.
 *
 * @module
 */
import type { WrittenOptions } from "./adopt.ts";
import { isOptions, type Options, type OptionsSpec, type OptionValue } from "./options.ts";

/** Stands for the name of a node. */
const NODE = "{node}";

/** The options of a service, and the exceptions by node. */
export interface AllOptions {
  readonly options: Options;
  readonly nodeOptions?: Readonly<Record<string, Options>> | undefined;
}

/** Whether any option differs between nodes. */
export const differsByNode = (spec: OptionsSpec, { options, nodeOptions }: AllOptions): boolean =>
  nodeOptions !== undefined || hasPattern(spec, options);

const hasPattern = (spec: OptionsSpec, options: Options): boolean =>
  Object.entries(options).some(([name, value]) => {
    const option = spec[name];
    return option?.kind === "group" && isOptions(value)
      ? hasPattern(option.options, value)
      : option?.perNode === true && typeof value === "string" && value.includes(NODE);
  });

/** The options in effect on one node. */
export const optionsOn = (spec: OptionsSpec, { options, nodeOptions }: AllOptions, node: string): Options =>
  merged(spec, options, nodeOptions && Object.hasOwn(nodeOptions, node) ? nodeOptions[node] ?? {} : {}, node);

function merged(spec: OptionsSpec, common: Options, own: Options, node: string): Options {
  const valueOf = (name: string, value: OptionValue | undefined): OptionValue | undefined => {
    const option = spec[name];
    const group = common[name];
    if (option?.kind === "group" && isOptions(group) && isOptions(value)) {
      return merged(option.options, group, value, node);
    }
    return option?.perNode && typeof value === "string" ? value.replaceAll(NODE, node) : value;
  };
  return Object.fromEntries(
    Object.entries({ ...common, ...own }).map(([name, value]) => [name, valueOf(name, value)]),
  );
}

/** The options that were found on one host. */
export interface FoundOptions {
  readonly name: string;
  readonly options: WrittenOptions;
}

/**
 * The reverse, for `init --from`: one set of options for all hosts, and the exceptions. A value that differs becomes a pattern if
 * one fits all hosts. Otherwise the most frequent value is the common one. A host without a value accepts the common one.
 */
export function commonOptions(
  hosts: readonly FoundOptions[],
): { readonly options: WrittenOptions; readonly nodeOptions: Readonly<Record<string, WrittenOptions>> } {
  const options: Record<string, WrittenOptions[string]> = {};
  const nodeOptions: Record<string, WrittenOptions> = {};
  const addException = (node: string, key: string, value: WrittenOptions[string]): void => {
    nodeOptions[node] = { ...nodeOptions[node], [key]: value };
  };
  for (const key of new Set(hosts.flatMap((host) => Object.keys(host.options)))) {
    const found = hosts.flatMap(({ name, options: { [key]: value } }) =>
      value === undefined ? [] : [{ name, value }]
    );
    const groups = found.flatMap(({ name, value }) =>
      typeof value === "object" ? [{ name, options: value }] : []
    );
    if (groups.length > 0) {
      const inner = commonOptions(groups);
      options[key] = inner.options;
      for (const [node, own] of Object.entries(inner.nodeOptions)) addException(node, key, own);
      continue;
    }
    const [mostFrequent, ...others] = [...Map.groupBy(found, ({ value }) => value).values()]
      .toSorted((a, b) => b.length - a.length);
    if (mostFrequent === undefined) continue;
    const pattern = others.length > 0 ? patternOf(found) : undefined;
    options[key] = pattern ?? mostFrequent[0]?.value;
    if (pattern !== undefined) continue;
    for (const { name, value } of found) {
      if (value !== options[key]) addException(name, key, value);
    }
  }
  return { options, nodeOptions };
}

const patternOf = (
  found: readonly { readonly name: string; readonly value: unknown }[],
): string | undefined =>
  found.flatMap(({ name, value }) => typeof value === "string" ? value.replaceAll(name, NODE) : [])
    .find((pattern) => found.every(({ name, value }) => pattern.replaceAll(NODE, name) === value));

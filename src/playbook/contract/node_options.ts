/**
 * Options that differ between nodes. A config writes them as a pattern with `{node}`, or under `nodeOptions:`.
 *
 * @module
 */
import type { WrittenOptions } from "./adopt.ts";
import { isOptions, type Options, type OptionSpec, type OptionsSpec, type OptionValue } from "./options.ts";

/** Stands for the name of a node. */
const NODE = "{node}";

/** The options of a service, and the exceptions by node. */
export interface AllOptions {
  readonly options: Options;
  readonly nodeOptions?: Readonly<Record<string, Options>> | undefined;
}

/** Whether `nodeOptions:` accepts this option. */
export const mayDiffer = (option: OptionSpec): boolean =>
  option.kind === "group" ? acceptsNodeOptions(option.options) : option.perNode === true;

/** Whether `nodeOptions:` accepts any option. Advice names that key only then. */
export const acceptsNodeOptions = (spec: OptionsSpec): boolean => Object.values(spec).some(mayDiffer);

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
 * The reverse of `optionsOn`, for `init --from`: one set of options for all hosts, and the exceptions. A value that differs becomes a pattern if
 * one fits all hosts. Otherwise the most frequent value is the common one. A host without a value accepts the common one.
 */
export function commonOptions(
  hosts: readonly FoundOptions[],
): { readonly options: WrittenOptions; readonly nodeOptions: Readonly<Record<string, WrittenOptions>> } {
  const options: Record<string, WrittenOptions[string]> = {};
  const nodeOptions: Record<string, WrittenOptions> = {};
  for (const key of new Set(hosts.flatMap((host) => Object.keys(host.options)))) {
    const found = valuesOf(key, hosts);
    if (found.length === 0) continue;
    const { common, exceptions } = splitGroup(found) ?? splitScalar(found);
    options[key] = common;
    for (const { name, value } of exceptions) nodeOptions[name] = { ...nodeOptions[name], [key]: value };
  }
  return { options, nodeOptions };
}

/** The value of one option on the host `name`. */
interface HostValue {
  readonly name: string;
  readonly value: WrittenOptions[string];
}

/** One option, split into the value for all hosts and the hosts that differ from it. */
interface SplitOption {
  readonly common: WrittenOptions[string];
  readonly exceptions: readonly HostValue[];
}

const valuesOf = (key: string, hosts: readonly FoundOptions[]): readonly HostValue[] =>
  hosts.map(({ name, options }) => ({ name, value: options[key] })).filter(({ value }) =>
    value !== undefined
  );

/** Undefined unless the option is a group of nested options. */
function splitGroup(found: readonly HostValue[]): SplitOption | undefined {
  const groups = found.flatMap(({ name, value }) =>
    typeof value === "object" ? [{ name, options: value }] : []
  );
  if (groups.length === 0) return undefined;
  const { options, nodeOptions } = commonOptions(groups);
  const exceptions = Object.entries(nodeOptions).map(([name, value]) => ({ name, value }));
  return { common: options, exceptions };
}

function splitScalar(found: readonly HostValue[]): SplitOption {
  const hostsByValue = Map.groupBy(found, ({ value }) => value);
  const pattern = hostsByValue.size > 1 ? patternOf(found) : undefined;
  if (pattern !== undefined) return { common: pattern, exceptions: [] };
  const [mostFrequent] = [...hostsByValue.values()].toSorted((a, b) => b.length - a.length);
  const common = mostFrequent?.[0]?.value;
  return { common, exceptions: found.filter(({ value }) => value !== common) };
}

/** A pattern that fits all hosts: `/data/{node}` for `/data/n1` on n1 and `/data/n2` on n2. */
function patternOf(found: readonly HostValue[]): string | undefined {
  const candidates = found.flatMap(({ name, value }) =>
    typeof value === "string" ? value.replaceAll(name, NODE) : []
  );
  return candidates.find((pattern) =>
    found.every(({ name, value }) => pattern.replaceAll(NODE, name) === value)
  );
}

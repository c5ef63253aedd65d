/**
 * Finds conflicting options, such as two services on one node with the same unit, port or directory.
 *
 * @module
 */
import { posix } from "node:path";
import { isOptions, type Options, type OptionsSpec } from "../playbook/contract/options.ts";
import type { ServiceConfig } from "./config.ts";
import { badKey, type ConfigFinding, type Place } from "./source_positions.ts";
import type { HostNode } from "../model/facts/node.ts";
import { differsByNode, optionsOn } from "../playbook/contract/node_options.ts";

/** Reports options that are set without the option that they need. */
export function* optionProblems(spec: OptionsSpec, options: Options, place: Place): Generator<ConfigFinding> {
  for (const [name, option] of Object.entries(spec)) {
    const value = options[name];
    if (value === undefined) continue;
    if (option.needs !== undefined && options[option.needs] === undefined) {
      yield badKey([...place, name], `${name} needs ${option.needs} as well`, "both or none");
    }
    if (option.kind === "group" && isOptions(value)) {
      if (option.oneOf !== undefined && option.oneOf.filter((key) => key in value).length !== 1) {
        const message = `${name} needs exactly one of ${option.oneOf.join(" and ")}`;
        yield badKey([...place, name], message, option.oneOf.join(" or "));
      }
      yield* optionProblems(option.options, value, [...place, name]);
    }
  }
}

interface Claim {
  readonly service: string;
  readonly option: Place;
  readonly use: "unit" | "path" | "port";
  readonly value: string;
  /** For a path: its parent folders, the nearest first. */
  readonly parents: readonly string[];
}

/** Two options that use the same unit, port or directory. */
interface Clash {
  readonly mine: Claim;
  readonly theirs: Claim;
}

/** Two conflicting services, and the error for them. */
interface Pair {
  readonly services: readonly [string, string];
  readonly finding: ConfigFinding;
}

/** The conflicts between two services, or between two options of one. Each pair is reported once, with all its nodes. */
export const sharedOnNodes = (services: readonly ServiceConfig[]): readonly ConfigFinding[] =>
  pairsOnNodes(services).map((pair) => pair.finding);

/** The same conflicts, with the names of both services. */
export function pairsOnNodes(services: readonly ServiceConfig[]): readonly Pair[] {
  const held = new Map<string, Map<string, Claim>>();
  const pairs = new Map<string, { readonly nodes: Set<string>; readonly clashes: Map<string, Clash> }>();
  for (const service of services) {
    const spec = service.plugin.options;
    const keyed = (options: Options) =>
      [...claimsOf(spec, options, service.name, [])]
        .map((mine) => ({ mine, holds: heldKeys(mine), clashing: clashingKeys(mine) }));
    const common = differsByNode(spec, service) ? undefined : keyed(service.options);
    for (const { name: node } of hostsOf(service)) {
      const claims = common ?? keyed(optionsOn(spec, service, node));
      const on = held.get(node) ?? new Map<string, Claim>();
      held.set(node, on);
      for (const { mine, holds, clashing } of claims) {
        const theirs = on.get(clashing.find((key) => on.has(key)) ?? "");
        // Quorate never renames the directories of a read-only service, so they may be nested in each other.
        const isHarmless = theirs?.service === service.name && mine.use === "path" &&
          theirs.value !== mine.value && service.policy.readOnly !== undefined;
        if (theirs !== undefined && !isHarmless) {
          const key = JSON.stringify([theirs.service, mine.service]);
          const pair = pairs.get(key) ?? { nodes: new Set(), clashes: new Map() };
          pairs.set(key, pair);
          pair.nodes.add(node);
          pair.clashes.set(JSON.stringify([mine.option, theirs.option]), { mine, theirs });
        }
        for (const key of holds) if (!on.has(key) || key.startsWith("above ")) on.set(key, mine);
      }
    }
  }
  return [...pairs.values()].flatMap(({ nodes, clashes }) => clashPair([...clashes.values()], [...nodes]));
}

function* claimsOf(spec: OptionsSpec, options: Options, service: string, above: Place): Generator<Claim> {
  for (const [name, one] of Object.entries(spec)) {
    const value = options[name];
    if (isOptions(value) && one.kind === "group") {
      yield* claimsOf(one.options, value, service, [...above, name]);
    } else if (one.exclusive !== undefined && value !== undefined && typeof value !== "object") {
      const [use, text] = [one.exclusive, String(value)];
      const folders = use === "path" ? parents(text) : [];
      yield { service, option: [...above, name], use, value: text, parents: folders };
    }
  }
}

/** The keys under which a claim is recorded on a node. */
const heldKeys = ({ use, value, parents }: Claim): readonly string[] => [
  `${use} ${value}`,
  ...parents.map((one) => `above ${one}`),
];

/**
 * The keys that conflict with a claim. A directory inside another one conflicts too, because setting the outer one aside
 * would move both.
 */
const clashingKeys = ({ use, value, parents }: Claim): readonly string[] =>
  use === "path"
    ? [...[value, ...parents].map((one) => `path ${one}`), `above ${value}`]
    : [`${use} ${value}`];

/** Two services cannot share a node if one holds a key that clashes with the other. */
export function claimKeys(
  { plugin, options, name }: ServiceConfig,
): { readonly held: readonly string[]; readonly clashing: readonly string[] } {
  const claims = [...claimsOf(plugin.options, options, name, [])];
  return { held: claims.flatMap(heldKeys), clashing: claims.flatMap(clashingKeys) };
}

const parents = (path: string): readonly string[] => {
  const up = posix.dirname(path);
  return up === "/" || up === path ? [] : [up, ...parents(up)];
};

function clashPair(clashes: readonly Clash[], nodes: readonly string[]): readonly Pair[] {
  const [first] = clashes;
  if (first === undefined) return [];
  const { mine, theirs } = first;
  const shared = clashes.map(sharedText).join(", ");
  const where = nodes.length > 3
    ? `${nodes.slice(0, 3).join(", ")} and ${nodes.length - 3} more`
    : nodes.join(", ");
  const finding: ConfigFinding = {
    place: ["services", mine.service, "options", ...mine.option],
    said: mine.service === theirs.service
      ? {
        message: `${mine.service} has two options that conflict: ${shared}`,
        expected: "a different value for one of these options",
      }
      : {
        message: `${theirs.service} and ${mine.service} would break each other on ${where}: ${shared}`,
        expected: "different options for one of the two services",
      },
  };
  return [{ services: [theirs.service, mine.service], finding }];
}

function sharedText({ mine, theirs }: Clash): string {
  const [option, other] = [mine.option.join("."), theirs.option.join(".")];
  if (option === other && mine.value === theirs.value) return `${option} ${mine.value}`;
  return mine.value === theirs.value
    ? `${other} and ${option} ${mine.value}`
    : `${other} ${theirs.value} and ${option} ${mine.value}`;
}

/** The nodes on which a service runs, or may run without an edit of the config. */
export const hostsOf = (
  { members, spares = [] }: ServiceConfig,
): readonly HostNode[] => [
  ...members,
  ...spares.filter((spare) => members.every(({ name }) => name !== spare.name)),
];

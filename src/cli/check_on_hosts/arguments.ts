/**
 * Reads the hosts and the scenarios of `quorate check --on`.
 *
 * @module
 */
import { SCENARIO_KEYS } from "../../authoring/on_hosts/selection.ts";
import type { Chosen, NodeConfig } from "../../config/config.ts";
import { parseHop } from "../../ssh/config/endpoint.ts";
import { UsageError } from "../cli.ts";
import { noSuch } from "../config.ts";
import type { HostFlags } from "./flags.ts";

const listOf = (text: string): readonly string[] => text.split(/[\s,]+/).filter((word) => word !== "");

/** The nodes for the hosts in `--on`. Without a config, they are named n1, n2 and so on. */
export function nodesOf(
  { on = "", config, answers, cleanUp }: HostFlags,
  chosen: Chosen,
): readonly NodeConfig[] {
  const hosts = listOf(on);
  const repeated = hosts.find((host, index) => hosts.indexOf(host) !== index);
  if (repeated !== undefined) throw new UsageError(`--on names ${repeated} twice`);
  if (hosts.length === 0) throw new UsageError("--on names no host");
  const nodes = config === undefined ? hosts.map(newNode) : hosts.map((name) => configuredNode(name, chosen));
  if (answers || cleanUp) return nodes;
  if (hosts.length !== 4) {
    throw new UsageError(
      `--on needs four hosts, with commas between them: three members and one that joins. It has ${hosts.length}`,
    );
  }
  if (config !== undefined) requireNoRealMember(hosts, chosen);
  return nodes;
}

function newNode(text: string, index: number): NodeConfig {
  const hop = parseHop(text);
  if (hop === undefined) {
    throw new UsageError(
      `cannot read ${text} in --on: write [user@]host[:port], and an IPv6 address as [2001:db8::11]`,
    );
  }
  const { host, user, port } = hop;
  const ssh = { ...user !== undefined && { user }, ...port !== undefined && { port } };
  return { name: `n${index + 1}`, host, address: host, labels: {}, ssh };
}

function configuredNode(name: string, { config }: Chosen): NodeConfig {
  const node = config.nodes.find((one) => one.name === name);
  if (node !== undefined) return node;
  throw new UsageError(noSuch("node", name, config.nodes.map((one) => one.name), config));
}

/**
 * Refuses hosts that are members or spares in the config. Such a host may be empty now, but its cluster may use it at
 * any time.
 */
function requireNoRealMember(hosts: readonly string[], { config, service }: Chosen): void {
  const used = [...service.members, ...service.spares ?? []].find(({ name }) => hosts.includes(name));
  const other = service.members.find(({ name }) => !hosts.includes(name));
  if (used === undefined || other === undefined) return;
  throw new UsageError(
    `${used.name} belongs to the service ${service.name} in ${config.path}, which may be running on ${other.name}. Use hosts that are neither its members nor its spares`,
  );
}

export function scenarioKeysOf({ only }: HostFlags): readonly string[] {
  if (only === undefined) return SCENARIO_KEYS;
  const keys = listOf(only);
  const unknown = keys.length === 0 ? only : keys.find((key) => !SCENARIO_KEYS.includes(key));
  if (unknown === undefined) return keys;
  throw new UsageError(`there is no scenario "${unknown}"; --only takes ${SCENARIO_KEYS.join(", ")}`);
}

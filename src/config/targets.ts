/**
 * Builds the target of each service: its desired members, and the hosts that are checked for it.
 *
 * @module
 */
import type { HostNode } from "../model/facts/node.ts";
import type { Target } from "../model/facts/observation.ts";
import type { Config, ServiceConfig } from "./config.ts";
import { claimKeys, hostsOf } from "./shared_ports_and_paths.ts";

/** The target of each service, in config order. */
export const targetsOf = (config: Config): readonly Target[] => config.services.map(targetIn(config));

/**
 * Returns the function that makes the target of a service. S1 checks every host under `nodes:`, except those that belong to
 * another service of the same config which uses the same unit, ports or directories: what is found there is that service's.
 */
export function targetIn({ nodes, services }: Config): (service: ServiceConfig) => Target {
  /** Maps the key of a claimed unit, port or directory to the nodes on which some service uses it. */
  const claimed = new Map<string, Set<string>>();
  for (const service of services) {
    for (const key of claimKeys(service).held) {
      const on = claimed.get(key) ?? new Set<string>();
      claimed.set(key, on);
      for (const { name } of hostsOf(service)) on.add(name);
    }
  }
  const position = new Map(nodes.map((node, i) => [node.name, i]));
  /** A cache of the nodes outside a set. In a large fleet all services share one claim, so this list is computed once. */
  const freeOf = new Map<ReadonlySet<string>, readonly HostNode[]>();
  return (service) => {
    const [widest = NOWHERE, ...others] = claimKeys(service).clashing
      .map((key) => claimed.get(key) ?? NOWHERE).filter((on) => on.size > 0).sort((a, b) => b.size - a.size);
    const some = freeOf.get(widest) ?? nodes.filter(({ name }) => !widest.has(name));
    freeOf.set(widest, some);
    const free = some.filter(({ name }) => others.every((on) => !on.has(name)));
    const own = hostsOf(service).flatMap(({ name }) => nodes[position.get(name) ?? -1] ?? []);
    return {
      service: service.name,
      desired: service.members,
      ...(service.spares && { spares: service.spares }),
      nodes: [...new Set([...free, ...own])]
        .sort((a, b) => (position.get(a.name) ?? 0) - (position.get(b.name) ?? 0)),
      ...(service.version === undefined ? {} : { version: service.version }),
      policy: service.policy,
      ...service.digest && { configDigest: service.digest },
    };
  };
}

const NOWHERE: ReadonlySet<string> = new Set();

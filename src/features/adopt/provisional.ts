/**
 * Checks a cluster that cannot be adopted, so that an obstacle never hides an outage. The ordinary node check runs with a provisional
 * config, which is read-only, is never written, and has defaults where the hosts gave no usable value.
 *
 * @module
 */
import { hasFailed } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { findProcess } from "../../playbook/checks/discovery.ts";
import type { Adopting, ProvisionalCheck } from "./types.ts";
import { provisionalConfigs } from "./candidate_configs.ts";
import { type Search, withPeers } from "./peers.ts";
import type { ProbedHost } from "./probe.ts";

/**
 * Checks the hosts with a provisional config. Undefined if no host shows which unit or process is meant, or if the
 * operator's own options are invalid.
 */
export async function checkProvisionally(
  outside: Adopting,
  search: Search,
  known: readonly ProbedHost[],
): Promise<ProvisionalCheck | undefined> {
  const [unit] = known.flatMap((host) => unitOn(search, host) ?? []);
  if (unit === undefined) return undefined;
  const hosts = await withPeers(search, known);
  const { names, texts } = provisionalConfigs(search, hosts, unit);
  for (const text of texts) {
    const plan = await outside.plan(text);
    if ("kind" in plan) continue;
    const nodeOf = new Map(hosts.map(({ name }, index) => [name, names[index] ?? name]));
    const missed = names.filter((node, index) => !hosts[index]?.isStopped && isMissed(plan.seen.nodes[node]));
    return { plan, nodeOf, missed };
  }
  return undefined;
}

function unitOn({ plugin, wishes }: Search, { name, asks = {} }: ProbedHost): string | undefined {
  const sought = { called: plugin.name, isUnit: () => true, acceptsNoUnit: true };
  const process = findProcess(name, asks, sought, wishes);
  return "kind" in process ? undefined : process.unit;
}

/**
 * Whether the check has missed a process that the probe found. A crashing member does not count, because its process
 * comes and goes.
 */
function isMissed(facts: NodeFacts | undefined): boolean {
  if (!facts?.reached || hasFailed(facts) || facts.view?.local === "yes") return false;
  return facts.process !== "yes" || facts.view === undefined;
}

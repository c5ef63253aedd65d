/**
 * Asks for the plugin's warnings that are too expensive for every run. Only reports need them.
 *
 * @module
 */
import type { Observation } from "../../model/facts/observation.ts";
import { checkTimeoutMs } from "../../node/check.ts";
import type { ServiceRun } from "../outside.ts";
import { askOn } from "../view/node_checks.ts";
import type { Notice } from "../../model/facts/node.ts";

export async function pluginNotices(
  { service, target, outside }: ServiceRun,
  seen: Observation,
): Promise<Readonly<Record<string, readonly Notice[]>>> {
  const { diagnostics } = service;
  if (diagnostics === undefined) return {};
  const found = await Promise.all(target.nodes.map(async (node) => {
    if (seen.nodes[node.name]?.view?.local !== "yes") return [];
    const asks = await askOn(outside.fleet, service, node, diagnostics.ask(node), checkTimeoutMs);
    return [[node.name, diagnostics.read(asks ?? {})] as const];
  }));
  return Object.fromEntries(found.flat());
}

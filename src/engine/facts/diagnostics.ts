/**
 * Adds the warnings that are too expensive for every run. Only `status` asks for them.
 *
 * @module
 */
import type { Observation } from "../../model/observation.ts";
import { checkTimeoutMs } from "../../node/check.ts";
import type { ServiceRun } from "../outside.ts";
import { askOn } from "./node_checks.ts";

export async function withDiagnostics(
  { service, target, outside }: ServiceRun,
  seen: Observation,
): Promise<Observation> {
  const { diagnostics } = service;
  if (diagnostics === undefined) return seen;
  const found = await Promise.all(target.nodes.map(async (node) => {
    const facts = seen.nodes[node.name];
    if (facts?.view?.local !== "yes") return [];
    const asks = await askOn(outside.fleet, service, node, diagnostics.ask(node), checkTimeoutMs);
    return [[node.name, { ...facts, notices: [...facts.notices, ...diagnostics.read(asks ?? {})] }] as const];
  }));
  return { ...seen, nodes: { ...seen.nodes, ...Object.fromEntries(found.flat()) } };
}

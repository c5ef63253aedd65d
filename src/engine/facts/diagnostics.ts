/**
 * Adds the warnings that are too expensive for every run. Only `status` asks for them.
 *
 * @module
 */
import type { Observation } from "../../model/observation.ts";
import { askScript, checkTimeoutMs } from "../../node/check.ts";
import { readAsks } from "../../node/parse.ts";
import { placedOn } from "../../playbook/contract/placement.ts";
import type { ServiceRun } from "../outside.ts";

export async function withDiagnostics(
  { service, target, outside }: ServiceRun,
  seen: Observation,
): Promise<Observation> {
  const { diagnostics } = service;
  if (diagnostics === undefined) return seen;
  const found = await Promise.all(target.nodes.map(async (node) => {
    const facts = seen.nodes[node.name];
    if (facts?.view?.local !== "yes") return [];
    const script = askScript(placedOn(service, node), diagnostics.ask(node));
    const reply = await outside.fleet.run(node.name, script, { timeoutMs: checkTimeoutMs });
    const asks = reply.kind === "exited" ? readAsks(reply.stdout, service) : undefined;
    return [[node.name, { ...facts, notices: [...facts.notices, ...diagnostics.read(asks ?? {})] }] as const];
  }));
  return { ...seen, nodes: { ...seen.nodes, ...Object.fromEntries(found.flat()) } };
}

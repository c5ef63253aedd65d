/**
 * Predicts the facts of the nodes on which a change has started the process. Later changes in a plan may depend on them,
 * such as the next round of a move to TLS.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { HostNode, NodeFacts } from "../model/facts/node.ts";
import { memberOn, type Observation } from "../model/facts/observation.ts";
import type { RequestedWork } from "../model/runs/request.ts";
import { withMaintenance } from "../observe/maintenance.ts";
import { CERTIFICATES } from "../playbook/certificates.ts";
import { subjectNodeOf } from "../playbook/contract/per_node_steps.ts";
import type { Service } from "../playbook/contract/plugin.ts";

/** `known` has the nodes whose settings the plugin has forecast. */
export function afterStarts(
  { forecast }: Pick<Service, "forecast">,
  started: readonly HostNode[],
  change: Change,
  before: Observation,
  after: Observation,
): { readonly seen: Observation; readonly known: readonly string[] } {
  let seen = after;
  const known: string[] = [];
  for (const node of started) {
    const facts = seen.nodes[node.name];
    const member = memberOn(seen, node.name);
    if (facts === undefined || member === undefined) continue;
    const { peerUrls = member.peerUrls, clientUrls = member.clientUrls, ...found } =
      forecast?.({ node, facts, change, before, after }) ?? {};
    if ("settings" in found) known.push(node.name);
    seen = {
      ...seen,
      nodes: { ...seen.nodes, [node.name]: { ...withLoadedFiles(facts), ...found } },
      members: seen.members.map((m) => m === member ? { ...m, peerUrls, clientUrls } : m),
    };
  }
  return { seen, known };
}

/** A process loads the new TLS files at any start. So the task `certificates` only has to test them, without another restart. */
function withLoadedFiles(facts: NodeFacts): NodeFacts {
  const output = facts.tasks?.[CERTIFICATES];
  return output === undefined
    ? facts
    : { ...facts, tasks: { ...facts.tasks, [CERTIFICATES]: `${output}\nrestarted=yes` } };
}

/** What a check would find once this work has written its marks. */
export function afterMarks(seen: Observation, work: RequestedWork | undefined): Observation {
  if (work?.do === "approval") {
    const holders = work.nodes.flatMap(({ name }) => seen.nodes[name] ?? [])
      .map((facts) => [facts.node, { ...facts, approvedPlan: work.plan }]);
    return { ...seen, nodes: { ...seen.nodes, ...Object.fromEntries(holders) } };
  }
  if (work === undefined || !("entries" in work)) return seen;
  const nodes = Object.entries(seen.nodes).map(([name, { hold: _, ...facts }]): [string, NodeFacts] => {
    const isStopped = work.do === "stop" && work.entries[name]?.hold !== undefined;
    return [name, {
      ...facts,
      ...work.on.includes(name) && { maintenanceMark: work.entries },
      ...isStopped && { process: "no" },
    }];
  });
  const members = seen.members.map(({ maintenance: _, ...member }) => member);
  return withMaintenance({ ...seen, members, nodes: Object.fromEntries(nodes) });
}

/** A change confirms only the join of its own node, although it writes the latches of the other voters too. */
export function withOpenJoins(before: Observation, change: Change, after: Observation): Observation {
  const nodes = Object.entries(after.nodes).map(([name, facts]) => {
    const { join } = before.nodes[name] ?? {};
    const isOpen = join !== undefined && name !== subjectNodeOf(change) &&
      memberOn(after, name) !== undefined;
    return [name, isOpen ? { ...facts, join } : facts];
  });
  return { ...after, nodes: Object.fromEntries(nodes) };
}

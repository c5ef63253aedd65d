/**
 * Completes the ids of members that a service lists by only a part of their id.
 *
 * @module
 */
import type { NodeFacts } from "../model/facts/node.ts";
import type { Service } from "../playbook/contract/plugin.ts";

type Facts = Readonly<Record<string, NodeFacts>>;

/** Returns the facts with complete ids in every member list. */
export function withCompleteIds(facts: Facts, completeId: Service["completeId"]): Facts {
  if (completeId === undefined) return facts;
  const nodes = Object.values(facts);
  return Object.fromEntries(
    Object.entries(facts).map(([name, node]) => {
      const { view } = node;
      if (view?.members === undefined || view.identity === undefined) return [name, node];
      const { clusterId } = view.identity;
      const complete = (memberId: string): string => completeId({ clusterId, memberId }, nodes);
      const members = view.members.map((member) => ({ ...member, id: complete(member.id) }));
      return [name, {
        ...node,
        view: { ...view, members, leaderId: view.leaderId && complete(view.leaderId) },
      }];
    }),
  );
}

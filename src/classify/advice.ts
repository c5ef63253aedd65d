/**
 * Advice that depends on what the rules would say to it: a refusal only recommends what Quorate would then do.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import type { HostNode } from "../model/node.ts";
import { type Member, memberOn } from "../model/observation.ts";
import type { Objection, Refusal } from "../model/refusal.ts";
import { quorate, type Remedy } from "../model/remedy.ts";
import { forbidsChange } from "../rules/changes.ts";
import { hostNode, type Input, isDesired } from "./input.ts";

const isAllowed = ({ seen, judge }: Input, change: Change): boolean =>
  (judge.forbids(change, seen) ?? forbidsChange(seen, change, judge.joinsAs)) === undefined;

/** Whether `apply` would remove this member without a replacement. A static ZooKeeper ensemble of three, for one, cannot shrink. */
function isRemovable(i: Input, member: Member): boolean {
  const node = hostNode(i, member.node);
  return isAllowed(i, { case: "remove", member, ...(node && { node }) });
}

/**
 * Whether `apply` would replace this dead member. If the config has no free node, the operator has to add one. That does not help
 * if the plugin objects to the state of the whole cluster, rather than to one node.
 */
function isReplaceable(i: Input, member: Member): boolean {
  const oldNode = hostNode(i, member.node);
  const others = i.target.nodes.filter((n) => memberOn(i.seen, n.name) === undefined);
  const by = (node: HostNode): Change => ({
    case: "replace",
    member,
    node,
    dead: true,
    ...(oldNode && { oldNode }),
  });
  if (others.length > 0) return others.some((node) => isAllowed(i, by(node)));
  const reason = oldNode && i.judge.forbids(by(oldNode), i.seen)?.reason;
  return reason?.kind !== "unsupported" || reason.node === member.node;
}

/** The limit of the service that keeps every node from replacing this member, if there is one. */
export function replacementLimit(
  { seen, judge }: Pick<Input, "seen" | "judge">,
  member: Member,
  node: HostNode,
): Objection | undefined {
  const objection = judge.forbids({ case: "replace", member, node, oldNode: node, dead: true }, seen);
  return objection?.isLimit ? objection : undefined;
}

/** The edits of `members:` that take a dead member out, as far as the rules allow them: alone, or for another node. */
export function removalOf(i: Input, member: Member): readonly Remedy[] {
  const { node } = member;
  if (node === undefined || !isDesired(i, node)) return [];
  return [
    ...(isRemovable(i, member) ? [{ do: "removeMember", node } as const] : []),
    ...(isReplaceable(i, member) ? [{ do: "removeMember", node, replace: true } as const] : []),
  ];
}

/** How a member gets new data if its own is gone, and nothing on its node proves that. `mayRebuild`: `quorate rebuild` accepts it. */
export function rejoining(
  i: Input,
  member: Member,
  node: HostNode,
  mayRebuild: boolean,
): { readonly text: string; readonly remedies: readonly Remedy[] } {
  const { service } = i.target;
  if (mayRebuild && !isRemovable(i, member) && isAllowed(i, { case: "repairWiped", member, node })) {
    return {
      text: `run \`quorate rebuild ${service} ${node.name}\``,
      remedies: [quorate("rebuild", service, node.name)],
    };
  }
  const remedies = removalOf(i, member);
  const text = remedies.length > 0 && !isRemovable(i, member)
    ? `replace ${node.name} with another node under \`members:\``
    : `remove ${node.name} from \`members:\`, apply, and add it again`;
  return { text, remedies };
}

/**
 * Adds the command that rebuilds the member to the advice of a refusal, unless a rule would refuse it now. If the plugin never
 * rebuilds this member, its steps by hand take the place of the command.
 */
export function orRebuild(i: Input, node: HostNode, r: Refusal): Refusal {
  const { service } = i.target;
  const member = memberOn(i.seen, node.name);
  if (member === undefined) return r;
  const rebuild = { case: "rebuild", member, node } as const, objection = i.judge.forbids(rebuild, i.seen);
  if (objection !== undefined && (objection.isLimit || i.seen.nodes[node.name]?.sharesProcess)) {
    const limit = `If the data is unusable, Quorate cannot rebuild it: ${objection.evidence}`;
    return { ...r, unblock: `${r.unblock}. ${limit}. What helps: ${objection.unblock}` };
  }
  if (!isAllowed(i, rebuild)) return r;
  return {
    ...r,
    unblock:
      `${r.unblock}; if the data is unusable, run \`quorate rebuild ${service} ${node.name}\`, which ` +
      "renames the data directory and copies the data from the other members",
    remedies: [...r.remedies ?? [], quorate("rebuild", service, node.name)],
  };
}

/**
 * The rungs `rebuild` and `replace`, for a member that is out of order while the others hold the quorum.
 *
 * @module
 */
import { caseKey, namedBy } from "../../model/change_key.ts";
import type { HostNode } from "../../model/node.ts";
import { type Member, memberById, memberOn } from "../../model/observation.ts";
import {
  distinct,
  keyOf,
  needsPerson,
  type Objection,
  preconditionsOf,
  type Refusal,
} from "../../model/refusal.ts";
import { quorate } from "../../model/remedy.ts";
import type { ClosedWay, Way } from "../../model/way.ts";
import { full, heldByPerson, unfit } from "../../rules/node_fit.ts";
import { dead } from "../../rules/s05_health.ts";
import { joinBlocked } from "../../rules/s28_network.ts";
import { heldFromStart, neverRan } from "../crashed_or_wiped.ts";
import { hostNode, type Input, isDesired } from "../input.ts";
import { objectionsTo } from "../objections.ts";
import { holdsNothing } from "../rebuild.ts";
import { lossInSameCluster } from "./loss.ts";

/** The ways for the members that a refusal is about, if waiting and starting them have not helped. */
export function memberWays(i: Input, { rule, reason, preconditions }: Refusal): readonly (Way | ClosedWay)[] {
  // The cause is known, and new data would not remove it.
  if (preconditions?.some(({ kind }) => kind === "configured" || kind === "certificateValid")) return [];
  const on = (node: string | undefined): readonly (Way | ClosedWay)[] => {
    const member = node === undefined ? undefined : memberOn(i.seen, node), host = hostNode(i, node);
    if (member === undefined || host === undefined || !isDesired(i, node)) return [];
    const paths = i.seen.blocked?.filter((p) => p.from === node || p.to === node) ?? [];
    const cut = joinBlocked(paths, [host.name], i.target.desired.map((n) => n.name));
    // That may be the whole cause, and new data would not get there either.
    if (cut !== undefined) {
      return [
        {
          rung: "correct",
          node: host.name,
          loses: lossInSameCluster(i),
          preconditions: preconditionsOf(cut),
          remedies: [],
          text: `${cut.evidence}: ${cut.unblock}`,
        },
        { rung: "rebuild", node: host.name, objections: [cut] },
      ];
    }
    const f = i.seen.nodes[host.name];
    // A rebuild fences a member with data, and so takes a disabled unit over.
    const held = f && (holdsNothing(f) ? heldFromStart(host, f) : heldByPerson(host, f, "masked"));
    const ofHost = distinct([unfit(host, f), held, full(host, f)]);
    const rebuilt = rebuild(i, member, host, ofHost);
    if (!dead(member) || ("text" in rebuilt && ofHost.length === 0)) return [rebuilt];
    // What keeps the host from a rebuild would also keep it from joining again.
    return [rebuilt, ..."text" in rebuilt ? [] : [removal(i, member, host)], replacement(i, member, host)];
  };
  const without = (id: string, mayShrink: boolean): readonly (Way | ClosedWay)[] => {
    const member = memberById(i.seen, id), host = hostNode(i, member?.node);
    if (!member || !host || !dead(member) || member.maintenance || !isDesired(i, host.name)) return [];
    return [...mayShrink ? [removal(i, member, host)] : [], replacement(i, member, host)];
  };
  switch (reason?.kind) {
    case "memberSilent":
      return without(reason.member, false);
    case "unsupported": {
      // The service cannot start on the member's own host, but may on another.
      const member = reason.what === "start" ? memberOn(i.seen, reason.node ?? "") : undefined;
      return member === undefined ? [] : without(member.id, false);
    }
    case "marginAtRisk":
      return rule === "S7" ? reason.members.flatMap((id) => without(id, true)) : [];
    case "dataMissing":
    case "wrongData":
    case "dataDamaged":
    case "damageUnproven":
      return on(reason.node);
    case "unreadable":
      return reason.what === "data" ? on(reason.node) : [];
    case "notServing":
      return wasRestarted(i, reason.node) ? on(reason.node) : [];
    case "triedInVain": {
      const { case: kind, subject } = namedBy(reason.change);
      return kind === "repairCrashed" ? on(subject) : [];
    }
    default:
      return [];
  }
}

/** Quorate or the supervisor has restarted the member, and no known fault of its host explains why that has not helped. */
const wasRestarted = ({ seen, memory }: Input, node: string): boolean =>
  memberOn(seen, node)?.health !== "healthy" && memberOn(seen, node)?.writeFault?.fix === undefined &&
  (seen.nodes[node]?.activity?.crashLoop !== undefined || caseKey("repairCrashed", node) in memory.attempts);

/** `ofHost`: the objections to the host. An operator can lift them, so they only come first. */
function rebuild(i: Input, member: Member, node: HostNode, ofHost: readonly Refusal[]): Way | ClosedWay {
  const { name } = node, f = i.seen.nodes[name], { service } = i.target;
  const isEmpty = f !== undefined && holdsNothing(f);
  const ofChange = objectionsTo(
    i,
    isEmpty ? { case: "repairWiped", member, node } : { case: "rebuild", member, node, requested: true },
  ).filter((r) => ofHost.every((one) => keyOf(one) !== keyOf(r)));
  // A member that has never run joins only as a new one.
  if (ofChange.some((r) => !r.untilConfirmed) || !f?.reached || neverRan(f) || !ofHost.every(needsPerson)) {
    return { rung: "rebuild", node: name, objections: [...ofHost, ...ofChange] };
  }
  const [unconfirmed] = ofChange, command = `run \`quorate rebuild ${service} ${name}\``;
  const text = unconfirmed?.unblock ??
    (isEmpty
      ? `if the data is gone for good, ${command}`
      : `if the data is unusable, ${command}, which renames the data directory and copies the data from the other members`);
  if (ofHost.length === 0) {
    const remedies = unconfirmed ? unconfirmed.remedies ?? [] : [quorate("rebuild", service, name)];
    return { rung: "rebuild", node: name, loses: lossInSameCluster(i), preconditions: [], remedies, text };
  }
  return {
    rung: "rebuild",
    node: name,
    loses: lossInSameCluster(i),
    preconditions: ofHost.flatMap(preconditionsOf),
    remedies: ofHost.flatMap((r) => r.remedies ?? []),
    text: `${text}. That is refused while ${ofHost.map((r) => r.evidence).join("; and while ")}`,
  };
}

function removal(i: Input, member: Member, node: HostNode): Way | ClosedWay {
  const objections = objectionsTo(i, { case: "remove", member, node }), { name } = node;
  return objections.length > 0 ? { rung: "replace", node: name, objections } : {
    rung: "replace",
    node: name,
    loses: lossInSameCluster(i),
    preconditions: [],
    remedies: [{ do: "removeMember", node: name }],
    text: `remove ${name} from \`members:\`, apply, and add it again`,
  };
}

function replacement(i: Input, member: Member, oldNode: HostNode): Way | ClosedWay {
  const { name } = oldNode, free = i.target.nodes.filter((n) => memberOn(i.seen, n.name) === undefined);
  // What is wrong with one host does not count against another that the operator may add.
  const isOf = ({ reason }: Objection, host: HostNode): boolean =>
    reason !== undefined && "node" in reason && reason.node === host.name;
  const host = free[0] ?? oldNode;
  const objections = objectionsTo(i, { case: "replace", member, node: host, oldNode, dead: true })
    .filter((r) => !r.untilConfirmed && (r.isLimit || !isOf(r, host)));
  return objections.length > 0 ? { rung: "replace", node: name, objections } : {
    rung: "replace",
    node: name,
    loses: lossInSameCluster(i),
    preconditions: free.length > 0 ? [] : [{ kind: "freeNode" }],
    remedies: [{ do: "removeMember", node: name, replace: true }],
    text: `put another node in ${
      i.seen.nodes[name]?.reached ? `the place of ${name}` : "its place"
    } under \`members:\``,
  };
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

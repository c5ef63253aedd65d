/**
 * Finds the next change of an operator's request: a rolling restart or a leadership transfer. Each is a change of
 * the case `task`, so the same locks and rules apply as to any restart.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Changes } from "../../model/runs/change.ts";
import { completionsOf, tryKey } from "../../model/runs/change_key.ts";
import { leaderLimitOf } from "../../model/quorum/eligible_leaders.ts";
import type { HostNode } from "../../model/facts/node.ts";
import {
  type Member,
  memberOn,
  memberText,
  type Observation,
  voters,
} from "../../model/facts/observation.ts";
import { quorumText } from "../../model/quorum/quorum.ts";
import { allObjections, type Refusal } from "../../model/problems/refusal.ts";
import type { RequestedWork } from "../../model/runs/request.ts";
import { unlessAccepted } from "../../rules/policy/accepted_risks.ts";
import { heldByPerson } from "../../rules/hosts/node_fit.ts";
import { due, dueUnless, type Finding, hostNode, type Input, refused } from "../input.ts";
import { nodeObjection } from "../objections.ts";

/**
 * The next member that has not been restarted since `sinceMs`. The leader comes last (S11). If no other voter may lead, it
 * comes first, so that S6 refuses the request before any restart.
 */
export function findRestart(input: Input, sinceMs: number): readonly Finding[] {
  const members = input.seen.members.filter((member) => member.role !== "observer");
  const placeOfLeader = leaderLimitOf(members)?.eligible.length === 1 ? -1 : 1;
  const placeOf = ({ leader }: Member): number => leader ? placeOfLeader : 0;
  const remaining = members.toSorted((one, other) => placeOf(one) - placeOf(other)).flatMap(
    (member) => {
      const node = hostNode(input, member.node);
      return node === undefined
        ? []
        : [requestedTask("restart", member, node, "requested", { do: "restart" })];
    },
  ).filter((task) => !isDone(input, task, sinceMs));
  if (remaining.length === 0) return [];
  const unhealthy = members.filter((member) => member.health !== "healthy");
  const about = { name: "partialRestart", step: "restart", of: input.target.service } as const;
  const partial = unhealthy.length > 0
    ? unlessAccepted(input.seen, notAllHealthy(input, unhealthy), about)
    : undefined;
  if (partial !== undefined) return [refused(partial)];
  const next = remaining.filter(({ member }) => member.health === "healthy");
  if (next[0] === undefined) return [];
  const refusal = allObjections(next.flatMap(({ node }) => {
    const facts = input.seen.nodes[node.name];
    return [
      nodeObjection(node, facts),
      shutdownBeside(input, node.name),
      facts && heldByPerson(node, facts, "masked"),
    ];
  }));
  return [dueUnless(refusal, next[0])];
}

/** The transfer of the leadership to the node `to`, or else to any healthy voter. */
export function findLeaderTransfer(
  input: Input,
  sinceMs: number,
  to: string | undefined,
): readonly Finding[] {
  const leader = input.seen.members.find((member) => member.leader);
  const node = hostNode(input, leader?.node);
  const isMoved = to === undefined
    ? completionsOf(input.memory, "move-leader").some((ms) => sinceMs <= ms && ms <= input.wallMs)
    : leader?.node === to;
  if (isMoved) return [];
  const successors = voters(input.seen).filter((member) =>
    member.health === "healthy" && !member.leader && (to ?? member.node) === member.node
  );
  if (leader === undefined || node === undefined || successors.length === 0) {
    const noSuccessor = to === undefined ? "no other voter is healthy" : `${to} is not a healthy voter`;
    return [refused({
      rule: "S11",
      evidence: node === undefined ? "none of the nodes in the config is the leader" : noSuccessor,
      unblock: advise({
        see: `quorate status ${input.target.service}`,
        which: "shows the members and their health",
      }),
      reason: { kind: "leaderStays", member: leader?.id ?? "" },
      preconditions: [{ kind: "serviceWorks", node: to }],
    })];
  }
  return [due(requestedTask("move-leader", leader, node, "requested", { do: "transfer" }))];
}

/**
 * The refusal of a request while there is no quorum. A request that stops a member never starts other members to
 * restore the quorum.
 */
export const withoutQuorum = ({ target, seen }: Input): Refusal => ({
  rule: "S24",
  evidence: `${target.service} has no quorum (${quorumText(seen.quorum)})`,
  unblock: advise("first", { run: `quorate apply ${target.service}` }),
  reason: { kind: "quorumUnknown", nodes: [] },
});

type Task = { readonly case: "task" } & Changes["task"];

export const requestedTask = (
  task: string,
  member: Member,
  node: HostNode,
  why: string,
  requested: RequestedWork,
): Task => ({
  case: "task",
  task,
  member,
  node,
  why,
  requested,
  disturbs: requested.do === "stop" || requested.do === "restart",
});

function isDone({ memory, wallMs }: Input, task: Task, sinceMs: number): boolean {
  const ms = memory.done?.[tryKey(task)] ?? -Infinity;
  return sinceMs <= ms && ms <= wallMs;
}

/** The member on this node, or a placeholder if it has none, as for a spare or while there is no member list. */
export const memberOrNone = (seen: Observation, { name }: HostNode): Member =>
  memberOn(seen, name) ?? ({
    id: "",
    name,
    node: name,
    role: "observer",
    peerUrls: [],
    clientUrls: [],
    leader: false,
    health: "unknown",
    caughtUp: "no",
    version: undefined,
  });

/** Refuses planned work while the host of another voter has a shutdown scheduled. Repairs do not wait for that. */
export function shutdownBeside({ seen }: Input, name: string): Refusal | undefined {
  const node = voters(seen).find((member) =>
    member.node !== name && seen.nodes[member.node ?? ""]?.shutdownScheduled
  )?.node;
  if (node === undefined) return undefined;
  const refusal: Refusal = {
    rule: "S6",
    evidence: `${name} has to keep running, because a shutdown of ${node} is scheduled`,
    unblock: advise(
      { wait: `until ${node} is back` },
      "or",
      { to: "cancel the shutdown", shell: "shutdown -c", on: node },
    ),
    reason: { kind: "notServing", node },
  };
  return unlessAccepted(seen, refusal, { name: "doubtfulVoter", step: "stop", of: name });
}

const notAllHealthy = ({ target }: Input, members: readonly Member[]): Refusal => ({
  rule: "S7",
  evidence: `a rolling restart requires all members to be healthy, but these members are not: ${
    members.map(memberText).join(", ")
  }`,
  unblock: advise(
    "first",
    { repair: "them" },
    { note: `\`quorate status ${target.service}\` shows what is wrong` },
  ),
  reason: {
    kind: "marginAtRisk",
    step: "restart",
    of: target.service,
    members: members.map((member) => member.id),
  },
});

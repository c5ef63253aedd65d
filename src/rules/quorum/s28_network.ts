/**
 * S28: the network must work in both directions. Before a node gets a vote, every voter must reach its ports, and it must reach
 * theirs. A node that only opens connections can follow a leader and look healthy, but two such nodes cannot elect one of
 * themselves. Blocked paths between voters lower the margin (`src/model/network/network.ts`). A voter is tested at the endpoint
 * in the member list, because that is where the others connect. A path that loses large packets counts as blocked.
 *
 * Source: etcd-io/etcd#8377 and #5609. Reproduced on 3.5.30, where the loss of one member of three then ended the quorum.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import {
  type BlockedPath,
  effectOfPathAdvice,
  pathAdvice,
  pathsText,
  quorumOver,
} from "../../model/network/network.ts";
import type { HostNode } from "../../model/facts/node.ts";
import {
  type Member,
  memberById,
  memberOn,
  type Observation,
  takesPart,
} from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { NEXT_RUN } from "../../model/advice/usual_advice.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { changesMembership, interrupts } from "../../playbook/dsl/effect_traits.ts";
import { isActing, type Step } from "../../playbook/dsl/step.ts";

/** Whether the network must be tested before a step with this effect. */
export const needsNetwork = (effect: Effect): boolean =>
  changesMembership(effect) || effect.does === "starts";

/**
 * Whether a custom step runs before the first step that needs the network. It may open the ports, so the network test
 * has to follow it.
 */
export function mayOpenPorts(steps: readonly Step[]): boolean {
  const firstUse = steps.findIndex(({ effect }) => needsNetwork(effect));
  // If no step needs the network, as in a rebuild, the test cannot be postponed to a later step.
  if (firstUse < 0) return false;
  return steps.slice(0, firstUse).some(({ custom, action }) => custom === true && isActing(action));
}

/** The nodes that get a vote through this change. */
export function joinersOf(change: Change): readonly HostNode[] {
  if (change.case === "bootstrap") return change.nodes;
  const joins = change.case === "add" || change.case === "replace" || change.case === "repairWiped" ||
    // A rebuild of a working member counts as a join, so that it gives up its data only if it can join again.
    (change.case === "rebuild" && change.member.health !== "unhealthy");
  return joins ? [change.node] : [];
}

/**
 * Refuses a join over blocked paths. `staying` are the desired members. A blocked path to a voter that is about to
 * leave is ignored if other voters cannot reach it either, because replacing that voter solves the problem.
 */
export function joinBlocked(
  blocked: readonly BlockedPath[],
  joiners: readonly string[],
  staying: readonly string[],
): Refusal | undefined {
  const isJoiner = (node: string): boolean => joiners.includes(node);
  const amongVoters = blocked.filter((path) => !isJoiner(path.from) && !isJoiner(path.to));
  const isExcused = (path: BlockedPath, end: "from" | "to"): boolean =>
    !staying.includes(path[end]) && amongVoters.some((other) => other[end] === path[end]);
  const paths = blocked.filter((path) =>
    !amongVoters.includes(path) && !isExcused(path, "from") && !isExcused(path, "to")
  );
  return refusalFor(paths, `${joiners.join(", ")} cannot get a vote`);
}

/** Refuses a step that would be safe if all voters reached each other. `what`: the step, such as `stopping n1`. */
export const blockedPathsRefusal = (blocked: readonly BlockedPath[], what: string): Refusal | undefined =>
  refusalFor(blocked.filter((path) => path.use === "peer"), `${what} would put the quorum at risk`);

/**
 * Refuses to stop a follower that cannot reach the leader's endpoint in the member list. It may still be using a
 * connection from before that endpoint changed, and could not reconnect after a stop (seen on Kafka 4.4.0).
 */
export function cannotFindLeader(
  { blocked = [], members }: Observation,
  stopped: Member | undefined,
  what: string,
): Refusal | undefined {
  if (stopped?.health !== "healthy") return undefined;
  const leader = members.find((member) => member.leader)?.node;
  return refusalFor(
    blocked.filter((path) =>
      path.from === stopped.node && path.to === leader && path.use === "peer" &&
      path.configured !== undefined &&
      !path.onlyLarge
    ),
    `after ${what}, that member might not find the leader again`,
  );
}

/** Whether this effect takes a working voter away, so that the writes depend on the paths between the others. */
export function stopsVoter(seen: Observation, effect: Effect): boolean {
  const isWorking = (member: Member | undefined): boolean => member?.role === "voter" && takesPart(member);
  if (effect.does === "removes") return isWorking(memberById(seen, effect.member));
  return (interrupts(effect) || effect.does === "fences") && isWorking(memberOn(seen, effect.node));
}

/**
 * Refuses a stop after which the quorum would depend on a path that is not proven to carry large writes. Followers send
 * each other no writes, so a healthy cluster does not test the paths that it needs after an election. `during` is the
 * cluster without the stopped member.
 */
export function reliesOnUnprovenPath(during: Observation, what: string): Refusal | undefined {
  const { members, blocked = [], unprovenPaths = [] } = during;
  const remains = (node: string): boolean => memberOn(during, node)?.health === "healthy";
  // Count the quorum as if the untested paths between the remaining members were blocked.
  const needed = unprovenPaths.filter((path) => remains(path.from) && remains(path.to)).map((path) => ({
    ...path,
    why: "unknown",
    onlyLarge: true as const,
  }));
  const [first] = needed;
  if (first === undefined || quorumOver(members, [...blocked, ...needed]).margin >= 0) return undefined;
  const { from, to, port } = first;
  return {
    rule: "S28",
    evidence:
      `${what} needs the path from ${from} to ${to}, but Quorate could not test whether that path carries large writes`,
    unblock: advise(
      { check: `that ${from} has bash, and can connect to port ${port} of ${to}` },
      "alternatively",
      { install: "iputils and iproute2 there" },
      "and",
      { open: "the path for ping" },
    ),
    reason: { kind: "pathBlocked", from, to, port, largePackets: "unknown" },
  };
}

const MAX_PATHS_SHOWN = 4;

function refusalFor(paths: readonly BlockedPath[], situation: string): Refusal | undefined {
  const [first] = paths;
  if (first === undefined) return undefined;
  const more = paths.length > MAX_PATHS_SHOWN ? `; and ${paths.length - MAX_PATHS_SHOWN} more` : "";
  return {
    rule: "S28",
    evidence: `${situation}: ${pathsText(paths.slice(0, MAX_PATHS_SHOWN))}${more}`,
    unblock: advise(
      pathAdvice(paths),
      "or",
      paths.some((path) => path.configured === undefined && !path.onlyLarge) &&
        { correct: "`address` in the config" },
      NEXT_RUN,
    ),
    ...effectOfPathAdvice(paths),
    reason: {
      kind: "pathBlocked",
      from: first.from,
      to: first.to,
      port: first.port,
      ...first.onlyLarge && { largePackets: "lost" },
    },
    preconditions: paths.map(({ from, to, port }) => ({ kind: "portOpen", node: to, from, port })),
  };
}

/**
 * What a plan expects of a step: its effect, what it waits for, and who leads afterwards.
 *
 * @module
 */
import type { HostNode, Latch } from "../model/facts/node.ts";
import { formerClusters, type Member, memberOn, type Observation } from "../model/facts/observation.ts";
import { type Quorum, quorumOf } from "../model/quorum/quorum.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import type { Probe } from "../playbook/dsl/probe.ts";
import type { Step } from "../playbook/dsl/step.ts";
import { assumeHealthy, expectFormed, isFuture, project, recount } from "../playbook/projection.ts";
import { cannotRun } from "../rules/recovery/s19_member_can_start.ts";

/** The observation that is expected after a step. */
export function outcome(
  step: Step,
  seen: Observation,
  service: Pick<Service, "derived">,
  desired: readonly HostNode[],
): Observation {
  const { action, effect } = step;
  if (action.do === "wait") return afterWait(action.until, seen);
  if (effect.does !== "movesLeaderFrom") return afterElection(project(seen, effect), seen, effect);
  const heir = service.derived("heir", seen, desired);
  return heir === undefined ? project(seen, effect) : ledBy(seen, heir);
}

/** A plan assumes that each wait succeeds. */
function afterWait(probe: Probe, seen: Observation): Observation {
  switch (probe.ask) {
    case "settled": {
      const healthy = probe.well.flatMap((subject) => "node" in subject ? [subject.node] : []);
      return assumeHealthy(expectFormed(seen, healthy), healthy);
    }
    case "quorum":
      if (probe.without !== undefined) return seen;
      return assumeHealthy(
        expectFormed(seen, []),
        Object.keys(seen.nodes).filter((node) => seen.nodes[node]?.process === "yes"),
      );
    case "fact":
      return "node" in probe.of && (probe.fact === "healthy" || probe.fact === "caughtUp")
        ? assumeHealthy(seen, [probe.of.node])
        : seen;
    case "all":
    case "any":
      return probe.probes.reduce((state, part) => afterWait(part, state), seen);
    default:
      return seen;
  }
}

/** Without a transfer of leadership, the restart or removal of the leader causes an election. */
function afterElection(after: Observation, before: Observation, effect: Effect): Observation {
  if (!("elects" in effect) || effect.elects !== true) return after;
  const leader = before.members.find((member) => member.leader);
  const touched = effect.does === "removes" ? effect.member : memberOn(before, effect.node)?.id;
  if (leader === undefined || leader.id !== touched) return after;
  const next = firstInElection(after.members.filter((member) => member.id !== leader.id));
  return next === undefined ? after : ledBy(after, next.id);
}

/**
 * ZooKeeper elects the server with the highest id among those that have all writes. A member that the plan adds gets the
 * highest id.
 */
const firstInElection = (members: readonly Member[]): Member | undefined =>
  members.filter((member) => member.role === "voter" && member.health === "healthy")
    .toSorted((a, b) => Number(isFuture(a)) - Number(isFuture(b)) || byId(a, b)).at(-1);
/** Ids are numbers without leading zeros, decimal or hexadecimal. */
const byId = ({ id: a }: Member, { id: b }: Member): number => a.length - b.length || (a < b ? -1 : 1);

const ledBy = (seen: Observation, id: string): Observation => ({
  ...seen,
  members: seen.members.map((member) => ({ ...member, leader: member.id === id })),
});

/** The state of a stopped cluster after its start. Undefined if neither a member list nor agreeing latches name its members. */
export function runsAgain(seen: Observation): Observation | undefined {
  const again = seen.members.length > 0 ? seen : withMembersFromLatches(seen);
  const next = firstInElection(again.members);
  return next === undefined ? undefined : ledBy(recount(again), next.id);
}

/** The quorum after a restart. If neither a member list nor the latches name the voters, they are the members of the config. */
export function quorumAfterRestart(seen: Observation, desired: readonly HostNode[]): Quorum {
  if (seen.members.length > 0) return seen.quorum;
  const running = desired.filter((node) =>
    seen.nodes[node.name]?.process === "yes" && cannotRun(seen, node) === undefined
  );
  return runsAgain(seen)?.quorum ?? quorumOf(desired.length, running.length);
}

/** Takes the members from the latches, if each latch names the same cluster, and exactly the latched nodes as its voters. */
function withMembersFromLatches(seen: Observation): Observation {
  const { nodes } = seen;
  const former = formerClusters(nodes);
  const found = Object.values(nodes).flatMap(({ node, latch, process }) =>
    typeof latch === "string" || former.has(latch.clusterId) ? [] : [{ node, latch, process }]
  );
  const textOf = ({ clusterId, voters }: Latch): string => `${clusterId} ${[...voters].sort().join()}`;
  const names = found.map((facts) => facts.node).sort().join();
  const clusterId = found[0]?.latch.clusterId;
  if (!found.every(({ latch }) => textOf(latch) === `${clusterId} ${names}`)) return seen;
  const members = found.map(({ node, latch, process }): Member => ({
    id: latch.memberId,
    name: node,
    node,
    role: "voter",
    // The URLs are unknown. Empty lists keep the plan from correcting them.
    peerUrls: [],
    clientUrls: [],
    leader: false,
    health: process === "yes" ? "healthy" : "unhealthy",
    caughtUp: "no",
    version: undefined,
  }));
  return { ...seen, clusterId, members: members.toSorted(byId) };
}

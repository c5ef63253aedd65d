/**
 * What a plan expects of a step: its effect, what it waits for, and who leads afterwards.
 *
 * @module
 */
import type { HostNode, Latch } from "../model/node.ts";
import { formerClusters, type Member, memberOn, type Observation } from "../model/observation.ts";
import { type Quorum, quorumOf } from "../model/quorum.ts";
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
  if (action.do === "wait") return hoped(action.until, seen);
  if (effect.does !== "movesLeaderFrom") return elected(project(seen, effect), seen, effect);
  const heir = service.derived("heir", seen, desired);
  return heir === undefined ? project(seen, effect) : ledBy(seen, heir);
}

function hoped(probe: Probe, seen: Observation): Observation {
  switch (probe.ask) {
    case "settled": {
      const well = probe.well.flatMap((s) => "node" in s ? [s.node] : []);
      return assumeHealthy(expectFormed(seen, well), well);
    }
    case "quorum":
      return assumeHealthy(
        expectFormed(seen, []),
        Object.keys(seen.nodes).filter((n) => seen.nodes[n]?.process === "yes"),
      );
    case "fact":
      return "node" in probe.of && (probe.fact === "healthy" || probe.fact === "caughtUp")
        ? assumeHealthy(seen, [probe.of.node])
        : seen;
    case "all":
    case "any":
      return probe.probes.reduce((s, p) => hoped(p, s), seen);
    default:
      return seen;
  }
}

/** A service that elects by itself has another leader once the former one was restarted, or is no member any more. */
function elected(after: Observation, before: Observation, effect: Effect): Observation {
  if (!("elects" in effect) || effect.elects !== true) return after;
  const leader = before.members.find((m) => m.leader);
  const touched = effect.does === "removes" ? effect.member : memberOn(before, effect.node)?.id;
  if (leader === undefined || leader.id !== touched) return after;
  const next = firstInElection(after.members.filter((m) => m.id !== leader.id));
  return next === undefined ? after : ledBy(after, next.id);
}

/** ZooKeeper elects the server with the highest id of those that have all writes. A member of the future gets the highest. */
const firstInElection = (members: readonly Member[]): Member | undefined =>
  members.filter((m) => m.role === "voter" && m.health === "healthy")
    .toSorted((a, b) => Number(isFuture(a)) - Number(isFuture(b)) || byId(a, b)).at(-1);
/** Ids are numbers without leading zeros, decimal or hexadecimal. */
const byId = ({ id: a }: Member, { id: b }: Member): number => a.length - b.length || (a < b ? -1 : 1);

const ledBy = (seen: Observation, id: string): Observation => ({
  ...seen,
  members: seen.members.map((m) => ({ ...m, leader: m.id === id })),
});

/**
 * A stopped cluster that runs again. Who its members are tells the member list that was seen, or else the latches, where
 * all of them say the same; undefined where neither does.
 */
export function runsAgain(seen: Observation): Observation | undefined {
  const again = seen.members.length > 0 ? seen : latched(seen);
  const next = firstInElection(again.members);
  return next === undefined ? undefined : ledBy(recount(again), next.id);
}

/** The quorum after a restart. If neither a member list nor the latches name the voters, they are the members of the config. */
export function quorumAfterRestart(seen: Observation, desired: readonly HostNode[]): Quorum {
  if (seen.members.length > 0) return seen.quorum;
  const running = desired.filter((n) =>
    seen.nodes[n.name]?.process === "yes" && cannotRun(seen, n) === undefined
  );
  return runsAgain(seen)?.quorum ?? quorumOf(desired.length, running.length);
}

function latched(seen: Observation): Observation {
  const { nodes } = seen;
  const former = formerClusters(nodes);
  const found = Object.values(nodes).flatMap(({ node, latch, process }) =>
    typeof latch === "string" || former.has(latch.clusterId) ? [] : [{ node, latch, process }]
  );
  const textOf = ({ clusterId, voters }: Latch): string => `${clusterId} ${[...voters].sort().join()}`;
  const names = found.map((f) => f.node).sort().join();
  const clusterId = found[0]?.latch.clusterId;
  if (!found.every(({ latch }) => textOf(latch) === `${clusterId} ${names}`)) return seen;
  const members = found.map(({ node, latch, process }): Member => ({
    id: latch.memberId,
    name: node,
    node,
    role: "voter",
    // No latch tells them, so nothing can differ in them.
    peerUrls: [],
    clientUrls: [],
    leader: false,
    health: process === "yes" ? "healthy" : "unhealthy",
    caughtUp: "no",
    version: undefined,
  }));
  return { ...seen, clusterId, members: members.toSorted(byId) };
}

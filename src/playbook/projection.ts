/**
 * Predicts the observation after an effect. The safety rules judge that prediction before a step runs, and a plan uses it to
 * show the later changes.
 *
 * @module
 */
import { amongMembers } from "../model/history/divergence.ts";
import { quorumOver } from "../model/network/network.ts";
import type { Latch, NodeFacts } from "../model/facts/node.ts";
import { formerClusters, type Member, memberOn, type Observation } from "../model/facts/observation.ts";
import type { Effect, Join } from "./dsl/effect.ts";
import { interrupts, votesByItself } from "./dsl/effect_traits.ts";
import { historyOf } from "../model/history/latch_history.ts";
import { rosterOf } from "../model/quorum/roster.ts";

/** The placeholder that a plan shows for the id of a new member. */
const futureId = (node: string): string => `<id of ${node}>`;

const FUTURE_CLUSTER = "<id of the cluster>";

/** A member of a plan that does not exist yet. */
export const isFuture = (member: { readonly id: string }): boolean => member.id.startsWith("<");

/** Applies one effect. A member that the effect starts counts as down until it is seen to serve; see `assumeHealthy`. */
export function project(seen: Observation, effect: Effect): Observation {
  switch (effect.does) {
    case "nothing":
    case "maintains":
    case "tests":
    case "pauses":
      return seen;
    case "configures":
      return withNode(seen, effect.node, (facts) => ({
        ...configured(facts, effect.join),
        ...(effect.program === undefined ? {} : { installed: effect.program }),
        ...effect.newName !== undefined && { newName: effect.newName },
      }));
    case "provisions":
      return withNode(seen, effect.node, ({ provisioning: _, ...facts }) => ({
        ...configured(facts, "unchanged"),
        missing: [],
        installed: seen.members.find((member) => member.leader)?.version ?? facts.installed,
      }));
    case "updatesPeerUrl":
      return withMember(seen, effect.member, (member) => ({ ...member, peerUrls: [effect.peerUrl] }));
    case "unfences":
      return withNode(seen, effect.node, (facts) => ({ ...facts, fenced: "no" }));
    case "intends":
      return withNode(seen, effect.node, (facts) => ({ ...facts, intent: effect.intent }));
    case "formed":
      return withNode(seen, effect.node, (facts) => ({ ...facts, intent: "none" }));
    case "starts":
      return started(seen, effect);
    case "restarts":
    case "reboots":
      return withMember(seen, memberOn(seen, effect.node)?.id, (member) => ({
        ...member,
        version: seen.nodes[effect.node]?.installed ?? member.version,
      }));
    case "fences":
      return withMember(withNode(seen, effect.node, stopped), memberOn(seen, effect.node)?.id, down);
    case "setsAside":
      return withNode(
        effect.rebuilds ? withoutCopy(seen, effect.whose) : seen,
        effect.node,
        ({ impostor, ...facts }) => ({
          ...facts,
          data: { state: "empty", identity: "none", place: facts.data.place },
          ...(effect.rebuilds || impostor === "joiner" ? {} : { latch: "none", started: "none" }),
        }),
      );
    case "prunes":
      return withNode(seen, effect.node, (facts) => ({
        ...facts,
        aside: facts.aside.filter((a) => !effect.paths.includes(a.path)),
      }));
    case "succeeds":
      return succeeded(seen, effect.node, effect.former);
    case "latches":
      return withNode(
        seen,
        effect.node,
        ({ join: _confirmed, ...facts }) => ({ ...facts, latch: latchOf(seen, facts) }),
      );
    case "unguards":
      return withNode(seen, effect.node, ({ strayGuards: _removed, ...facts }) => facts);
    case "unlatches":
    case "forgets":
      return withNode(seen, effect.node, (facts) => ({ ...facts, latch: "none" }));
    case "registersLearner":
      return recount({ ...seen, members: [...seen.members, newLearner(effect.node)] });
    case "promotes":
      return recount(
        withMember(seen, memberOn(seen, effect.node)?.id, (member) => ({
          ...member,
          role: "voter",
          // S6: a new voter counts as down, unless it was a learner in sync in this very observation.
          health: member.caughtUp === "yes" && member.health === "healthy" ? "healthy" : "unhealthy",
        })),
      );
    case "removes":
      return recount({
        ...withoutCopy(seen, effect.member),
        members: seen.members.filter((member) => member.id !== effect.member),
      });
    case "movesLeaderFrom": {
      const next = seen.members.find((member) =>
        member.role === "voter" && member.health === "healthy" && member.id !== effect.member
      );
      return {
        ...seen,
        members: seen.members.map((member) => ({
          ...member,
          leader: member.id === (next?.id ?? effect.member),
        })),
      };
    }
  }
}

/**
 * The state in the middle of an effect. A member is down while it restarts. A member with a new peer URL is cut off until it
 * listens there.
 */
export function during(seen: Observation, effect: Effect): Observation {
  if (interrupts(effect)) return withMember(seen, memberOn(seen, effect.node)?.id, down);
  const after = project(seen, effect);
  return effect.does === "updatesPeerUrl" ? withMember(after, effect.member, down) : after;
}

/** Assumes that the members on these nodes have become healthy, so that a plan can continue after a wait. */
export function assumeHealthy(seen: Observation, nodes: readonly string[]): Observation {
  return recount({
    ...seen,
    members: seen.members.map((member) => {
      if (member.node === undefined || !nodes.includes(member.node)) return member;
      // A member that cannot create files stays unproven, because a restart does not correct the owner of its directory.
      const { unproven, ...rest } = member;
      const kept = unproven?.lacks === "newFile" ? member : rest;
      return {
        ...kept,
        health: "healthy",
        caughtUp: member.role === "learner" ? "yes" : "no",
        name: member.name || member.node,
      };
    }),
  });
}

/** Assumes that a bootstrap has succeeded, with a voter on each of these nodes. */
export function expectFormed(seen: Observation, nodes: readonly string[]): Observation {
  if (seen.state === "held") return seen;
  const missing = nodes.filter((node) => memberOn(seen, node) === undefined);
  return {
    ...seen,
    state: "held",
    clusterId: seen.clusterId ?? FUTURE_CLUSTER,
    members: [
      ...seen.members,
      ...missing.map((node): Member => ({ ...newLearner(node), id: idOf(seen, node), role: "voter" })),
    ],
  };
}

const idOf = (seen: Observation, node: string): string => {
  const disk = seen.nodes[node]?.data.identity;
  return disk === undefined || typeof disk === "string" ? futureId(node) : disk.memberId;
};

/** Drops the finding that this member's data differs from the others' data (S27), because that data is gone. */
function withoutCopy(seen: Observation, id: string): Observation {
  const { divergence: before, ...rest } = seen;
  if (before === undefined) return seen;
  const divergence = amongMembers(before, seen.members.filter((member) => member.id !== id));
  const members = seen.members.map(({ diverged, ...member }) =>
    diverged && member.id !== id ? { ...member, diverged } : member
  );
  return { ...rest, members, ...(divergence === undefined ? {} : { divergence }) };
}

/** The state after a recovery: a new cluster of one voter, which does not run yet. */
function succeeded(seen: Observation, node: string, former: readonly string[]): Observation {
  const identity = { clusterId: FUTURE_CLUSTER, memberId: futureId(node) };
  const voter: Member = { ...newLearner(node), id: identity.memberId, name: node, role: "voter" };
  const own = withNode(seen, node, (facts) => ({
    ...facts,
    data: { state: "present", identity, place: facts.data.place },
    latch: { ...identity, ...(facts.data.place ?? { dataPath: "", fsId: "" }), voters: [node], former },
    intent: "none",
    started: "none",
  }));
  return recount({ ...own, clusterId: FUTURE_CLUSTER, members: [voter] });
}

function started(seen: Observation, effect: Extract<Effect, { readonly does: "starts" }>): Observation {
  const { node, as } = effect;
  const place = seen.nodes[node]?.data.place ?? { dataPath: "", fsId: "" };
  const running = withNode(seen, node, (facts) => ({
    ...facts,
    process: "yes",
    fenced: "no",
    // Only a join enables the unit.
    unit: { ...facts.unit, active: "active", enabled: as === "existing" ? "enabled" : facts.unit.enabled },
    data: as === "itself" ? facts.data : { state: "present", identity: "unknown", place },
    started: as === "new" ? place : facts.started,
    // The record of the join precedes its start, and lasts until the latch is written.
    ...as === "existing" &&
      { join: facts.join ?? { clusterId: seen.clusterId ?? "", witnesses: [], committed: {} } },
  }));
  if (effect.inherits !== undefined) {
    return withMember(running, effect.inherits, (member) => ({ ...member, node }));
  }
  if (as !== "new" && !votesByItself(effect) && !effect.learns) return running;
  const isNew = memberOn(running, node) === undefined;
  const role = effect.learns ? "learner" : "voter";
  return recount({
    ...running,
    members: isNew ? [...running.members, { ...newLearner(node), role }] : running.members,
  });
}

/** Configuring creates the unit. The unit is disabled for a bootstrap, so that a reboot cannot form a cluster, and enabled for a join. */
function configured(facts: NodeFacts, join: Join): NodeFacts {
  const unit = facts.unit.load === "not-found"
    ? { ...facts.unit, load: "loaded", enabled: "disabled" } as const
    : facts.unit;
  const enabled = { new: "disabled", existing: "enabled", formed: "enabled", unchanged: unit.enabled }[join];
  return {
    ...facts,
    unit: { ...unit, enabled },
    ...(join === "existing" ? { intent: "none", started: "none" } : {}),
  };
}

const stopped = (facts: NodeFacts): NodeFacts => ({
  ...facts,
  process: "no",
  fenced: "yes",
  view: undefined,
  unit: {
    ...facts.unit,
    active: "inactive",
    enabled: "disabled",
    ...(facts.unit.dependents && { dependents: [] }),
  },
});

const down = (member: Member): Member => ({ ...member, health: "unhealthy" });

const newLearner = (node: string): Member => ({
  id: futureId(node),
  name: "",
  node,
  role: "learner",
  peerUrls: [],
  clientUrls: [],
  leader: false,
  health: "unhealthy",
  caughtUp: "unknown",
  version: undefined,
});

function latchOf(seen: Observation, facts: NodeFacts): Latch {
  const former = [...formerClusters(seen.nodes)];
  const roster = rosterOf(seen);
  return {
    ...(former.length === 0 ? {} : { former }),
    ...roster.length > 0 && { roster },
    history: historyOf(seen, {}, 0),
    clusterId: seen.clusterId ?? "",
    memberId: memberOn(seen, facts.node)?.id ?? "",
    dataPath: facts.data.place?.dataPath ?? "",
    fsId: facts.data.place?.fsId ?? "",
    voters: seen.members.flatMap((member) =>
      member.role === "voter" && member.node !== undefined ? [member.node] : []
    ),
  };
}

function withNode(seen: Observation, node: string, change: (facts: NodeFacts) => NodeFacts): Observation {
  const facts = seen.nodes[node];
  return facts === undefined ? seen : { ...seen, nodes: { ...seen.nodes, [node]: change(facts) } };
}

const withMember = (
  seen: Observation,
  id: string | undefined,
  change: (member: Member) => Member,
): Observation =>
  recount({ ...seen, members: seen.members.map((member) => member.id === id ? change(member) : member) });

/** Counts the voters again. */
export const recount = (seen: Observation): Observation => ({
  ...seen,
  quorum: quorumOver(seen.members, seen.blocked),
});

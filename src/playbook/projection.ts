/**
 * Predicts the observation after an effect. The safety rules judge that prediction before a step runs, and a plan uses it to
 * show the later changes.
 *
 * @module
 */
import { amongMembers } from "../model/divergence.ts";
import { quorumOver } from "../model/network.ts";
import type { Latch, NodeFacts } from "../model/node.ts";
import { formerClusters, type Member, memberOn, type Observation } from "../model/observation.ts";
import type { Effect, Join } from "./dsl/effect.ts";
import { interrupts, votesByItself } from "./dsl/effect_traits.ts";

/** The id that a member will be given: it stands in plans as this text. */
const futureId = (node: string): string => `<id of ${node}>`;

const FUTURE_CLUSTER = "<id of the cluster>";

/** A member of a plan that does not exist yet. */
export const isFuture = (m: { readonly id: string }): boolean => m.id.startsWith("<");

/** Applies one effect. What it starts counts as down until it is seen to serve: a plan says so with `expect`. */
export function project(seen: Observation, effect: Effect): Observation {
  switch (effect.does) {
    case "nothing":
    case "maintains":
    case "pauses":
      return seen;
    case "configures":
      return withNode(seen, effect.node, (f) => ({
        ...configured(f, effect.join),
        ...(effect.program === undefined ? {} : { installed: effect.program }),
      }));
    case "provisions":
      return withNode(seen, effect.node, ({ provisioning: _, ...f }) => ({
        ...configured(f, "unchanged"),
        missing: [],
        installed: seen.members.find((m) => m.leader)?.version ?? f.installed,
      }));
    case "updatesPeerUrl":
      return withMember(seen, effect.member, (m) => ({ ...m, peerUrls: [effect.peerUrl] }));
    case "unfences":
      return withNode(seen, effect.node, (f) => ({ ...f, fenced: "no" }));
    case "intends":
      return withNode(seen, effect.node, (f) => ({ ...f, intent: effect.intent }));
    case "formed":
      return withNode(seen, effect.node, (f) => ({ ...f, intent: "none" }));
    case "starts":
      return started(seen, effect);
    case "restarts":
    case "reboots":
      return withMember(seen, memberOn(seen, effect.node)?.id, (m) => ({
        ...m,
        version: seen.nodes[effect.node]?.installed ?? m.version,
      }));
    case "fences":
      return withMember(withNode(seen, effect.node, stopped), memberOn(seen, effect.node)?.id, down);
    case "setsAside":
      return withNode(
        effect.rebuilds ? withoutCopy(seen, effect.whose) : seen,
        effect.node,
        ({ impostor: _, ...f }) => ({
          ...f,
          data: { state: "empty", identity: "none", place: f.data.place },
          ...(effect.rebuilds ? {} : { latch: "none", started: "none" }),
        }),
      );
    case "prunes":
      return withNode(seen, effect.node, (f) => ({
        ...f,
        aside: f.aside.filter((a) => !effect.paths.includes(a.path)),
      }));
    case "succeeds":
      return succeeded(seen, effect.node, effect.former);
    case "latches":
      return withNode(seen, effect.node, (f) => ({ ...f, latch: latchOf(seen, f) }));
    case "unlatches":
    case "forgets":
      return withNode(seen, effect.node, (f) => ({ ...f, latch: "none" }));
    case "registersLearner":
      return recount({ ...seen, members: [...seen.members, newLearner(effect.node)] });
    case "promotes":
      return recount(
        withMember(seen, memberOn(seen, effect.node)?.id, (m) => ({
          ...m,
          role: "voter",
          // S6: a new voter counts as down, unless it was a learner in sync in this very observation.
          health: m.caughtUp === "yes" && m.health === "healthy" ? "healthy" : "unhealthy",
        })),
      );
    case "removes":
      return recount({
        ...withoutCopy(seen, effect.member),
        members: seen.members.filter((m) => m.id !== effect.member),
      });
    case "movesLeaderFrom": {
      const next = seen.members.find((m) =>
        m.role === "voter" && m.health === "healthy" && m.id !== effect.member
      );
      return {
        ...seen,
        members: seen.members.map((m) => ({ ...m, leader: m.id === (next?.id ?? effect.member) })),
      };
    }
  }
}

/**
 * The moment in the middle of an effect: what restarts is down while it does, and a member whose peers dial a new
 * address is cut off until it listens there.
 */
export const during = (seen: Observation, effect: Effect): Observation =>
  interrupts(effect)
    ? withMember(seen, memberOn(seen, effect.node)?.id, down)
    : effect.does === "updatesPeerUrl"
    ? withMember(project(seen, effect), effect.member, down)
    : project(seen, effect);

/** What a wait hopes for: the plan goes on as if it had come true. */
export function expect(seen: Observation, nodes: readonly string[]): Observation {
  return recount({
    ...seen,
    members: seen.members.map((m) => {
      if (m.node === undefined || !nodes.includes(m.node)) return m;
      // A restart does not correct the owner of a directory.
      const { unproven, ...rest } = m, kept = unproven?.lacks === "newFile" ? m : rest;
      return {
        ...kept,
        health: "healthy",
        caughtUp: m.role === "learner" ? "yes" : "no",
        name: m.name || m.node,
      };
    }),
  });
}

/** A bootstrap that came about: each of these nodes is a voter. */
export function expectFormed(seen: Observation, nodes: readonly string[]): Observation {
  if (seen.state === "held") return seen;
  const missing = nodes.filter((n) => memberOn(seen, n) === undefined);
  return {
    ...seen,
    state: "held",
    clusterId: seen.clusterId ?? FUTURE_CLUSTER,
    members: [
      ...seen.members,
      ...missing.map((n): Member => ({ ...newLearner(n), id: idOf(seen, n), role: "voter" })),
    ],
  };
}

const idOf = (seen: Observation, node: string): string => {
  const disk = seen.nodes[node]?.data.identity;
  return disk === undefined || typeof disk === "string" ? futureId(node) : disk.memberId;
};

/** The data of this member is gone, so it no longer differs from any other. */
function withoutCopy(seen: Observation, id: string): Observation {
  const { divergence: before, ...rest } = seen;
  if (before === undefined) return seen;
  const divergence = amongMembers(before, seen.members.filter((m) => m.id !== id));
  const members = seen.members.map(({ diverged, ...m }) => diverged && m.id !== id ? { ...m, diverged } : m);
  return { ...rest, members, ...(divergence === undefined ? {} : { divergence }) };
}

/** A cluster of one voter that does not run yet; of the record of those that were given up nothing is left. */
function succeeded(seen: Observation, node: string, former: readonly string[]): Observation {
  const identity = { clusterId: FUTURE_CLUSTER, memberId: futureId(node) };
  const voter: Member = { ...newLearner(node), id: identity.memberId, name: node, role: "voter" };
  const own = withNode(seen, node, (f) => ({
    ...f,
    data: { state: "present", identity, place: f.data.place },
    latch: { ...identity, ...(f.data.place ?? { dataPath: "", fsId: "" }), voters: [node], former },
    intent: "none",
    started: "none",
  }));
  return recount({ ...own, clusterId: FUTURE_CLUSTER, members: [voter] });
}

function started(seen: Observation, effect: Extract<Effect, { readonly does: "starts" }>): Observation {
  const { node, as } = effect;
  const place = seen.nodes[node]?.data.place ?? { dataPath: "", fsId: "" };
  const running = withNode(seen, node, (f) => ({
    ...f,
    process: "yes",
    fenced: "no",
    // Who starts as `new` must not do so again at a boot; who starts on its own data is enabled, or not, as before.
    unit: { ...f.unit, active: "active", enabled: as === "existing" ? "enabled" : f.unit.enabled },
    data: as === "itself" ? f.data : { state: "present", identity: "unknown", place },
    started: as === "new" ? place : f.started,
  }));
  if (effect.inherits !== undefined) return withMember(running, effect.inherits, (m) => ({ ...m, node }));
  if (as !== "new" && !votesByItself(effect) && !effect.learns) return running;
  const isNew = memberOn(running, node) === undefined;
  const role = effect.learns ? "learner" : "voter";
  return recount({
    ...running,
    members: isNew ? [...running.members, { ...newLearner(node), role }] : running.members,
  });
}

/** A unit is there from then on, if only by this; who is to start as `new` does not do so at a boot, and who is to start otherwise does. */
function configured(f: NodeFacts, join: Join): NodeFacts {
  const unit = f.unit.load === "not-found"
    ? { ...f.unit, load: "loaded", enabled: "disabled" } as const
    : f.unit;
  const enabled = join === "new" ? "disabled" : join === "unchanged" ? unit.enabled : "enabled";
  return {
    ...f,
    unit: { ...unit, enabled },
    ...(join === "existing" ? { intent: "none", started: "none" } : {}),
  };
}

const stopped = (f: NodeFacts): NodeFacts => ({
  ...f,
  process: "no",
  fenced: "yes",
  view: undefined,
  unit: { ...f.unit, active: "inactive", enabled: "disabled", ...(f.unit.dependents && { dependents: [] }) },
});

const down = (m: Member): Member => ({ ...m, health: "unhealthy" });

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

function latchOf(seen: Observation, f: NodeFacts): Latch {
  const former = [...formerClusters(seen.nodes)];
  return {
    ...(former.length === 0 ? {} : { former }),
    clusterId: seen.clusterId ?? "",
    memberId: memberOn(seen, f.node)?.id ?? "",
    dataPath: f.data.place?.dataPath ?? "",
    fsId: f.data.place?.fsId ?? "",
    voters: seen.members.flatMap((m) => m.role === "voter" && m.node !== undefined ? [m.node] : []),
  };
}

function withNode(seen: Observation, node: string, change: (f: NodeFacts) => NodeFacts): Observation {
  const facts = seen.nodes[node];
  return facts === undefined ? seen : { ...seen, nodes: { ...seen.nodes, [node]: change(facts) } };
}

const withMember = (
  seen: Observation,
  id: string | undefined,
  change: (m: Member) => Member,
): Observation => recount({ ...seen, members: seen.members.map((m) => m.id === id ? change(m) : m) });

/** Counts the voters again. */
export const recount = (seen: Observation): Observation => ({
  ...seen,
  quorum: quorumOver(seen.members, seen.blocked),
});

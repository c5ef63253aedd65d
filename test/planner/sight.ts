/**
 * Builds the observation of a small model cluster, by passing the facts of its nodes to the real `observe`.
 */
import type { HostNode, Latch, NodeFacts } from "../../src/model/facts/node.ts";
import type { Observation } from "../../src/model/facts/observation.ts";
import type { Tri } from "../../src/model/facts/tri.ts";
import { observe, toAskPeers } from "../../src/observe/observe.ts";
import { sampleNode } from "../../src/plan/sample.ts";
import { masked, place, unreachable, view } from "../unit/core_samples.ts";
import type { SmallWorld } from "./small_world.ts";
import type { Spot } from "./spot.ts";
import { blindedFacts } from "../sim/blind/blindness.ts";

export const TOKEN = "0123";

export function look(world: SmallWorld): Observation {
  const { service, target: { nodes } } = world;
  const facts = Object.fromEntries(nodes.map((node) => {
    const { blindness } = world.spot(node.name);
    const all = factsOf(world, node);
    return [node.name, blindness === undefined ? all : blindedFacts(service, node, all, blindness)];
  }));
  const first = observe(service, nodes, { facts, peers: {}, at: 0 });
  const asked = toAskPeers(first);
  if (asked.length === 0) return first;
  const some = first.members.some((member) =>
    member.role === "voter" && member.health === "healthy" && facts[member.node ?? ""]?.reached &&
    !world.spot(member.node ?? "").blindness?.peers
  );
  const peers = Object.fromEntries(asked.map(({ id }): readonly [string, Tri] => {
    const member = world.record.find((r) => r.id === id);
    if (member === undefined || !some || !world.spot(member.node).told) return [id, "unknown"];
    return [id, world.up(member) ? "yes" : "no"];
  }));
  return observe(service, nodes, { facts, peers, at: 0 });
}

function factsOf(world: SmallWorld, node: HostNode): NodeFacts {
  const spot = world.spot(node.name);
  const base = sampleNode(node.name);
  if (!spot.reached) return { ...base, ...unreachable };
  const process = spot.process ? "yes" : "no";
  return {
    ...base,
    unit: {
      ...base.unit,
      ...(spot.held ? masked.unit : {}),
      enabled: enabledOf(spot),
      active: spot.process ? "active" : "inactive",
    },
    process: spot.scanned ? process : "unknown",
    data: dataOf(spot),
    ...marksOf(world, node.name, spot),
    fenced: spot.fenced ? "yes" : "no",
    missing: spot.lacks ? [world.habits.program] : [],
    view: spot.process && spot.scanned ? viewOf(world, node.name, spot) : undefined,
    ...world.told(node.name),
  };
}

function enabledOf(spot: Spot): NodeFacts["unit"]["enabled"] {
  if (spot.held) return "masked";
  const isUnused = spot.data === undefined && spot.latch === undefined && !spot.enabled;
  return spot.fenced || spot.enabled === false || isUnused ? "disabled" : "enabled";
}

function dataOf(spot: Spot): NodeFacts["data"] {
  const there = spot.mounted ? place : { ...place, fsId: "2" };
  const identity = { clusterId: spot.cluster, memberId: spot.data ?? "" };
  if (!spot.readable) {
    return { state: "unknown", identity: "unknown", place: there, why: "it cannot be read" };
  }
  if (spot.blank && !spot.process) {
    return spot.mounted && spot.marks
      ? { state: "blank", identity, place: there }
      : { state: "unknown", identity, place: there, why: "it holds nothing" };
  }
  if ((spot.mounted || spot.blank) && spot.data !== undefined) {
    if (spot.damaged && spot.scanned) {
      return { state: "damaged", identity, place: there, why: "checksum mismatch" };
    }
    return { state: spot.pristine ? "pristine" : "present", identity, place: there };
  }
  return !spot.mounted && (spot.latch !== undefined || spot.started)
    ? { state: "unknown", identity: "none", place: there, why: "it is not mounted" }
    : { state: "empty", identity: "none", place: there };
}

function marksOf(
  world: SmallWorld,
  node: string,
  spot: Spot,
): Pick<NodeFacts, "latch" | "intent" | "started"> {
  if (!spot.marks) return { latch: "unknown", intent: "unknown", started: "unknown" };
  const latch: Latch = {
    clusterId: spot.cluster,
    memberId: spot.latch ?? "",
    ...place,
    voters: world.votersLatched(node),
  };
  return {
    latch: spot.latch === undefined ? "none" : latch,
    intent: spot.intent ? { token: TOKEN, members: world.target.desired.map((d) => d.name) } : "none",
    started: spot.started ? place : "none",
  };
}

function viewOf(world: SmallWorld, node: string, spot: Spot): NodeFacts["view"] {
  const { habits } = world;
  const m = world.record.find((r) => r.node === node && r.id === spot.data);
  const quiet = {
    identity: undefined,
    linearizable: "unknown",
    local: "unknown",
    role: undefined,
  } as const;
  const common = {
    term: 3n,
    index: 10_000n,
    identity: { clusterId: spot.cluster, memberId: spot.data ?? "" },
  };
  if (!spot.answers || spot.data === undefined) return view("", { ...quiet, trouble: "no answer" });
  if (spot.pristine) return view(spot.data, { ...common, pristine: "yes", members: [] });
  const without = { ...common, linearizable: "no", local: "no", trouble: "no leader" } as const;
  const known = { leaderId: world.leaderBy(node), local: "yes" } as const;
  if (spot.deceived) return view(spot.data, { ...common, ...known, linearizable: "no" });
  if (!world.follows(node)) return view(spot.data, without);
  const members = world.listBy(node);
  if (m === undefined) {
    const runsOn = habits.runsOn && spot.cluster === world.cluster;
    return view(spot.data, runsOn ? { ...common, ...known, members } : without);
  }
  if (!m.voter) {
    const index = m.inSync ? common.index : 5n;
    const reads = habits.learnersServe
      ? { linearizable: "yes", members } as const
      : { linearizable: "no" } as const;
    return view(m.id, { ...common, ...known, ...reads, index, role: "learner" });
  }
  return view(m.id, { ...common, ...known, members });
}

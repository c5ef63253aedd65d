/**
 * Where a step runs, and what its late values are: both are read from the newest observation, right before it starts.
 *
 * @module
 */
import { type Member, memberById, memberOn, type Observation } from "../../model/facts/observation.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Service } from "../contract/plugin.ts";
import type { Late } from "./command.ts";
import type { Where } from "./where.ts";

/** "management", or a node's name; undefined while there is no such node. */
export function resolveWhere(where: Where, seen: Observation): string | undefined {
  switch (where.on) {
    case "management":
      return "management";
    case "node":
      return where.node;
    case "leader":
      return reachableVoters(seen).find((member) => member.leader)?.node;
    case "voter": {
      const candidates = reachableVoters(seen).filter((member) => member.id !== where.not);
      return (candidates.find((member) => !member.leader) ?? candidates[0])?.node;
    }
  }
}

/** Healthy voters whose node can be reached. */
const reachableVoters = (seen: Observation): readonly Member[] =>
  seen.members.filter((member) =>
    member.role === "voter" && member.health === "healthy" && member.node !== undefined &&
    seen.nodes[member.node]?.reached === true
  );

/** A late value as it is now; undefined while it does not exist. */
export function lateValue(
  late: Late,
  seen: Observation,
  service: Pick<Service, "derived">,
  desired: readonly HostNode[],
): string | undefined {
  if (late.late === "derived") return service.derived(late.key, seen, desired);
  if (seen.state !== "held") return undefined;
  return ("node" in late.of ? memberOn(seen, late.of.node) : memberById(seen, late.of.member))?.id;
}

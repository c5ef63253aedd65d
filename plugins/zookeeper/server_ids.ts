/**
 * A server id is never used twice. Refuses a join if no unused id is known.
 *
 * @module
 */
import type { Observation, Refusal } from "quorate";
import { inShell } from "./manual_advice.ts";
import { isStatic, type ZooKeeperOptions } from "./options.ts";
import { detailsOf } from "./details.ts";

export const idsAreWritten = (seen: Observation): boolean =>
  Object.values(seen.nodes).some((f) => detailsOf(f).highest !== undefined);

/**
 * The highest id that the first latch writes into `/quorate` of an adopted dynamic ensemble, once a plan has latched a node. A real
 * check never finds a node that is both unnamed and latched.
 */
export function plannedHighestId(options: ZooKeeperOptions, seen: Observation): string | undefined {
  const isLatched = Object.values(seen.nodes).some((f) =>
    detailsOf(f).unnamed && typeof f.latch !== "string"
  );
  return isLatched && !isStatic(options) ? options.ensemble?.split(" ")[1] : undefined;
}

/** One that joins needs an id that nobody ever had. */
export function noId(options: ZooKeeperOptions, seen: Observation): Refusal {
  const written = idsAreWritten(seen);
  // In a static ensemble the list of servers follows.
  const more = `${isStatic(options) ? " followed by the rest of its old value" : ""}, where HIGHEST is`;
  const set = (verb: string, rest = more) => inShell(`${verb} /quorate "${seen.clusterId} HIGHEST"${rest}`);
  return {
    rule: "S22",
    evidence: written
      ? "all 255 server ids have been used, and a new server needs an unused one"
      : "/quorate does not say which server ids have been used, and Quorate needs that list to change members",
    unblock: written
      ? `make sure that no disk of a former server can come back; then, ${set("set")} the highest id in use`
      : `${set("create", ", where HIGHEST is")} the highest id that a server of this ensemble ever had`,
    reason: { kind: "unsupported", what: written ? "allIdsGiven" : "idsNotWritten" },
    preconditions: [{ kind: "changedByHand", what: "serverIds" }],
  };
}

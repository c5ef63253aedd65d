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

/** One that joins needs an id that nobody ever had. */
export function noId(o: ZooKeeperOptions, seen: Observation): Refusal {
  const written = idsAreWritten(seen);
  // In a static ensemble the list of servers follows.
  const more = `${isStatic(o) ? " followed by the rest of its old value" : ""}, where HIGHEST is`;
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
  };
}

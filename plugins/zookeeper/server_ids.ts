/**
 * A server id is never used twice. Refuses a join if no unused id is known.
 *
 * @module
 */
import { advise, type Observation, type Refusal } from "quorate";
import { inShell } from "./manual_advice.ts";
import { isStatic, type ZooKeeperOptions } from "./options.ts";
import { detailsOf } from "./details.ts";

export const idsAreWritten = (seen: Observation): boolean =>
  Object.values(seen.nodes).some((f) => detailsOf(f).highest !== undefined);

/**
 * The highest id that the first latch writes into `/quorate` of an adopted ensemble, once a plan has latched a node. A real
 * check never finds a node that is both unnamed and latched.
 */
export function plannedHighestId(options: ZooKeeperOptions, seen: Observation): string | undefined {
  const isLatched = Object.values(seen.nodes).some((facts) =>
    detailsOf(facts).unnamed && typeof facts.latch !== "string"
  );
  return isLatched ? options.ensemble?.split(" ")[1] : undefined;
}

/** The refusal if all ids are used, or if `/quorate` does not record which ones are. */
export function noId(options: ZooKeeperOptions, seen: Observation): Refusal {
  const areAllUsed = idsAreWritten(seen);
  const znodeAndValue = `/quorate "${seen.clusterId} HIGHEST"`;
  // In a static ensemble, the list of servers follows in the same value.
  const keepList = isStatic(options) ? ", followed by the rest of the old value" : "";
  const allUsed = {
    evidence: "all 255 server ids have been used, and a new server needs an unused one",
    unblock: advise(
      { check: "that no disk of a former server can come back" },
      "then",
      inShell(`set ${znodeAndValue}`),
      { note: `the value HIGHEST is the highest id in use${keepList}` },
    ),
  };
  const notRecorded = {
    evidence:
      "/quorate does not say which server ids have been used, and Quorate needs that list to change members",
    unblock: advise(
      inShell(`create ${znodeAndValue}`),
      { note: "the value HIGHEST is the highest id that a server of this ensemble ever had" },
    ),
  };
  const { evidence, unblock } = areAllUsed ? allUsed : notRecorded;
  return {
    rule: "S22",
    evidence,
    unblock,
    reason: { kind: "unsupported", what: areAllUsed ? "allIdsGiven" : "idsNotWritten" },
    preconditions: [{ kind: "changedByHand", what: "serverIds" }],
  };
}

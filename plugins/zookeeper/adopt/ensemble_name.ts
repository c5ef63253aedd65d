/**
 * An adopted ensemble gets its name before any other change.
 *
 * @module
 */
import { type Change, type Member, type Observation, type Refusal, voters } from "quorate";
import { detailsOf } from "../details.ts";

/**
 * An ensemble that others built gets its name once, for good. Who reads another list of members, or is down, may be of
 * another ensemble, and its own data lie somewhere: so a name is given only where each voter was heard on its own host to
 * serve the same list (S2 has compared them), and nothing else is done before.
 */
export function beforeItsName(change: Change, seen: Observation): Refusal | undefined {
  if (!isUnnamed(seen)) return undefined;
  const serves = (m: Member): boolean =>
    (m.health === "healthy" || m.diverged === true) && m.node !== undefined &&
    seen.nodes[m.node]?.view?.identity?.memberId === m.id;
  const away = seen.members.filter((m) => m.role !== "observer" && !serves(m));
  const latches = change.case === "repairConfig" && change.latchOnly;
  if (latches && away.length === 0) return undefined;
  return {
    rule: "S22",
    evidence:
      "the ensemble has no name yet, and Quorate can name it only while all voters are serving requests" +
      (away.length === 0 ? "" : `; not known to be serving: ${away.map((m) => m.node ?? m.name).join(", ")}`),
    unblock: away.length === 0
      ? "set the members list to the ensemble's current servers, and apply; after that, change the list"
      : "start ZooKeeper on each server that is not serving, or remove that server from the ensemble by hand; then apply",
    reason: { kind: "unsupported", what: "unnamed", nodes: away.map((m) => m.node ?? m.name) },
    ...(away.length === 0
      ? { remedies: [{ do: "set", key: "members", value: voters(seen).flatMap((m) => m.node ?? []) }] }
      : {}),
  };
}

/** `/quorate` is not there, and never was; or a plan has not yet made it. */
export const isUnnamed = (seen: Observation): boolean =>
  Object.values(seen.nodes).some((f) => detailsOf(f).unnamed !== undefined);

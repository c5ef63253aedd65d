/**
 * Reports problems that exist even if no change is due: a service that refuses writes, hosts that cannot be managed, a
 * manager that reaches no host. With any of these, a service is not steady.
 *
 * @module
 */
import { expiring } from "../../model/certificate_expiry.ts";
import { memberOn, type Observation, type Target } from "../../model/observation.ts";
import { eachOf, type Refusal } from "../../model/refusal.ts";
import { unfit } from "../node_fit.ts";
import { diverged } from "../s27_diverged.ts";

/** What a person should know of first. */
export const standing = (seen: Observation): readonly Refusal[] => [
  ...alarms(seen),
  ...unmanageable(seen),
  ...expiring(seen),
];

/** Problems of the data that last until an operator acts. */
export const alarms = (seen: Observation): readonly Refusal[] => [
  ...refusesWrites(seen),
  ...[diverged(seen)].filter((r) => r !== undefined),
];

/**
 * Each alarm by which the service refuses writes, once. All members say the same, but one that is cut off says what was so
 * before: it is only believed where no member serves a linearizable read.
 */
export function refusesWrites(seen: Observation): readonly Refusal[] {
  const nodes = Object.values(seen.nodes);
  const current = nodes.filter((f) => f.view?.linearizable === "yes");
  const raised = (current.length > 0 ? current : nodes).flatMap(({ node, notices }) =>
    notices.flatMap(({ text, alarm }) => alarm === undefined ? [] : [{ node, text, ...alarm }])
  );
  return [...new Map(raised.toReversed().map((a) => [a.name, a])).values()].map((a) => ({
    rule: "alarm",
    evidence: a.text,
    unblock: a.unblock,
    reason: { kind: "refusesWrites", alarm: a.name },
    ...a.script === undefined
      ? { preconditions: [{ kind: "changedByHand", what: a.name }] }
      : { remedies: [{ do: "run", node: a.node, command: a.script }] },
  }));
}

/** Hosts whose members are healthy, and on which nothing can be done: the next fault there finds no help. */
function unmanageable(seen: Observation): readonly Refusal[] {
  return Object.values(seen.nodes).flatMap((f): readonly Refusal[] => {
    if (memberOn(seen, f.node)?.health !== "healthy") return [];
    return eachOf(unfit({ name: f.node }, f)).map((not) => {
      const why = f.reached ? not.evidence : f.trouble?.detail ?? "it was not checked";
      return {
        ...not,
        evidence: `the member on ${f.node} is serving, but Quorate cannot manage its host: ${why}`,
      };
    });
  });
}

/** By the name of each node: whether a change could be made there now. */
export const manageable = (seen: Observation): Readonly<Record<string, boolean>> =>
  Object.fromEntries(
    Object.values(seen.nodes).map((f) => [f.node, unfit({ name: f.node }, f) === undefined]),
  );

/**
 * Hosts that do not answer say nothing about the service. When that is all of them, the cause they share is the network of
 * this machine. A host that answered in any way, a refused login for one, speaks for the network.
 */
export function reachesNobody(target: Target, seen: Observation): Refusal | undefined {
  const facts = target.nodes.map((n) => seen.nodes[n.name]);
  const silent = facts.every((f) =>
    f !== undefined && !f.reached && f.heard !== true && f.trouble?.code === "unreachable"
  );
  if (!silent || facts.length === 0) return undefined;
  const nodes = target.nodes.map((n) => n.name);
  return {
    rule: "reach",
    evidence: `${nodes.join(", ")} cannot be reached (${facts[0]?.trouble?.detail})`,
    unblock: `first check the network of this machine, then ${nodes.length === 1 ? "the host" : "the hosts"}`,
    reason: { kind: "reachesNobody", nodes },
  };
}

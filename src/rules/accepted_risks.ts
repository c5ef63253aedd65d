/**
 * Lets an objection pass that protects only availability, once an operator has accepted it. A rule calls this for each such
 * objection and then goes on with its other tests, so an accepted objection hides no other.
 *
 * @module
 */
import { type Observation, voters } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { covers, type Risk, ruleKinds } from "../model/risk.ts";

/** Returns undefined if the operator has accepted the objection. Otherwise returns it, with a `risk` if it may be accepted. */
export function unlessAccepted<R extends Refusal>(
  seen: Observation,
  objection: R | undefined,
  about: Pick<Risk, "name" | "step" | "of">,
): R | undefined {
  if (objection === undefined || !ruleKinds[objection.rule].risks?.includes(about.name)) return objection;
  const risk = { rule: objection.rule, ...about, ...circumstances(seen, objection, about.of) };
  return seen.accepted?.some((accepted) => covers(accepted, risk)) ? undefined : { ...objection, risk };
}

/**
 * The state in which an objection was raised. An acceptance does not cover other voters or further faults. Members are named by
 * their nodes, because a planned member has no id yet.
 */
function circumstances(
  seen: Observation,
  { reason }: Refusal,
  subject: string,
): Pick<Risk, "voters" | "faults"> {
  // S29 objects to stopping units that depend on a member. That stop can follow its removal, so the voters may differ by then.
  if (reason?.kind === "stopsDependents") return { voters: [], faults: reason.units };
  const named = voters(seen).map(({ node, id, health }) => ({ name: node ?? id, health }));
  const faults = [
    ...named.filter(({ name, health }) => health !== "healthy" && name !== subject).map(({ name }) => name),
    ...(seen.blocked ?? []).map(({ from, to, port }) => `${from} to ${to}:${port}`),
  ];
  const doubtfulNode = reason !== undefined && "node" in reason ? reason.node : undefined;
  if (doubtfulNode !== undefined && doubtfulNode !== subject) faults.push(`${doubtfulNode}: ${reason?.kind}`);
  return { voters: named.map(({ name }) => name).sort(), faults };
}

/** The operator has accepted that the stop of this node ends the writes. */
export const isOutageAccepted = (seen: Observation, node: string): boolean =>
  seen.accepted?.some(({ name, of }) => name === "outage" && of === node) === true;

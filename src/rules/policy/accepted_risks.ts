/**
 * Lets an operator override an objection that protects only availability. A rule calls this for each such objection and
 * then continues with its other tests, so an accepted objection never hides another objection.
 *
 * @module
 */
import { type Observation, voters } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { covers, type Risk, ruleKinds } from "../../model/problems/risk.ts";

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
 * The voters and faults at the time of an objection. An acceptance is valid only for the same voters and no further
 * faults. Members are identified by their nodes, because a planned member has no id yet.
 */
function circumstances(
  seen: Observation,
  { reason }: Refusal,
  subject: string,
): Pick<Risk, "voters" | "faults"> {
  // S29 objects to stopping units that depend on a member. That stop may follow the member's removal, so the voters are
  // not compared.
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

/** Whether the operator has accepted that stopping this node interrupts all writes. */
export const isOutageAccepted = (seen: Observation, node: string): boolean =>
  seen.accepted?.some(({ name, of }) => name === "outage" && of === node) === true;

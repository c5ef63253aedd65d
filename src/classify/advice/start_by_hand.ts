/**
 * The repair option `start` for members that have their ids but no data, as before their first quorum. The config says
 * that they belong to this service. But they may have been wiped, so only an operator may start them (S1).
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { FORMER_CLUSTER } from "../../rules/identity/s01_bootstrap.ts";
import type { Input } from "../input.ts";
import type { CandidateWay } from "./candidate.ts";
import { toWork } from "./own_errors.ts";

/**
 * The advice to start such members by hand, which is the same for all of them. Undefined if the refusal is not about a
 * member that has ids but no data.
 */
export function startByHand({ target, seen }: Input, { rule, reason }: Refusal): CandidateWay | undefined {
  if (!target.policy.existing || rule !== "S1") return undefined;
  const nodes = target.desired.map(({ name }) => name).filter((name) =>
    seen.nodes[name]?.data.state === "blank"
  );
  if ((reason?.kind !== "holdsData" && reason?.kind !== "runs") || !nodes.includes(reason.node)) {
    return undefined;
  }
  // A majority without a history would form a second cluster beside a node that may still have the data.
  if (target.nodes.some(({ name }) => mayHaveHistory(seen.nodes[name]))) return undefined;
  return {
    rung: "start",
    action: { kind: "startByHand", nodes },
    loses: FORMER_CLUSTER,
    preconditions: toWork(nodes),
    remedies: [],
  };
}

const mayHaveHistory = (facts: NodeFacts | undefined): boolean =>
  facts?.reached !== true || !["blank", "empty", "pristine"].includes(facts.data.state);

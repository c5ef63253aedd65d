/**
 * S3: a joiner that Quorate has stopped, because it served a cluster of its own (`s03_joiner.ts`). Clients may have written
 * to that cluster, so every screen names the node and the place of its data.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { markAside } from "../../model/advice/procedures.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { isStoppedJoiner, stoppedJoinerText } from "../../model/quorum/stopped_joiner.ts";
import { RETRY } from "../steps/retry_backoff.ts";
import type { RuleInput } from "../rule.ts";

/** Reports the stopped joiners. Once its data is set aside, a node that has left `members:` is no longer a problem. */
export const stoppedJoiners = ({ seen, target }: Pick<RuleInput, "seen" | "target">): readonly Refusal[] =>
  Object.values(seen.nodes).filter(isStoppedJoiner)
    .filter(({ node, impostor }) => impostor === "joiner" || target.desired.some(({ name }) => name === node))
    .map((facts) => ownClusterRefusal(facts, seen));

/** Refuses to start a node again that has served a cluster of its own. The same settings would have the same result. */
export function afterOwnCluster({ seen, request }: RuleInput, change: Change): Refusal | undefined {
  const joins = change.case === "add" || change.case === "replace" || change.case === "repairWiped";
  const facts = joins ? seen.nodes[change.node.name] : undefined;
  const isHeldBack = facts?.join?.servedAlone && !facts.join.isGivenUp;
  if (facts === undefined || (!isHeldBack && facts.impostor !== "joiner")) return undefined;
  // A process with another role keeps that data in place, until an operator has moved it.
  if (request?.do === "retry" && facts.impostor !== "joiner") return undefined;
  return ownClusterRefusal(facts, seen);
}

function ownClusterRefusal(facts: NodeFacts, seen: Observation): Refusal {
  const { node } = facts;
  const evidence = stoppedJoinerText(facts);
  const reason = { kind: "joinerServedAlone", node } as const;
  if (seen.state !== "held" && facts.impostor === "joiner") {
    const unblock = advise(
      { bringBack: "the earlier voters" },
      { if: "you need that data instead", do: markAside(seen.service, [node], "witnesses") },
    );
    return { rule: "S3", evidence, unblock, reason };
  }
  const unblock = advise(
    { correct: `the setting on ${node} that lets an empty member form a cluster` },
    "and",
    { run: "quorate apply --retry" },
  );
  return { rule: "S3", evidence, unblock, reason, remedies: [RETRY] };
}

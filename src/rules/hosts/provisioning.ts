/**
 * S16 for the config's `provision` command. The command may do anything to its node, so the node must be fenced, and
 * must not have a working voter.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { memberOn, type Observation, takesPart } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { NEXT_RUN } from "../../model/advice/usual_advice.ts";

export function provisionsFencedOnly(seen: Observation, node: string): Refusal | undefined {
  const member = memberOn(seen, node);
  const isActiveMember = member !== undefined && takesPart(member);
  if (seen.nodes[node]?.fenced === "yes" && !isActiveMember) return undefined;
  return {
    rule: "S16",
    evidence: `${node} is not fenced, so the provision command could start or restart the service there`,
    unblock: advise({ unless: `${node} is a member`, stop: "the service", on: node }, NEXT_RUN),
    reason: { kind: "stepForbids", step: `provision:${node}` },
  };
}

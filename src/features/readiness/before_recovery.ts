/**
 * Runs the readiness tests for `recover` and `restore` once more, right before they stop anything.
 *
 * @module
 */
import type { ServiceRun } from "../../engine/outside.ts";
import type { Begins } from "../../engine/recovery/recovery_proposal.ts";
import { advise } from "../../model/advice/advise.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { memberNeeds, testOn } from "./node_tests.ts";
import { nodeObjection } from "../../classify/objections.ts";

/**
 * The obstacles that would make `recover` or `restore` fail on these nodes. A test without an answer does not block an
 * emergency.
 */
export async function recoveryObstacles(
  run: ServiceRun,
  command: "recover" | "restore",
  seen: Observation,
  { node: first, others }: Pick<Begins, "node" | "others">,
): Promise<readonly Refusal[]> {
  const test = async (node: HostNode): Promise<readonly Refusal[]> => {
    if (nodeObjection(node, seen.nodes[node.name]) !== undefined) return [];
    // Test the other nodes only for what fencing needs, which is to write a mark.
    const needs = memberNeeds(run, seen, undefined, node).filter(({ id, neededFor, ofRunningMember }) =>
      neededFor.includes(command) && !ofRunningMember && (node === first || id === "marks")
    );
    return (await testOn(run, seen, node, needs)).flatMap((one) =>
      one.result !== "fails" ? [] : [{
        rule: "node",
        evidence: `${command} would fail on ${node.name}: ${one.evidence}`,
        unblock: advise(one.unblock, "or", node === first && { choose: "another node", with: "--from" }),
        reason: { kind: "unsupported", what: one.check, node: node.name },
        preconditions: [{ kind: "serviceWorks", node: node.name }],
      }]
    );
  };
  return (await Promise.all([first, ...others].map(test))).flat();
}

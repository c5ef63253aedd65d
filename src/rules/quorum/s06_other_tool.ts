/**
 * S6 while another tool runs on a node, such as kubeadm: it may restart a healthy member at any moment. The check
 * repeats before each step that adds, removes or stops a voter, because the tool may start in the middle of a change.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/** Refuses a step while another tool runs on a node. `what` is the step, such as `restarting n1`. */
export function otherToolRuns(seen: Observation, what: string): Refusal | undefined {
  const facts = Object.values(seen.nodes).find(({ otherTool }) => otherTool !== undefined);
  return facts && {
    rule: "S6",
    evidence: `${what} has to wait, because ${facts.otherTool} is running on ${facts.node}`,
    unblock: advise({ nothing: `the next run continues once ${facts.otherTool} has exited` }),
    reason: { kind: "unsupported", what: `${facts.otherTool}Runs`, node: facts.node },
    actionable: false,
  };
}

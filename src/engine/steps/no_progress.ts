/**
 * Ends the wait for a repaired member that makes no progress. A member that is cut off from the others looks like one that loads its
 * data. Waiting for it until the deadline would hold the locks, report nothing, and keep a spare from replacing it.
 *
 * @module
 */
import { countStalls, diagnosisOf } from "../../classify/stalled.ts";
import { type Member, memberOn, type Memory, type Target } from "../../model/observation.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import type { Scene } from "./step_context.ts";

/** A member that has just started may be idle during an election, however short `policy.restartAfter` is. */
const LEAST_MS = 30_000;

/**
 * Judges each observation of a wait. Undefined if the steps start no failed member on its own data, or if a failure would undo one.
 * `known`: the stalls that earlier checks have seen. Without them, a run with a near deadline would never report the member.
 */
export function stallWatch(
  target: Target,
  failed: Member | undefined,
  steps: readonly Step[],
  known: Scene["knownStalls"] = {},
): Scene["stalled"] {
  const { nodes, policy: { restartAfterMs } } = target;
  const node = nodes.find(({ name }) => name === failed?.node);
  const isStarted = steps.some(({ effect }) =>
    effect.does === "starts" && effect.as === "itself" && effect.node === node?.name
  );
  if (node === undefined || !isStarted || restartAfterMs === undefined || steps.some(({ undo }) => undo)) {
    return undefined;
  }
  const limitMs = Math.max(restartAfterMs, LEAST_MS);
  let memory: Memory = { attempts: {}, stalled: known };
  return (seen, nowMs) => {
    const facts = seen.nodes[node.name];
    memory = countStalls(memory, seen, nowMs);
    const idleMs = nowMs - (memory.stalled?.[node.name]?.sinceMs ?? nowMs);
    return facts === undefined || idleMs < limitMs ? undefined : {
      on: node.name,
      cause: "notTrueInTime",
      what: `the member has made no progress for ${limitMs / 1000} s`,
      output: diagnosisOf(node, facts, memberOn(seen, node.name) ?? {}).evidence,
      next: `check the service's log, the network and the disk on ${node.name}; its process keeps running`,
    };
  };
}

/**
 * Finds members that became healthy during the check. Their node was checked before they had written any data, and their peers were
 * asked afterwards. Only another check shows whether the node still needs its latch and its start guard.
 *
 * @module
 */

/** A process older than this that has no data has lost it, so waiting does not help. */
const STARTING_MS = 20_000;
import { advise } from "../../model/advice/advise.ts";
import { type Finding, type Input, isDesired, wait } from "../input.ts";

export const findLateData = (input: Input): readonly Finding[] =>
  input.seen.members.flatMap(({ node, health }) => {
    if (!input.mayWait || node === undefined || health !== "healthy" || !isDesired(input, node)) return [];
    const { data, activity } = input.seen.nodes[node] ?? {};
    const hasNoData = data?.state === "empty" || data?.state === "blank";
    if (!hasNoData || (activity?.ageMs ?? Infinity) >= STARTING_MS) return [];
    const evidence = `${node} has just started, and its data was not seen yet`;
    return [wait(evidence, {
      rule: "S24",
      evidence,
      unblock: advise({ nothing: "the next run checks again" }),
      reason: { kind: "notServing", node },
      actionable: false,
    })];
  });

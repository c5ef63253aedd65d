/**
 * Advice for a decision that only the operator can make, such as which of two clusters has the right data.
 *
 * @module
 */
import type { AdviceText } from "./advice_text.ts";
import { advise, adviseAll } from "./advise.ts";
import type { NodeFacts } from "../facts/node.ts";
import { dataAside } from "./procedures.ts";
import type { Decision } from "../problems/refusal.ts";

/** The evidence for one answer, and the command, config edit or procedure that follows from it. */
type Answer = readonly [when: string, action: AdviceText];

/**
 * Words a decision. It has at least two answers. `loses`: the writes that the costliest answer discards.
 *
 * ```ts
 * import { advise, decide } from "quorate";
 * const { unblock } = decide(
 *   advise({ identify: "its owner" }),
 *   "nothing",
 *   ["it is needed", advise({ start: "it" })],
 *   ["it is not", advise({ stop: "it" })],
 * );
 * console.assert(unblock === "identify its owner. If it is needed, start it. If it is not, stop it");
 * ```
 */
export function decide(
  question: AdviceText,
  loses: string,
  ...answers: readonly [Answer, Answer, ...Answer[]]
): Decision {
  const unblock = adviseAll([
    question,
    ...answers.map(([when, action]) => advise(".", { if: when, do: action })),
  ], ". ");
  return { unblock, loses } as Decision;
}

export const WHICH_CLUSTER: AdviceText = advise({
  check: "with the service's own client which cluster has your data",
});

export const GIVEN_UP_DATA = "the writes in any data that you give up";

/** The decision about data of unknown origin. `ifNeeded`: what to do if the data stays. */
export const whoseData = (facts: Pick<NodeFacts, "node" | "data">, ifNeeded: AdviceText): Decision =>
  decide(
    advise({ findOut: `whose data ${facts.node} has` }),
    GIVEN_UP_DATA,
    ["it is needed", ifNeeded],
    ["nobody needs it", dataAside([facts])],
  );

type Side = readonly Pick<NodeFacts, "node" | "data">[];

/** The decision between two clusters. Each side has the nodes of one. */
export function whichCluster(one: Side, other: Side, ...further: readonly Answer[]): Decision {
  const keeping = (kept: Side, givenUp: Side): Answer => [
    `it is the one on ${kept.map(({ node }) => node).join(", ")}`,
    dataAside(givenUp),
  ];
  return decide(
    WHICH_CLUSTER,
    "the writes of the cluster that you give up",
    keeping(one, other),
    keeping(other, one),
    ...further,
  );
}

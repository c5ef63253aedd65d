/**
 * The repair option `correct`, for data that is not proven to belong to this service (S1). Only the operator can state
 * that, in the config.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { type Input, isDesired } from "../input.ts";
import { restartOrLost } from "../no_quorum/lost_quorum.ts";
import type { CandidateWay } from "./candidate.ts";
import { UNKNOWN_LOSS } from "./loss.ts";

const nodesWithData = ({ target, seen }: Input): readonly HostNode[] =>
  target.nodes.filter(({ name }) => seen.nodes[name]?.data.state === "present");

/** Whether S1 objects to a node that has data, while no cluster serves. */
export const isAboutOwnData = (input: Input, { rule, reason }: Refusal): boolean =>
  rule === "S1" && input.seen.state === "lost" && reason !== undefined && "node" in reason &&
  nodesWithData(input).some(({ name }) => name === reason.node);

/** The edit of the config after which S1 no longer objects, if there is one. */
export function claimData(input: Input): CandidateWay | undefined {
  const { target } = input;
  const holders = nodesWithData(input);
  const names = holders.map(({ name }) => name);
  const policy = { ...target.policy, existing: true } as const;
  const isAcceptedWith = (desired: readonly HostNode[]): boolean => {
    const verdict = restartOrLost({ ...input, target: { ...target, policy, desired } });
    return verdict.kind !== "refused" || verdict.refusals.every((refusal) => refusal.rule !== "S1");
  };
  // A listed node may have data without a vote, as after an unfinished join. Then the voters must be listed too.
  const isListed = names.some((name) => isDesired(input, name)) && isAcceptedWith(target.desired);
  if (!isListed && !isAcceptedWith(holders)) return undefined;
  return {
    rung: "correct",
    loses: UNKNOWN_LOSS,
    preconditions: [],
    remedies: [
      isListed ? { do: "set", key: "existing", value: true } : { do: "set", key: "members", value: names },
    ],
    action: { kind: "claimData", members: isListed ? undefined : names },
  };
}

/**
 * The rung `correct` for data that nothing proves to be this service's (S1). Only the operator can say so, in the config.
 *
 * @module
 */
import type { HostNode } from "../../model/node.ts";
import type { Refusal } from "../../model/refusal.ts";
import type { Way } from "../../model/way.ts";
import { restartOrLost } from "../bootstrap_or_lost_quorum.ts";
import { type Input, isDesired } from "../input.ts";
import { UNKNOWN_LOSS } from "./loss.ts";

const holdersIn = ({ target, seen }: Input): readonly HostNode[] =>
  target.nodes.filter(({ name }) => seen.nodes[name]?.data.state === "present");

/** S1 objects to a node that has data, and no cluster serves. */
export const isAboutOwnData = (i: Input, { rule, reason }: Refusal): boolean =>
  rule === "S1" && i.seen.state === "lost" && reason !== undefined && "node" in reason &&
  holdersIn(i).some(({ name }) => name === reason.node);

/** The edit of the config after which S1 no longer objects, if there is one. */
export function claimData(i: Input): Way | undefined {
  const { target } = i, { service } = target, holders = holdersIn(i);
  const names = holders.map(({ name }) => name), policy = { ...target.policy, existing: true } as const;
  const isAcceptedWith = (desired: readonly HostNode[]): boolean => {
    const then = restartOrLost({ ...i, target: { ...target, policy, desired } });
    return then.kind !== "refused" || then.refusals.every((r) => r.rule !== "S1");
  };
  // A listed node may have data without a vote, as after an unfinished join. Then the voters must be listed too.
  const isListed = names.some((name) => isDesired(i, name)) && isAcceptedWith(target.desired);
  if (!isListed && !isAcceptedWith(holders)) return undefined;
  return {
    rung: "correct",
    loses: UNKNOWN_LOSS,
    preconditions: [],
    remedies: [
      isListed ? { do: "set", key: "existing", value: true } : { do: "set", key: "members", value: names },
    ],
    text: `if this is the data of ${service}, ${
      isListed ? "set `existing: true` for the service" : `list ${names.join(", ")} under \`members:\``
    }, and run \`quorate apply\``,
  };
}

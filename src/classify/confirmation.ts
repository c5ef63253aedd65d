/**
 * Drops the objections that an operator has overridden with `quorate rebuild --yes`. A plugin raises such an objection
 * only if it has no other, so dropping it hides nothing else.
 *
 * @module
 */
import type { Input } from "./input.ts";

export function withConfirmation(input: Input): Input {
  const { request, judge } = input;
  if (request?.do !== "rebuild" || !request.confirmed) return input;
  const forbids: Input["judge"]["forbids"] = (change, seen) => {
    const objection = judge.forbids(change, seen);
    return objection?.untilConfirmed && "node" in change && change.node?.name === request.node
      ? undefined
      : objection;
  };
  return { ...input, judge: { ...judge, forbids } };
}

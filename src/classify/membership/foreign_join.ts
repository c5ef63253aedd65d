/**
 * Handles a join that this run did not begin. Some services list a new member only once it has the data. Quorate cannot finish
 * such a join, and does not interrupt it. It waits while there is progress, and then asks for an operator.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { duration, durationText } from "../../model/text/duration.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { type Finding, type Input, isDesired } from "../input.ts";
import { runsOutside, stallOf } from "../repairs/stalled.ts";
import { serviceObjection } from "../../rules/plugin_objection.ts";

/** How long the join may make no progress, if `policy.restartAfter` is off. */
const DEFAULT_LIMIT_MS = 60_000;

/**
 * The finding for a node that runs the service without being in the member list. Undefined unless the plugin expects
 * that to be temporary.
 */
export function foreignJoin(input: Input, node: HostNode): Exclude<Finding, { kind: "change" }> | undefined {
  const { name } = node;
  const facts = input.seen.nodes[name];
  if (facts === undefined || !runsOutside(input.seen, facts) || typeof facts.data.identity === "string") {
    return undefined;
  }
  const objection = serviceObjection(input, { case: "retire", node, staleId: facts.data.identity.memberId });
  if (!objection?.passes || objection.reason?.kind !== "notServing") return undefined;
  const limitMs = input.target.policy.restartAfterMs ?? DEFAULT_LIMIT_MS;
  const idleMs = input.wallMs - (stallOf(input, name)?.sinceMs ?? input.wallMs);
  const ageMs = facts.activity?.ageMs;
  const refusalWith = (state: string, unblock: AdviceText): Refusal => ({
    rule: objection.rule,
    evidence: `${objection.evidence}, and is not a member yet${state}`,
    unblock,
    reason: { kind: "notServing", node: name },
  });
  if (idleMs < limitMs) {
    return {
      kind: "wait",
      why: `${name} is joining`,
      refusal: refusalWith(
        ageMs === undefined ? "" : `. It was started ${duration(ageMs)} ago`,
        advise(
          { if: "it has much data to copy", wait: "for the join" },
          ":",
          {
            note: `\`quorate apply\` reports the join as stuck after ${
              durationText(limitMs)
            } without progress`,
          },
          "otherwise",
          { findCause: name },
        ),
      ),
    };
  }
  return {
    kind: "refusal",
    refusal: refusalWith(
      `. The join is stuck: it has made no progress for ${duration(idleMs)}`,
      advise(
        { findCause: name },
        "and",
        { fix: "it" },
        { note: "the join then continues" },
        { to: "give the join up", stop: "the service", on: name },
        "and",
        {
          run: "quorate apply",
          which: `sets its data aside${isDesired(input, name) ? " and adds it again" : ""}`,
        },
      ),
    ),
  };
}

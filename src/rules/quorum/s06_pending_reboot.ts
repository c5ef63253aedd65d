/**
 * S6 while a reboot is pending: the member on that host is healthy now, and may be gone at any moment. So no other
 * voter is added, removed or stopped until the host has rebooted.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/** This file exists while a reboot is pending. It is in /run, so the reboot deletes it. */
export const REBOOT_MARK = "/run/quorate/rebooting";

/**
 * Refuses a step while another member's reboot is pending. `what` is the step, such as `restarting n1`, and `touched`
 * is the id of its member.
 */
export function rebootPending(
  seen: Observation,
  what: string,
  touched: string | undefined,
): Refusal | undefined {
  const hasOtherMember = (node: string): boolean => {
    const member = memberOn(seen, node);
    return member !== undefined && member.id !== touched;
  };
  const node = Object.values(seen.nodes).find((facts) => facts.rebootPending && hasOtherMember(facts.node))
    ?.node;
  if (node === undefined) return undefined;
  return {
    rule: "S6",
    evidence: `${what} has to wait, because ${node} is about to reboot`,
    unblock: advise(
      { wait: "for the reboot" },
      ";",
      { if: "it was cancelled", shell: `rm ${REBOOT_MARK}`, on: node },
    ),
    reason: { kind: "notServing", node },
  };
}

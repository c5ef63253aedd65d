/**
 * The one exception to S6: members with expired certificates are restarted at the same time, if no order of restarts keeps the
 * quorum. That may interrupt the service, so a majority of the voters must be able to serve afterwards.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { type Observation, voters } from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { NEXT_RUN } from "../../model/advice/usual_advice.ts";
import type { JointRestart } from "../../playbook/dsl/effect.ts";
import { inMaintenance } from "../hosts/node_fit.ts";
import { diverged } from "../data/s27_diverged.ts";
import { rebootPending } from "./s06_pending_reboot.ts";

/**
 * Refuses a joint restart after which no majority could serve. `valid` lists the nodes that have valid certificates
 * after the restart.
 */
export function forbidsJointRestart(
  seen: Observation,
  { valid, desired }: JointRestart,
): Refusal | undefined {
  const obstacle = voterInMaintenance(seen) ?? rebootPending(seen, "the restart", undefined) ??
    diverged(seen);
  if (obstacle !== undefined) return obstacle;
  const reached = valid.filter((name) => seen.nodes[name]?.reached);
  return isMajority(seen, desired, reached) ? undefined : tooFewValid(reached);
}

/** Refuses to interrupt a cluster that still serves while one of its voters is in maintenance. */
function voterInMaintenance(seen: Observation): Refusal | undefined {
  if (seen.state !== "held") return undefined;
  const node = voters(seen).find((member) => member.maintenance)?.node;
  return node === undefined ? undefined : inMaintenance(node, seen.nodes[node]);
}

/** Whether the nodes `names` are a majority of any list of voters that may be current. */
export const isMajority = (
  seen: Observation,
  desired: readonly string[],
  names: readonly string[],
): boolean =>
  possibleVoterLists(seen, desired).some((list) =>
    list.filter((name) => names.includes(name)).length >= quorumOf(list.length, 0).needed
  );

/** Without a quorum, the best evidence of the voters is a member's own list, then the latches, then the config. */
function possibleVoterLists(seen: Observation, desired: readonly string[]): readonly (readonly string[])[] {
  const listed = voters(seen).map(({ node }) => node ?? "");
  if (listed.length > 0) return [listed];
  const latched = Object.values(seen.nodes).flatMap(({ latch }) =>
    typeof latch === "string" ? [] : [latch.voters]
  );
  return latched.length > 0 ? latched : [desired];
}

export const tooFewValid = (names: readonly string[]): Refusal => ({
  rule: "S6",
  evidence: `too few voters are known to run with valid certificates (${names.join(", ") || "none"})`,
  unblock: advise({ see: "quorate certs" }, "and", { see: "quorate hosts" }, NEXT_RUN),
  preconditions: [{ kind: "certificateValid" }],
});

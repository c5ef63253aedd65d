/**
 * S6 for a planned stop: the quorum that remains must consist of voters that were tested on their own nodes. The other
 * members only see that a voter answers. It does that even on a full or hanging disk, because the others commit its
 * writes.
 *  Source: https://github.com/soabase/exhibitor/issues/131
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { quorumOver } from "../../model/network/network.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { type Member, type Observation, voters } from "../../model/facts/observation.ts";
import type { Unproven } from "../../model/facts/proof.ts";
import type { Objection, Refusal } from "../../model/problems/refusal.ts";
import { NEXT_RUN, NO_RESTART, toReach } from "../../model/advice/usual_advice.ts";

/**
 * Refuses a stop after which the quorum would depend on an unproven voter. `during` is the state while the member
 * `stopped` is down, and `what` is the step, such as `restarting n1`.
 */
export function reliesOnUntested(
  before: Observation,
  during: Observation,
  what: string,
  stopped: Member | undefined,
): Objection | undefined {
  if (stopped === undefined || !mayCarryWrites(stopped, before)) return undefined;
  // A voter on no node of the config can never be tested, and must not block its own replacement.
  const unproven = voters(during).flatMap(({ id, node, health, unproven }) => {
    const facts = health === "healthy" && id !== stopped.id ? before.nodes[node ?? ""] : undefined;
    return facts && unproven ? [{ id, refusal: refusalFor(facts, unproven) }] : [];
  });
  const [first] = unproven;
  if (first === undefined) return undefined;
  // Count again as if the unproven voters were down. If the quorum still holds, the stop does not rely on them.
  const members = during.members.map((member): Member =>
    unproven.some(({ id }) => id === member.id) ? { ...member, health: "unknown" } : member
  );
  if (quorumOver(members, during.blocked).margin >= 0) return undefined;
  // Mark the objection as temporary, because on a busy host the next check usually succeeds.
  return { ...first.refusal, evidence: `${what} ${first.refusal.evidence}`, passes: true };
}

/** Whether the member may be acknowledging writes. If not, stopping it does not weaken the quorum. */
const mayCarryWrites = (member: Member, seen: Observation): boolean =>
  member.role === "voter" &&
  (member.health !== "unhealthy" ||
    (member.maintenance === true && seen.nodes[member.node ?? ""]?.process === "yes"));

function refusalFor({ node, trouble }: NodeFacts, { lacks, why }: Unproven): Refusal {
  const evidence = `needs the vote of ${node}, but it is unknown whether ${node} can store a write: ${why}`;
  const unblock = advise({ findCause: node }, NEXT_RUN);
  switch (lacks) {
    case "check":
      return {
        rule: "S4",
        evidence,
        unblock: toReach(node, trouble),
        reason: { kind: "unreachable", node, trouble: trouble?.code },
      };
    case "newFile":
      return {
        rule: "S12",
        evidence: `needs the vote of ${node}, which ${why}, and may fail at an election`,
        unblock: advise(
          { correct: "the owner and the permissions of that directory and its files", on: node },
          NO_RESTART,
        ),
        reason: { kind: "unsupported", what: "unwritable", node },
        preconditions: [{ kind: "diskWritable", node }],
      };
    case "disk":
      return { rule: "S24", evidence, unblock, reason: { kind: "unreadable", node, what: "data" } };
    case "write":
    case "stability":
      return { rule: "S24", evidence, unblock, reason: { kind: "notServing", node } };
  }
}

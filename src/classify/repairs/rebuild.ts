/**
 * `rebuild`: a member gives up its data and gets a new copy from the others. Quorate does that automatically for data that
 * tests prove to be damaged, and for any other data at an operator's request.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { caseKey } from "../../model/runs/change_key.ts";
import { damageError, hasMoved, ownErrorOf } from "../../model/facts/member_process.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Member, memberOn } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { toRebuild } from "../../model/runs/request.ts";
import { dataStays } from "../../rules/data/s15_unproven_damage.ts";
import { dataOwner } from "./data_fault.ts";
import { backoff, due, type Finding, hostNode, type Input, isDesired, refused } from "../input.ts";
import { nodeObjection, objectionsToRunning } from "../objections.ts";
import { provisionReason } from "../membership/provision.ts";
import { hasPackageDefault } from "./reinstalled.ts";
import { serviceObjection } from "../../rules/plugin_objection.ts";
import { exclusionOf } from "../../model/runs/exclusions.ts";

/** The refusal if recent tests of this member's data have not proven any damage. */
export function unprovenDamage(input: Input, member: Member, node: HostNode): Refusal | undefined {
  const key = caseKey("rebuild", node.name);
  const { unproven, error = "" } = input.memory.attempts[key] ?? {};
  if (!unproven) return undefined;
  const isRecent = exclusionOf(input, { case: "rebuild", member, node }) ?? backoff(input, key);
  return isRecent &&
    dataStays(input.target.service, node.name, error, damageError(input.seen.nodes[node.name]));
}

/**
 * The test of the data of a member that exits at each start, whatever its log says. An unattended rebuild begins with that test, and
 * changes nothing unless it proves damage. It is due once per fault, and only if the rules permit the rebuild.
 */
export function testOfExiting(input: Input, member: Member, node: HostNode): Finding | undefined {
  const { seen, memory } = input;
  const facts = seen.nodes[node.name];
  if (facts === undefined || caseKey("rebuild", node.name) in memory.attempts) return undefined;
  const hasKnownCause = hasMoved(facts) || facts.notices.some(({ cure }) => cure !== undefined);
  const error = ownErrorOf(facts);
  const crashesSilently = facts.activity?.crashLoop !== undefined && facts.unit.result !== "timeout";
  const exits = error !== undefined || crashesSilently;
  const canRejoin = isDesired(input, node.name) && dataOwner(facts) === member.id;
  if (!exits || hasKnownCause || !canRejoin) return undefined;
  const why = `it exits at each start${error === undefined ? "" : `; its last error: ${error}`}`;
  const change = { case: "rebuild", member, node, why } as const;
  return objectionsToRunning(input, change).length === 0 ? due(change) : undefined;
}

/** The repair of a member whose data seems damaged. Without proof that the data is this member's, an operator decides. */
export function damaged(input: Input, member: Member, node: HostNode, facts: NodeFacts): Finding {
  const { identity, why } = facts.data;
  const isOwn = typeof identity !== "string" && identity.memberId === member.id;
  // The error may come from a fault of the host that has ended since, so a member whose tests have passed is started again.
  const mayStart = facts.data.suspected && backoff(input, caseKey("repairCrashed", node.name)) === undefined;
  const start = due({ case: "repairCrashed", member, node });
  const unproven = isOwn ? unprovenDamage(input, member, node) : undefined;
  if (unproven !== undefined) return mayStart ? start : refused(unproven);
  if (isOwn && mayStart && cannotTestAgain(input, member, node)) return start;
  const refusal = isOwn ? backoff(input, caseKey("rebuild", node.name)) : undefined;
  if (isOwn && refusal === undefined) return due({ case: "rebuild", member, node });
  if (refusal?.actionable === false) return refused(refusal);
  return refused({
    rule: "S15",
    evidence: `the data on ${node.name} is damaged, and ${
      refusal?.evidence ?? `nothing proves that the data belongs to member ${member.id}`
    }: ${why}`,
    unblock: advise({ check: "that the right disk is mounted", on: node.name }),
    reason: { kind: "dataDamaged", node: node.name },
  });
}

/** Whether earlier tests have found no damage, and the rules refuse the rebuild that would repeat them. */
const cannotTestAgain = (input: Input, member: Member, node: HostNode): boolean =>
  input.memory.attempts[caseKey("rebuild", node.name)]?.unproven === true &&
  objectionsToRunning(input, { case: "rebuild", member, node }).length > 0;

/** Whether nothing runs on the node, and it has no data that a member could start on. */
export const holdsNothing = (facts: NodeFacts): boolean =>
  facts.process === "no" && (facts.data.state === "empty" || facts.data.state === "blank");

/** The finding for `quorate rebuild` while the quorum is held; undefined if there is no data to set aside. */
export function requestedRebuild(input: Input): Finding | undefined {
  const node = hostNode(input, toRebuild(input.request));
  const facts = node === undefined ? undefined : input.seen.nodes[node.name];
  if (node === undefined || facts === undefined) return undefined;
  // `findImpostors` sets such data aside, under a name that is never pruned.
  if (facts.impostor === "joiner") return undefined;
  // Leave a reinstalled host to `provision`, which has to supply what it lacks before the repair.
  if (holdsNothing(facts) && isDesired(input, node.name) && provisionReason(input, node) !== undefined) {
    return undefined;
  }
  const member = memberOn(input.seen, node.name);
  const refusal = nodeObjection(node, facts, "start");
  if (refusal !== undefined) return refused(refusal);
  if ((holdsNothing(facts) || hasPackageDefault(facts)) && isDesired(input, node.name)) return undefined;
  // Diverged data blocks all other changes, so it may be set aside even if the config no longer lists its member.
  const isWanted = isDesired(input, node.name) || member?.diverged === true;
  if (member === undefined || !isWanted || member.role === "observer") {
    return refused({
      rule: "S15",
      evidence: member === undefined
        ? `${node.name} is not a member, so there is nothing to rebuild`
        : `${node.name} is not under \`members:\`, so it would not join again`,
      unblock: advise({ run: "quorate plan", which: "shows what is pending" }),
      reason: { kind: member === undefined ? "notRecorded" : "notDesired", node: node.name },
    });
  }
  // A learner has no vote and no data that counts: it is removed, and joins again.
  if (member.role === "learner") return due({ case: "remove", member, node });
  // A member that may still work gives up its data only if the plugin would let it join again.
  const rejoin = member.health !== "unhealthy"
    ? serviceObjection(input, { case: "repairWiped", member, node })
    : undefined;
  return rejoin === undefined ? due({ case: "rebuild", member, node, requested: true }) : refused(rejoin);
}

/**
 * Finds members that need a repair because they have crashed or lost their data. It also reports members whose health cannot be
 * proven.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { caseKey } from "../../model/runs/change_key.ts";
import { isStarting, keepsFailingToStart } from "../../model/facts/member_process.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Member, memberText, neverStarted, type Observation } from "../../model/facts/observation.ts";
import { allObjections, type Refusal } from "../../model/problems/refusal.ts";
import { toRebuild } from "../../model/runs/request.ts";
import { fixAndRetry } from "../../model/advice/usual_advice.ts";
import { isFullyChecked } from "../../rules/hosts/node_fit.ts";
import { RETRY } from "../../rules/steps/retry_backoff.ts";
import { neverRan } from "../no_quorum/bootstrap.ts";
import { dataFault, dataOwner } from "./data_fault.ts";
import { hasNoData } from "../no_quorum/electorates.ts";
import {
  backoff,
  due,
  type Finding,
  hostNode,
  type Input,
  isChangeOf,
  isDesired,
  refused,
  wait,
} from "../input.ts";
import { findProvision } from "../membership/provision.ts";
import { damaged, holdsNothing, testOfExiting } from "./rebuild.ts";
import { correction, driftOf } from "../upkeep/settings_drift.ts";
import { isStalled, notServing } from "./stalled.ts";
import { cannotRepair, cannotStartAgain } from "./start_objection.ts";
import { beforeRejoin } from "./before_rejoin.ts";
import { reinstallationOf } from "./reinstalled.ts";
import { mayBeCopy } from "../../rules/identity/s03_possible_copy.ts";
import { exclusionOf } from "../../model/runs/exclusions.ts";

export function findRepairs(input: Input): readonly Finding[] {
  return input.seen.members.filter((member) => needsRepair(input, member))
    .flatMap((member) => [...settingsToCorrectFirst(input, member), repairOf(input, member)])
    .sort((one, other) => rank(input, one) - rank(input, other));
}

function needsRepair(input: Input, member: Member): boolean {
  if (member.health === "healthy" || member.maintenance) return false;
  if (!isDesired(input, member.node) && !isResumed(input, member)) return false;
  // `findUnfinishedJoins` handles learners, and observers are not managed.
  if (member.role !== "voter" || neverStarted(member)) return false;
  // No restart helps a running member whose data has diverged. S27 reports it.
  return !member.diverged || input.seen.nodes[member.node ?? ""]?.process !== "yes";
}

/** The end of a maintenance also starts a member that is about to leave, because the cluster counts its vote until then. */
function isResumed({ request, seen }: Input, { id, node = "" }: Member): boolean {
  const facts = seen.nodes[node];
  return request?.do === "resume" && request.node === node && facts !== undefined && dataOwner(facts) === id;
}

/**
 * The order of repairs: the one that restores a voter soonest comes first. A member that is already starting must not
 * delay the others.
 */
const RANKS = { start: 0, copyData: 1, alreadyRunning: 2, wait: 3, refusal: 4 } as const;

function rank({ seen }: Input, finding: Finding): number {
  if (finding.kind !== "change") return RANKS[finding.kind];
  if (!isChangeOf(finding, "repairCrashed", "repairConfig")) return RANKS.copyData;
  return seen.nodes[finding.change.node.name]?.process === "yes" ? RANKS.alreadyRunning : RANKS.start;
}

/** The report of a member whose host cannot be reached. */
export function silentMember(member: Member, { nodes }: Observation): Refusal {
  const isDead = member.health === "unhealthy";
  const detail = nodes[member.node ?? ""]?.trouble?.detail ?? "unknown";
  return {
    rule: isDead ? "S4" : "S24",
    evidence: `${memberText(member)} cannot be reached over SSH (${detail}), and ` +
      (isDead ? "the other members say that it does not answer" : "no other member reports its state"),
    unblock: advise({ bringBack: memberText(member) }),
    reason: { kind: "memberSilent", member: member.id, node: member.node },
  };
}

function repairOf(input: Input, member: Member): Finding {
  const node = hostNode(input, member.node);
  const facts = node && input.seen.nodes[node.name];
  if (node === undefined || !facts?.reached) {
    const silent = silentMember(member, input.seen);
    return member.health === "unhealthy"
      ? refused(silent)
      : wait(`${memberText(member)} is not seen`, silent);
  }

  // Refuse data that may be a copy. If the service can assign new ids, `findStrandedMembers` gives such a node a new
  // one.
  const copy = toRebuild(input.request) === node.name ? undefined : mayBeCopy(input.seen, facts);
  if (copy !== undefined) return refused(copy);

  const preparation = beforeRejoin(input, member, node, facts);
  if (preparation !== undefined) return preparation;

  const isReinstalled = reinstallationOf(input, member)?.needs === "repair";
  // With `quorate rebuild`, an operator confirms that the data is gone.
  const isConfirmed = toRebuild(input.request) === node.name && holdsNothing(facts) && !neverRan(facts);
  const isWiped = facts.process === "no" && (provenWiped(facts) || isReinstalled || isConfirmed);
  if (isWiped) {
    const provision = findProvision(
      input,
      node,
      undefined,
      exclusionOf(input, { case: "repairWiped", member, node }),
    );
    if (provision !== undefined) return provision;
  }

  const owner = dataOwner(facts);
  const isToStart = needsStart(input, member, facts);
  const objection = cannotRepair(node, facts);
  if (isToStart && objection !== undefined) {
    const isRepairable = owner === member.id || isWiped || facts.data.state === "damaged";
    if (isRepairable || facts.process !== "no" || !isFullyChecked(facts)) return refused(objection);
    return refused(allObjections([objection, dataFault(input, member, facts)]) ?? objection);
  }
  if (facts.data.state === "damaged") return damaged(input, member, node, facts);
  if (isToStart && owner === member.id) {
    const test = startHasFailed(input, node.name) ? testOfExiting(input, member, node) : undefined;
    return test ?? afterBackoff(input, member, node, "repairCrashed");
  }
  if (isWiped) return afterBackoff(input, member, node, "repairWiped");
  // A running default instance of a package is not the member, so treat it like an empty directory.
  if (facts.process === "no" || facts.view?.pristine === "yes") {
    return refused(dataFault(input, member, facts));
  }
  // The node was registered again with a new id, but the process of its former member still runs.
  if (owner !== undefined && owner !== member.id) {
    return wait(`${node.name} runs as another member`, dataFault(input, member, facts));
  }
  return notServing(input, member, node, facts);
}

/**
 * Whether Quorate should start this member. That includes taking over a slow start, because the unit's timeout may keep
 * killing the member while it loads its data.
 */
function needsStart(input: Input, member: Member, facts: NodeFacts): boolean {
  if (facts.process === "no") return true;
  // If a repair has already failed and this start makes no progress, do not wait for it again.
  if (isStarting(facts) && startHasFailed(input, facts.node) && isStalled(input, facts.node)) return true;
  if (input.mayWait) return false;
  return isStarting(facts) || (member.health === "unhealthy" && input.judge.exchanged?.(facts) === true);
}

const startHasFailed = ({ memory }: Input, node: string): boolean =>
  caseKey("repairCrashed", node) in memory.attempts;

/**
 * A member may exit because of a setting that the config corrects. A changed address is corrected at once, and other settings
 * after a plain start has failed. If the correction is refused, the member is started as it is.
 */
function settingsToCorrectFirst(input: Input, member: Member): readonly Finding[] {
  const node = hostNode(input, member.node);
  const facts = node && input.seen.nodes[node.name];
  if (node === undefined || facts === undefined || dataOwner(facts) !== member.id) return [];
  if (facts.process !== "no" && !keepsFailingToStart(facts)) return [];
  if (cannotStartAgain(node, facts) !== undefined) return [];
  return driftOf(input, member)
    .filter(({ peerUrl, latchOnly }) =>
      peerUrl !== undefined || (!latchOnly && startHasFailed(input, node.name))
    )
    .map((drift) => correction(input, drift))
    .filter(({ kind }) => kind === "change");
}

function afterBackoff(
  input: Input,
  member: Member,
  node: HostNode,
  kind: "repairCrashed" | "repairWiped",
): Finding {
  const facts = input.seen.nodes[node.name];
  const key = caseKey(kind, node.name);
  const refusal = backoff(input, key, facts?.lastError);
  if (refusal === undefined) return due({ case: kind, member, node });
  if (kind === "repairWiped" || refusal.reason?.kind === "triedInVain" || !keepsExiting(facts)) {
    return refused(refusal);
  }
  return refused({
    rule: "S5",
    evidence: `${node.name} keeps crashing: ${refusal.evidence}`,
    unblock: fixAndRetry(node.name),
    reason: { kind: "notServing", node: node.name },
    remedies: [RETRY],
  });
}

/**
 * Whether the supervisor has restarted the service several times, and is about to do so again. Waiting for that is
 * unlikely to help.
 */
const keepsExiting = (facts: NodeFacts | undefined): boolean =>
  facts?.process === "no" && facts.unit.active === "activating" && (facts.unit.restarts ?? 0) >= 2;

/**
 * Whether the member's data is proven to be lost (S3). An empty directory proves that only if one of Quorate's marks
 * says that the data was there; otherwise the disk may just be unmounted. A member that exited during its join has no
 * such mark yet, but its ids show that this is its directory.
 */
function provenWiped(facts: NodeFacts): boolean {
  if (!hasNoData(facts)) return false;
  if (typeof facts.latch === "object" || typeof facts.started === "object") return true;
  return facts.joining === true && facts.data.state === "blank";
}

/**
 * The ordered list of what Quorate looks for while the quorum is held. `choose.ts` takes the first change that the rules permit.
 *
 * @module
 */
import { type ExclusiveRequest, isExclusive } from "../model/runs/request.ts";
import { findMembership } from "./membership/add_remove_replace.ts";
import { findUnfinishedBootstrap } from "./no_quorum/bootstrap.ts";
import { isHeldBack } from "./choose.ts";
import { findRepairs } from "./repairs/crashed_or_wiped.ts";
import { findImpostors } from "./repairs/impostors.ts";
import type { Finding, Input } from "./input.ts";
import { findKeptDisks } from "./repairs/kept_disk.ts";
import { findLateData } from "./repairs/late_data.ts";
import { findExpired, findMaintain, findResume } from "./upkeep/maintenance.ts";
import { findPlanRequest, withPlanRecord } from "./upkeep/plan_record.ts";
import { findSurplus, findSurplusOfFailedJoins } from "./upkeep/prune.ts";
import { requestedRebuild } from "./repairs/rebuild.ts";
import { findLeaderTransfer, findRestart } from "./upkeep/requests.ts";
import { findReplacedClusters, findRetirees } from "./membership/retire.ts";
import { findAcceptance, findGivenUpVoters } from "./upkeep/rollback_acceptance.ts";
import {
  findDriftOfLeavingMembers,
  findFirstLatches,
  findJoinsToConfirm,
  findLatchesAndSettings,
  findLatchesBeforeJoin,
} from "./upkeep/settings_drift.ts";
import { findStrandedMembers } from "./repairs/stranded_members.ts";
import { findTasks } from "./upkeep/tasks.ts";
import { findUnfinishedJoins } from "./membership/unfinished_joins.ts";
import { findUnfinishedStarts } from "./repairs/unfinished_starts.ts";
import { findUnrecordedMembers } from "./membership/unrecorded_members.ts";
import { findUpgrades } from "./upkeep/upgrades.ts";

type Finder = (input: Input) => readonly Finding[];

const FINDERS: readonly Finder[] = [
  // A second cluster gives clients wrong data, so it is fenced first.
  findImpostors,
  findReplacedClusters,
  // Latches are written early: if a later change loses the quorum, only they prove that the data belongs to this
  // service.
  findUnfinishedBootstrap,
  findFirstLatches,
  // These finders give the cluster more healthy voters, so they come before any change that stops or removes a voter.
  findExpired,
  findGivenUpVoters,
  findKeptDisks,
  findStrandedMembers,
  findRepairs,
  findLatchesBeforeJoin,
  findUnfinishedJoins,
  // A node must be cleaned up before it can join again.
  findRetirees,
  findSurplusOfFailedJoins,
  // The remaining finders apply what the config asks for.
  findLatchesAndSettings,
  // An unfinished start must complete before the next membership change begins.
  findUnfinishedStarts,
  findMembership,
  findDriftOfLeavingMembers,
  findUpgrades,
];

/**
 * The finders for a read-only service. It gets no latches and keeps its own settings, so only the state of its members
 * is checked.
 */
const READ_ONLY_FINDERS: readonly Finder[] = [
  findRepairs,
  findUnfinishedJoins,
  findUnfinishedStarts,
  findMembership,
  findUpgrades,
];

/** Everything that differs from the config or is due, the most urgent first. */
export function findAll(input: Input): readonly Finding[] {
  const findWith = (finders: readonly Finder[]) => finders.flatMap((find) => find(input));
  if (input.target.policy.readOnly !== undefined) return findWith(READ_ONLY_FINDERS);

  const rebuild = requestedRebuild(input);
  if (rebuild !== undefined) {
    // The member that is rebuilt may be the last witness of a join.
    return [...findWith([findReplacedClusters, findFirstLatches, findJoinsToConfirm]), rebuild];
  }
  if (isExclusive(input.request)) return findRequested(input, input.request, findWith(FINDERS));

  const differences = findWith([...FINDERS, findLateData]);
  // Planned work may wait for days, and the renewal of a certificate must not wait behind it.
  const isSettled = differences.every((finding) => isHeldBack(input, finding));
  // A member without a record is reported, but holds back no other work.
  const unrecorded = findUnrecordedMembers(input);
  const upkeep = [...isSettled ? findSurplus(input) : [], ...findTasks(input, isSettled)];
  return [...withPlanRecord(input, differences, upkeep), ...unrecorded];
}

/**
 * The findings for an exclusive request, which does only the requested work. `ordinary` lists what differs from the
 * config.
 */
function findRequested(
  input: Input,
  request: ExclusiveRequest,
  ordinary: readonly Finding[],
): readonly Finding[] {
  switch (request.do) {
    case "maintain":
      return findMaintain(input, request);
    case "resume":
      return findResume(input, request, ordinary);
    case "restart":
      return findRestart(input, request.sinceMs);
    case "acceptRollback":
      return findAcceptance(input, request.sinceMs);
    case "schedulePlan":
    case "withdrawPlan":
      return findPlanRequest(input, request);
    case "moveLeader":
      return findLeaderTransfer(input, request.sinceMs, request.to);
  }
}

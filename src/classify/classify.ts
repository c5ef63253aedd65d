/**
 * Decides what `apply` does next. The verdict is one of: steady, one change, wait, refused, or quorum lost. Pure.
 *
 * @module
 */
import { stoppedIn, type Verdict } from "../model/runs/change.ts";
import { showsNoQuorum } from "../model/facts/observation.ts";
import { keyOf, preconditionsOf, type Refusal } from "../model/problems/refusal.ts";
import { type ExclusiveRequest, isExclusive } from "../model/runs/request.ts";
import { withUnconfirmedConfig } from "../rules/policy/cut_off_config.ts";
import { lacksRootEverywhere } from "../rules/hosts/node_fit.ts";
import { alarms, reachesNobody } from "../rules/reports/refused_writes_and_alarms.ts";
import { undeclaredEffect } from "../rules/steps/s13_undeclared_effect.ts";
import { overduePause, readOnly } from "../rules/policy/s23_paused.ts";
import { servesOldData } from "../rules/data/s32_rollback.ts";
import { bootstrapOrRefuse } from "./no_quorum/bootstrap.ts";
import { choose } from "./choose.ts";
import { findAll } from "./finders.ts";
import { foreignRebuild, withRebuildAdvice } from "./repairs/foreign_data.ts";
import { findImpostors } from "./repairs/impostors.ts";
import { due, type Input, lacks } from "./input.ts";
import { restartOrLost, unreadMemberList } from "./no_quorum/lost_quorum.ts";
import {
  explainMaintenance,
  findUnmark,
  isBystander,
  isMaintained,
  overdueMaintenances,
} from "./upkeep/maintenance.ts";
import { clusterObjections, pauseObjections } from "./objections.ts";
import { withOutdatedConfig } from "./assessment/outdated_config.ts";
import { withPlanWait } from "./upkeep/plan_wait.ts";
import { withoutQuorum } from "./upkeep/requests.ts";
import { findStrayGuards } from "./upkeep/stray_guards.ts";
import { withAdvice } from "./advice/refusal_advice.ts";

export function classify(input: Input): Verdict {
  const { request } = input;
  if (isExclusive(request) && "node" in request && isBystander(input, request.node)) {
    return { kind: "steady" };
  }

  // For a read-only service, no change is needed: its nodes get no mark, and the check has already recorded the
  // accepted rollback.
  if (request?.do === "acceptRollback" && input.target.policy.readOnly !== undefined) {
    const refusals = input.seen.state === "held" ? clusterObjections(input) : [withoutQuorum(input)];
    return refusals.length === 0 ? { kind: "steady" } : { kind: "refused", refusals };
  }

  const asksForChange = isExclusive(request) || request?.do === "rebuild" || request?.do === "defrag";
  const refusal = asksForChange ? readOnly(input.target) : undefined;
  if (refusal !== undefined) return { kind: "refused", refusals: [refusal] };

  if (isExclusive(request)) {
    return unlessRootless(input, explainMaintenance(input, forRequest(input, request)));
  }
  const verdict = withAlarms(input, withPlanWait(input, explainMaintenance(input, forConfig(input))));
  return unlessRootless(input, withUnconfirmedConfig(input.target, verdict));
}

/** Without root on any node, every other refusal would be a guess. Stopped units still prove a lost quorum. */
function unlessRootless({ seen }: Input, verdict: Verdict): Verdict {
  const refusal = lacksRootEverywhere(seen);
  if (refusal === undefined || verdict.kind === "steady") return verdict;
  return verdict.kind === "quorumLost" ? { ...verdict, refusal } : { kind: "refused", refusals: [refusal] };
}

const forConfig = (input: Input): Verdict =>
  withAdvice(
    input,
    foreignRebuild(input) ??
      withRebuildAdvice(input, withOutdatedConfig(input, underPolicy(input, byQuorumState(input)))),
  );

/** The verdict for an operator's request. A request is carried out even while the service is paused or has an alarm. */
function forRequest(input: Input, request: ExclusiveRequest): Verdict {
  const { seen, target } = input;
  if (request.do === "maintain" && seen.accepted !== undefined && isMaintained(input, request)) {
    return { kind: "steady" };
  }
  const unmark = request.do === "resume" ? findUnmark(input, request) : [];
  if (unmark.length > 0) return choose(input, unmark);

  const verdict = forConfig({ ...input, target: { ...target, policy: { ...target.policy, paused: false } } });
  if (verdict.kind !== "change" || seen.state === "held") return verdict;
  const mayStart = request.do === "resume" && verdict.change.case === "restart";
  return mayStart ? verdict : { kind: "refused", refusals: [withoutQuorum(input)] };
}

function byQuorumState(input: Input): Verdict {
  const { seen, target } = input;
  const refusals = clusterObjections(input);
  if (refusals.length > 0) {
    // Member lists differ for a moment while another manager changes them.
    const mayPass = input.mayWait && refusals.every(({ rule }) => rule === "S2");
    return mayPass
      ? { kind: "wait", why: "the member lists differ", refusals }
      : { kind: "refused", refusals };
  }
  const unguard = choose(input, findStrayGuards(input));
  if (unguard.kind === "change") return unguard;
  if (showsNoQuorum(seen)) return fenceOrRestart(input);
  if (seen.state === "held") return choose(input, findAll(input));
  if (seen.state === "never-formed") return bootstrapOrRefuse(input);

  const canRestore = input.memory.clusterId !== undefined && !lacks(input.judge, "cannotRestore") &&
    target.policy.readOnly === undefined;
  const unreachable = reachesNobody(target, seen, canRestore);
  if (unreachable !== undefined) return { kind: "refused", refusals: [unreachable] };
  return unreadMemberList(input) ?? bootstrapOrRefuse(input);
}

function fenceOrRestart(input: Input): Verdict {
  const fence = choose(input, findImpostors(input));
  if (fence.kind === "change") return fence;
  const verdict = restartOrLost(input);
  if (verdict.kind !== "refused" || fence.kind !== "refused") return verdict;
  return { kind: "refused", refusals: [...verdict.refusals, ...fence.refusals] };
}

/** Applies a pause and the safety rules to a bootstrap or a restart, which have not been checked against them yet. */
function underPolicy(input: Input, verdict: Verdict): Verdict {
  if (verdict.kind !== "change") return verdict;
  const refusals = pauseObjections(input);
  if (refusals.length > 0) return { kind: "refused", refusals };

  const { change } = verdict;
  const chosen = choose(input, [due(change)]);
  if (chosen.kind !== "refused" || change.case !== "restart" || input.seen.state !== "lost") return chosen;
  const [refusal] = chosen.refusals;
  if (refusal?.reason?.kind !== "notAllowed") return chosen;
  // The service is down until an operator approves the start, so this is as urgent as any lost quorum.
  return { kind: "quorumLost", lost: stoppedIn(change), refusal };
}

/** Adds the alarms to a verdict. A service with an alarm is repaired like any other, but it is never reported as steady. */
function withAlarms(input: Input, verdict: Verdict): Verdict {
  const raised = [
    servesOldData(input.seen),
    undeclaredEffect(input) ?? [],
    alarms(input.seen),
    overdueMaintenances(input),
    overduePause(input.target) ?? [],
  ].flat();
  if (raised.length === 0 || verdict.kind === "change" || verdict.kind === "quorumLost") return verdict;
  if (verdict.kind === "steady") return { kind: "refused", refusals: [...raised, ...verdict.deferred ?? []] };

  const others = verdict.refusals.filter((refusal) => !raised.map(keyOf).includes(keyOf(refusal)));
  // Put the doubts about the cluster's identity first. They block every command, including the one that an alarm
  // recommends.
  if (clusterObjections(input).length > 0) return { ...verdict, refusals: inSequence(others, raised) };
  // Put the diverged data first. Until an operator has chosen the right data, S27 refuses the remedies of the other
  // refusals.
  if (input.seen.divergence?.minority.length === 0) {
    return { ...verdict, refusals: inSequence(raised, others) };
  }
  return { ...verdict, refusals: [...raised, ...others] };
}

/**
 * Concatenates two lists of refusals. It strips the remedies from the `later` ones, because they would be refused until
 * the `first` ones are resolved.
 */
function inSequence(first: readonly Refusal[], later: readonly Refusal[]): readonly Refusal[] {
  const postpone = (refusal: Refusal): Refusal => {
    const { remedies, ...rest } = refusal;
    if (remedies === undefined) return refusal;
    const [precondition = { kind: "serviceWorks" }, ...more] = [...first, refusal].flatMap(preconditionsOf);
    return { ...rest, preconditions: [precondition, ...more] };
  };
  return [...first, ...later.map(postpone)];
}

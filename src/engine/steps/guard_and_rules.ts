/**
 * Decides whether a step may run now: its guard, the locks and the safety rules.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { memberById, memberOn, type Observation } from "../../model/facts/observation.ts";
import { allPlain, type Objection, type Refusal } from "../../model/problems/refusal.ts";
import { toRebuild } from "../../model/runs/request.ts";
import type { Tri } from "../../model/facts/tri.ts";
import { SEE_STATUS } from "../../model/advice/usual_advice.ts";
import { REBUILD_ELECTION_MS, STEP_ELECTION_MS } from "../../observe/election_limits.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import {
  changesMembership,
  interrupts,
  irreversible,
  writesCertificates,
} from "../../playbook/dsl/effect_traits.ts";
import { not, type Probe, probeText } from "../../playbook/dsl/probe.ts";
import { type Acting, type Step, transferText } from "../../playbook/dsl/step.ts";
import { forbidsEffect, forbidsWithoutQuorum } from "../../rules/steps/effects.ts";
import { keepsNobody } from "../../rules/membership/s10_move_all.ts";
import { stepCopiesLeaderInDoubt } from "../../rules/data/s27_diverged.ts";
import { leaderLast } from "../../rules/membership/s11_leader_last.ts";
import { runsUnlikePeers } from "../../rules/membership/s12_joiner_settings.ts";
import { awaitsNewQuorum, forbidsStopForRebuild } from "../../rules/data/s15_set_aside.ts";
import { type InputCommand, sourceOf } from "./piped_input.ts";
import { resolveWhere } from "../../playbook/dsl/late_values.ts";
import { pollPause } from "../view/poll_pause.ts";
import { JUST_NOW_MS } from "../view/view.ts";
import { scopeOfEffect } from "../view/refresh_scope.ts";
import { withoutSecretSettings } from "../../playbook/dsl/secret_settings.ts";
import { filledIn } from "./command_text.ts";
import { earlyEnd, type Execution, type StepEnd } from "./step_context.ts";
import { foreignHost } from "../../rules/identity/s33_own_hosts.ts";

/** How long a transient refusal is retried. It is long enough for two checks to time out. */
const RECHECK_MS = 30_000;
const STRAY_PROCESS_CHECKS = 4;

type Guarded =
  | { readonly kind: "go" }
  | { readonly kind: "already"; readonly why: string }
  | { readonly kind: "refused"; readonly refusal: Refusal };

/** Evaluates the guard of a step. If the answer is unknown, the step is neither skipped nor run (S24). */
export async function guarded(execution: Execution, step: Step): Promise<Guarded> {
  const probe = step.unless ?? step.onlyIf;
  if (probe === undefined) return { kind: "go" };
  let answer = await execution.view.ask(probe);
  if (answer === "yes" && step.unless !== undefined && step.effect.does === "unfences") {
    answer = await confirmProcess(execution, probe, step.effect.node);
  }
  if (answer === "unknown") return { kind: "refused", refusal: notKnown(step.id, probe) };
  const mustRun = step.unless === undefined ? answer === "yes" : answer === "no";
  if (mustRun) return { kind: "go" };
  return { kind: "already", why: probeText(step.unless ? probe : not(probe), execution.view.newest.members) };
}

/**
 * Confirms that a process really runs on the node. A check during a preflight may have mistaken the test process for
 * the service, and the node would then stay fenced. A process outside the unit may be another short test, so it has to
 * be seen several times.
 */
async function confirmProcess({ view }: Execution, probe: Probe, node: string): Promise<Tri> {
  for (let checks = 0; checks < STRAY_PROCESS_CHECKS; checks++) {
    view.invalidate();
    const answer = await view.ask(probe);
    const unit = view.newest.nodes[node]?.unit.active;
    const isUnitStopped = unit === "inactive" || unit === "failed";
    if (answer !== "yes" || !isUnitStopped) return answer;
  }
  return "yes";
}

export const notKnown = (id: string, probe: Probe): Refusal => ({
  rule: "S24",
  evidence: `step ${id} depends on whether ${probeText(probe)}, but Quorate could not check that`,
  unblock: advise(
    SEE_STATUS,
    "and",
    { repair: "the node that cannot be checked, or the service that does not answer" },
  ),
  reason: { kind: "stepUnknown", step: id },
});

export interface Ready {
  readonly kind: "ready";
  readonly on: string;
  /** The command as events show it. */
  readonly text: string;
  /** The command as it is sent, with the values of the change, such as a certificate. */
  readonly filled: string;
  readonly source: InputCommand | "none";
  readonly alongside: readonly InputCommand[];
  /** The observation that the rules have judged. */
  readonly seen: Observation;
}

/**
 * Applies the rules to the effect of a step, chooses its node, and fills in its late values. All three use the same fresh
 * observation. An obstacle that may pass, such as an election, is checked again for a limited time.
 */
export async function prepare(execution: Execution, step: Step, action: Acting): Promise<Ready | StepEnd> {
  const { run, view, locks } = execution;
  const { clock } = run.outside;
  const { effect } = step;
  const startedAt = clock.now();
  const elapsedMs = (): number => clock.now() - startedAt;
  const pause = async (leastMs: number): Promise<void> => {
    await clock.sleep(pollPause(elapsedMs(), leastMs));
    view.invalidate();
  };
  // S4: a member is removed as dead only if it is still dead now.
  if (effect.does === "removes" && effect.member === execution.dead) view.recheck(execution.dead);
  // S15: a member gives up its data only if the others are seen to serve after it has stopped.
  const discardsData = effect.does === "setsAside" && effect.rebuilds === true;
  if (discardsData) view.invalidate();

  let hasRepeatedSlowCheck = false;
  let transientUntil: number | undefined;
  while (true) {
    const checkStartedAt = clock.now();
    // The locks are confirmed first: a confirmed lock stays held for a while, but facts can change at any moment.
    const alive = isCritical(effect) || writesCertificates(effect) ? await locks.alive() : undefined;
    const seen = await observeFor(execution, step);
    // A silent node has delayed this check, so some facts are old by now. A second check does not wait for that node.
    if (isCritical(effect) && !hasRepeatedSlowCheck && clock.now() - checkStartedAt > JUST_NOW_MS) {
      hasRepeatedSlowCheck = true;
      continue;
    }
    if (
      deadMemberIsBack(execution, effect, seen) || lostKeptMember(execution, effect, seen) ||
      latchesImpostor(effect, seen)
    ) {
      return { kind: "outdated" };
    }
    const lost = alive === undefined ? undefined : locks.lost(run.target, seen, alive);
    if (lost !== undefined) return { kind: "refused", refusal: lost };

    const doubt = doubtAbout(seen, effect);
    const objection = doubt ?? objectionTo(execution, effect, seen);
    if (objection?.passes) transientUntil ??= clock.now() + RECHECK_MS;
    const isTransient = objection?.passes === true && clock.now() < (transientUntil ?? 0);
    const mayBeElection = discardsData && objection?.reason?.kind === "lastCopy" &&
      elapsedMs() < REBUILD_ELECTION_MS;
    if ((isTransient || mayBeElection) && earlyEnd(execution) === undefined) {
      await pause(500);
      continue;
    }
    if (objection !== undefined && doubt === undefined) {
      return { kind: "refused", refusal: allPlain(objection) };
    }

    const on = resolveWhere(step.on, seen);
    const commands = commandsOf(execution, step, action, seen);
    const source = sourceOf(action, seen, run);
    if (doubt === undefined && on !== undefined && commands !== undefined && source !== undefined) {
      const refusal = foreignHost(run.target, seen, [on, ...commands.alongside.map((other) => other.on)]);
      if (refusal !== undefined) return { kind: "refused", refusal };
      return { kind: "ready", on, ...commands, source, seen };
    }
    // An election, or a member list that has just changed, settles within a few checks.
    if (elapsedMs() > STEP_ELECTION_MS) return { kind: "refused", refusal: doubt ?? cannotResolve(step, on) };
    await pause(200);
  }
}

/**
 * Whether the effect needs confirmed locks and the newest facts. That includes a restart, because two managers that
 * each restart a voter could cost the quorum.
 */
export const isCritical = (effect: Effect): boolean =>
  irreversible(effect) || changesMembership(effect) || interrupts(effect);

/**
 * S3: whether the latch would record a cluster that has started in place of the member. That cluster may have the member's
 * ids, and its mount point would then count as proof that the data is lost.
 */
const latchesImpostor = (effect: Effect, seen: Observation): boolean =>
  effect.does === "latches" && seen.nodes[effect.node]?.impostor !== undefined &&
  memberOn(seen, effect.node)?.health !== "healthy";

/** Checks the nodes on which the rules for this step depend. */
async function observeFor(execution: Execution, { effect, on }: Step): Promise<Observation> {
  const { view } = execution;
  // No rule for TLS files depends on the members, and without a quorum each check would prolong the outage.
  if (writesCertificates(effect)) return view.newest;
  const scope = stoppedForRebuild(execution, effect) === undefined
    ? scopeOfEffect(effect, on, view.newest)
    : "all";
  const seen = await view.see(scope, isCritical(effect) ? JUST_NOW_MS : undefined);
  // The scope of a promotion may have only one peer, and that peer may be the one that differs.
  return unlikePeers(execution, effect, seen) === undefined ? seen : await view.see("all", JUST_NOW_MS);
}

/** S12: why the learner that this effect promotes must not vote with its present settings. */
function unlikePeers({ run }: Execution, effect: Effect, seen: Observation): Refusal | undefined {
  if (effect.does !== "promotes") return undefined;
  const node = run.target.nodes.find(({ name }) => name === effect.node);
  return node && runsUnlikePeers(run.service, node, seen);
}

/**
 * Objects if the observation cannot justify this effect. Contradictory facts prove nothing (S2, S3), and votes can be
 * counted only while a quorum is seen (S24).
 */
function doubtAbout(seen: Observation, effect: Effect): Objection | undefined {
  // Two effects ignore conflicts: `forgets` is what resolves a conflict between old latches and another cluster, and
  // `tests` must clean up a test cluster in any state.
  const conflict = effect.does === "forgets" || effect.does === "tests" ? undefined : seen.conflicts[0];
  return conflict ?? forbidsWithoutQuorum(seen, effect);
}

function objectionTo(execution: Execution, effect: Effect, seen: Observation): Objection | undefined {
  const objection = forbidsEffect(seen, effect) ?? unlikePeers(execution, effect, seen) ??
    (execution.monitored && stepCopiesLeaderInDoubt(seen, execution.monitored, effect));
  if (objection !== undefined) return objection;
  if (effect.does === "setsAside" && effect.rebuilds) return awaitsNewQuorum(seen, effect.node);
  const node = stoppedForRebuild(execution, effect);
  const needed = node === undefined ? undefined : forbidsStopForRebuild(seen, node);
  return needed ?? leadsAgain(execution, effect, seen);
}

/** S11: refuses to fence a member to which leadership has returned since this change transferred it. */
function leadsAgain(
  { run, formerLeaders }: Execution,
  effect: Effect,
  seen: Observation,
): Refusal | undefined {
  const member = effect.does === "fences" ? memberOn(seen, effect.node) : undefined;
  if (member === undefined || !formerLeaders?.includes(member.id)) return undefined;
  const refusal = leaderLast(seen, member);
  // No scheduled run continues an operator's rebuild.
  if (refusal === undefined || toRebuild(run.request) === undefined) return refusal;
  return { ...refusal, unblock: advise({ again: "this command" }) };
}

/** The node that this effect stops for `quorate rebuild`. Its member may still vote, so the others must hold the quorum without it. */
const stoppedForRebuild = ({ run }: Execution, effect: Effect): string | undefined =>
  effect.does === "fences" && effect.node === toRebuild(run.request) ? effect.node : undefined;

function cannotResolve({ id }: Step, on: string | undefined): Refusal {
  const what = on === undefined
    ? "no healthy voter can be reached to run the step"
    : "a value that the step needs does not exist";
  return {
    rule: "S24",
    evidence: `step ${id}: ${what}`,
    unblock: SEE_STATUS,
    reason: { kind: "stepUnknown", step: id },
  };
}

/**
 * The step's commands, with their late values (such as a member id) filled in. Undefined while such a value does not
 * exist.
 */
function commandsOf(
  { run, values }: Execution,
  { effect }: Step,
  action: Acting,
  seen: Observation,
): Pick<Ready, "text" | "filled" | "alongside"> | undefined {
  if (action.do !== "run") return { text: transferText(action), filled: transferText(action), alongside: [] };
  const keys = new Map([...values?.keys() ?? []].map((key) => [key, `<${key}>`]));
  // An operator's own command may contain secrets in any form.
  const isOperators = effect.does === "maintains" && !effect.reboots;
  const text = isOperators
    ? "sh -c …"
    : filledIn(withoutSecretSettings(action.command, run.service), seen, run, keys);
  const filled = filledIn(action.command, seen, run, values);
  const alongside = (action.alongside ?? []).map(({ node, command }) => ({
    on: node,
    text: filledIn(command, seen, run) ?? "",
  }));
  return text === undefined || filled === undefined || alongside.some((one) => one.text === "")
    ? undefined
    : { text, filled, alongside };
}

/**
 * S10: whether this removal would now leave none of the members that the config keeps. An operator may have removed the
 * last of them since the change was chosen.
 */
const lostKeptMember = ({ keptMember, run }: Execution, effect: Effect, seen: Observation): boolean =>
  keptMember === true && effect.does === "removes" && seen.state === "held" &&
  keepsNobody(run.target, seen) !== undefined;

/** S4: whether the member that was dead when the change was chosen has come back since. */
const deadMemberIsBack = ({ dead }: Execution, effect: Effect, seen: Observation): boolean =>
  effect.does === "removes" && effect.member === dead && seen.state === "held" &&
  memberById(seen, dead)?.health === "healthy";

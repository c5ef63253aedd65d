/**
 * Decides whether a step may run now: its guard, the locks and the safety rules.
 *
 * @module
 */
import { memberById, type Observation } from "../../model/observation.ts";
import { allPlain, type Objection, type Refusal } from "../../model/refusal.ts";
import { toRebuild } from "../../model/request.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import {
  changesMembership,
  interrupts,
  irreversible,
  writesCertificates,
} from "../../playbook/dsl/effect_traits.ts";
import { not, type Probe, probeText } from "../../playbook/dsl/probe.ts";
import { type Acting, type Step, transferText } from "../../playbook/dsl/step.ts";
import { forbidsEffect, forbidsUnseen } from "../../rules/effects.ts";
import { keepsNobody } from "../../rules/s10_move_all.ts";
import { maySpare } from "../../rules/s15_set_aside.ts";
import { type Source, sourceOf } from "./piped_input.ts";
import { resolveWhere } from "../../playbook/dsl/late_values.ts";
import { pollPause } from "../facts/poll_pause.ts";
import { JUST_NOW_MS } from "../facts/view.ts";
import { whomItConcerns } from "../facts/refresh_scope.ts";
import { earlyEnd, type Execution, filledIn, type StepEnd } from "./step_context.ts";

export const VERIFY_MS = 10_000;
/** After a member has stopped, the others may not serve for this long. Ceph's monitors wait 10 s for it, and elect for 5 s. */
const ELECTION_MS = 45_000;
/** How long a transient refusal is retried. Two checks can time out within it. */
const RECHECK_MS = 30_000;
const STRAY_PROCESS_CHECKS = 4;

export type Guarded =
  | { readonly kind: "go" }
  | { readonly kind: "already"; readonly why: string }
  | { readonly kind: "refused"; readonly refusal: Refusal };

/** Unknown is not false: it neither skips nor runs a step (S24). */
export async function guarded(execution: Execution, step: Step): Promise<Guarded> {
  const probe = step.unless ?? step.onlyIf;
  if (probe === undefined) return { kind: "go" };
  let said = await execution.view.ask(probe);
  // A check that ran during a preflight has taken its test process for the service. The node would stay fenced.
  if (said === "yes" && step.unless !== undefined && step.effect.does === "unfences") {
    const { view } = execution, { node } = step.effect;
    // A process outside the unit may be another short test, so it has to be seen several times.
    for (let checks = 0; said === "yes" && checks < STRAY_PROCESS_CHECKS; checks++) {
      view.invalidate();
      said = await view.ask(probe);
      const active = view.newest.nodes[node]?.unit.active;
      if (active !== "inactive" && active !== "failed") break;
    }
  }
  if (said === "unknown") return { kind: "refused", refusal: notKnown(step.id, probe) };
  const go = step.unless === undefined ? said === "yes" : said === "no";
  return go
    ? { kind: "go" }
    : { kind: "already", why: probeText(step.unless ? probe : not(probe), execution.view.newest.members) };
}

export const notKnown = (id: string, probe: Probe): Refusal => ({
  rule: "S24",
  evidence: `step ${id} depends on whether ${probeText(probe)}, but Quorate could not check that`,
  unblock:
    "see `quorate status`: first repair the node that cannot be checked, or the service that does not answer",
  reason: { kind: "stepUnknown", step: id },
});

export interface Ready {
  readonly kind: "ready";
  readonly on: string;
  /** The command as events show it, and with the values of the change as it is sent. */
  readonly text: string;
  readonly filled: string;
  readonly source: Source | "none";
  readonly alongside: readonly Source[];
  /** The observation that the rules have judged. */
  readonly seen: Observation;
}
export type Prepared = Ready | StepEnd;

/** The rules, the place and the late values, all from one fresh observation. */
export async function prepare(execution: Execution, step: Step, action: Acting): Promise<Prepared> {
  const { run, view, locks } = execution;
  const { clock } = run.outside;
  // A restart takes a vote away for a while, and two managers that each take one would cost the quorum.
  // `quorate rebuild` may stop a member that still votes.
  const rebuilt = toRebuild(run.request);
  const spared = step.effect.does === "fences" && step.effect.node === rebuilt ? rebuilt : undefined;
  const cannot = irreversible(step.effect) || changesMembership(step.effect) || interrupts(step.effect);
  const needsLocks = cannot || writesCertificates(step.effect);
  const since = clock.now();
  // Whether a member is still dead is asked for right before it loses its place.
  if (step.effect.does === "removes" && step.effect.member === execution.dead) view.recheck(execution.dead);
  // The other members must be seen to serve after this one has stopped (S15).
  const rebuilds = step.effect.does === "setsAside" && step.effect.rebuilds === true;
  if (rebuilds) view.invalidate();
  let mayPassUntil: number | undefined;
  for (let waited = false;;) {
    const begun = clock.now();
    // The locks first: one that was heard of stays held for a while, and what was seen does not stay as it is.
    const alive = needsLocks ? await locks.alive() : undefined;
    const whom = spared !== undefined ? "all" : whomItConcerns(step.effect, step.on, view.newest);
    // No rule for TLS files depends on the members, and without a quorum each check would prolong the outage.
    const seen = writesCertificates(step.effect)
      ? view.newest
      : await view.see(whom, cannot ? JUST_NOW_MS : undefined);
    // A silent node delayed this look, so some facts are old by now. A second look does not wait for that node.
    if (cannot && !waited && clock.now() - begun > JUST_NOW_MS) {
      waited = true;
      continue;
    }
    if (isBack(execution, step.effect, seen) || lostKeptMember(execution, step.effect, seen)) {
      return { kind: "outdated" };
    }
    const lost = alive === undefined ? undefined : locks.lost(run.target, seen, alive);
    if (lost !== undefined) return { kind: "refused", refusal: lost };
    // What contradicts itself proves nothing (S2, S3), and without a quorum in sight nothing can be counted (S24).
    // Forgetting a cluster is what ends a conflict between its latches and another cluster.
    const unclear = (step.effect.does === "forgets" ? undefined : seen.conflicts[0]) ??
      forbidsUnseen(seen, step.effect);
    const forbidden: Objection | undefined = unclear ?? forbidsEffect(seen, step.effect) ??
      (spared === undefined ? undefined : maySpare(seen, spared));
    const isEarly = rebuilds && forbidden?.reason?.kind === "lastCopy" && clock.now() - since < ELECTION_MS;
    mayPassUntil ??= forbidden?.passes ? clock.now() + RECHECK_MS : undefined;
    const mayPass = forbidden?.passes === true && clock.now() < (mayPassUntil ?? 0);
    if ((isEarly || mayPass) && earlyEnd(execution) === undefined) {
      await clock.sleep(pollPause(clock.now() - since, 500));
      view.invalidate();
      continue;
    }
    if (forbidden !== undefined && unclear === undefined) {
      return { kind: "refused", refusal: allPlain(forbidden) };
    }
    const on = resolveWhere(step.on, seen);
    const commands = commandsOf(execution, action, seen), source = sourceOf(action, seen, run);
    if (unclear === undefined && on !== undefined && commands !== undefined && source !== undefined) {
      return { kind: "ready", on, ...commands, source, seen };
    }
    // An election, or a list that was just changed: worth a few looks.
    if (clock.now() - since > VERIFY_MS) {
      const what = on === undefined
        ? "no healthy voter can be reached to run the step"
        : "a value that the step needs does not exist";
      return {
        kind: "refused",
        refusal: unclear ??
          {
            rule: "S24",
            evidence: `step ${step.id}: ${what}`,
            unblock: "see `quorate status`",
            reason: { kind: "stepUnknown", step: step.id },
          },
      };
    }
    await clock.sleep(pollPause(clock.now() - since, 200));
    view.invalidate();
  }
}

/** Undefined while a late value does not exist. */
function commandsOf(
  { run, values }: Execution,
  action: Acting,
  seen: Observation,
): Pick<Ready, "text" | "filled" | "alongside"> | undefined {
  if (action.do !== "run") return { text: transferText(action), filled: transferText(action), alongside: [] };
  const keys = new Map([...values?.keys() ?? []].map((key) => [key, `<${key}>`]));
  const [text, filled] = [keys, values].map((known) => filledIn(action.command, seen, run, known));
  const alongside = (action.alongside ?? []).map(({ node, command }) => ({
    on: node,
    text: filledIn(command, seen, run) ?? "",
  }));
  return text === undefined || filled === undefined || alongside.some((one) => one.text === "")
    ? undefined
    : { text, filled, alongside };
}

/** S10: an operator may have removed the last member that the config keeps since the change was chosen. */
const lostKeptMember = ({ keptMember, run }: Execution, effect: Effect, seen: Observation): boolean =>
  keptMember === true && effect.does === "removes" && seen.state === "held" &&
  keepsNobody(run.target, seen) !== undefined;

/** S4: who was dead when the change was chosen may have restarted since. */
const isBack = ({ dead }: Execution, effect: Effect, seen: Observation): boolean =>
  effect.does === "removes" && effect.member === dead && seen.state === "held" &&
  memberById(seen, dead)?.health === "healthy";

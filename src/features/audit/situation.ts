/**
 * The input from which the rows of an audit are computed, and the helpers that several rows share.
 *
 * @module
 */
import type { Alerts } from "../../config/config.ts";
import { allows, type WorkKind } from "../../model/policy/allowed_work.ts";
import type { AuditFinding } from "../../model/problems/audit.ts";
import type { Drill } from "../../model/policy/drill.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { memberOn } from "../../model/facts/observation.ts";
import type { CheckResult } from "../../model/runs/plan.ts";
import { type Emergency, problemsIn, type Readiness } from "../../model/problems/readiness.ts";
import type { Problem } from "../../model/problems/problem.ts";
import { type Outlook, outlookOn } from "../../playbook/contract/node_tests.ts";
import { withStatedPause } from "../../engine/memory/shared_pause.ts";
import { endOfPause } from "../../model/policy/pause.ts";
import type { ReadinessRun } from "../readiness/node_tests.ts";
import type { Voter } from "../readiness/rule_checks.ts";
import type { HostTests } from "./host_tests.ts";

/** The management node of a service that has a config. */
export interface Management {
  /** Why no scheduler runs, or why that is unknown. Undefined if a scheduler runs. */
  readonly scheduler: Problem | undefined;
  /** The kinds of event that send an alert. Undefined if the config has no `alerts:`. */
  readonly alertsOn: Alerts["on"] | undefined;
  readonly hasMetrics: boolean;
  readonly hasHeartbeat?: boolean;
  readonly hasLeases: boolean;
  /** Another service on the members' hosts that has no `policy.reboot`. */
  readonly withoutReboots: string | undefined;
  /** Protections that are configured and do not work. */
  readonly broken: Partial<
    Record<"alerts" | "metrics" | "clients" | "certificates" | "reboots", Problem | undefined>
  >;
  readonly drill: Drill | undefined;
}

export interface AuditInput {
  readonly run: ReadinessRun;
  readonly checked: Pick<CheckResult, "seen" | "memory" | "wallMs">;
  /** The results of the readiness checks. Undefined while a member is unhealthy. */
  readonly readiness: Readiness | undefined;
  readonly hosts: Readonly<Record<string, HostTests>>;
  /** Undefined if there is no config. `run` then uses the config that adopting the cluster would write. */
  readonly management: Management | undefined;
}

/** A healthy voter, and what is known of its host. */
export interface Audited extends Voter {
  readonly facts: NodeFacts;
  readonly tests: HostTests | undefined;
  readonly outlook: Outlook;
}

export const votersOf = ({ run, checked: { seen }, hosts }: AuditInput): readonly Audited[] =>
  run.target.nodes.flatMap((node) => {
    const member = memberOn(seen, node.name);
    const facts = seen.nodes[node.name];
    if (member?.role !== "voter" || member.health !== "healthy" || facts === undefined) return [];
    const outlook = outlookOn(run.service, node, seen, facts);
    return [{ member, node, facts, tests: hosts[node.name], outlook }];
  });

/** Computes the findings for each voter, and merges those that are the same on several voters. */
export function forVoters(
  situation: AuditInput,
  of: (voter: Audited) => readonly AuditFinding[],
): readonly AuditFinding[] {
  const voters = votersOf(situation);
  const all = voters.flatMap((voter) => of(voter).map((finding) => ({ finding, node: voter.node.name })));
  return [...Map.groupBy(all, ({ finding }) => JSON.stringify(finding)).values()].flatMap((same) => {
    const nodes = [...new Set(same.map(({ node }) => node))];
    return same.slice(0, 1).map(({ finding }) =>
      nodes.length === voters.length ? finding : { ...finding, nodes }
    );
  });
}

export const unanswered = ({ node, facts }: Audited): AuditFinding => ({
  outcome: "unknown",
  evidence: `the host could not be checked${facts.trouble === undefined ? "" : `: ${facts.trouble.detail}`}`,
  unblock: facts.trouble?.unblock ?? `see \`quorate hosts\` for ${node.name}`,
});

/**
 * A problem that keeps Quorate from doing some work. `isImplied`: the audit already states the problem elsewhere, so
 * only its advice is shown.
 */
type Gap = Problem & { readonly isImplied?: true };

export const UNMANAGED: Gap = {
  evidence: "Quorate does not manage the cluster",
  unblock: "let Quorate manage the cluster",
  isImplied: true,
};

/** The advice of a problem, for a finding that follows from it. */
export const adviceOf = ({ unblock }: Problem): Pick<Problem, "unblock"> =>
  unblock === undefined ? {} : { unblock };

/** Why Quorate would not even try this kind of work without an operator. */
export function cannotAct(
  { management, run, checked }: AuditInput,
  kind: WorkKind,
): Gap | undefined {
  if (management === undefined) return UNMANAGED;
  const target = withStatedPause(run, checked.seen);
  const { policy } = target;
  if (policy.readOnly !== undefined) {
    return { evidence: "it is read-only", unblock: "fix what policy.readOnly names, and remove that key" };
  }
  if (policy.paused) return { evidence: "Quorate is paused", unblock: endOfPause(target) };
  const isAllowed = allows(policy, kind) ||
    (kind === "spare" && allows(policy, "add") && allows(policy, "remove"));
  if (!isAllowed) return { evidence: `policy.allow lacks ${kind}`, unblock: `add ${kind} to policy.allow` };
  return management.scheduler;
}

/** The first readiness check for this emergency that has not passed, on one of these nodes. */
export function notReady(
  { readiness }: AuditInput,
  emergency: Emergency,
  isAbout: (node: string) => boolean = () => true,
): Gap | undefined {
  if (readiness === undefined) {
    return { evidence: "that is tested only while all members are healthy", certainty: "unknown" };
  }
  const problems = problemsIn(readiness).filter((one) =>
    !one.byDesign && one.neededFor.includes(emergency) && isAbout(one.node)
  );
  const first = problems.find(({ result }) => result !== "unknown") ?? problems[0];
  return first && { ...first, certainty: first.result === "unknown" ? "unknown" : "proven" };
}

const ALERTS = "alerts: { webhook: URL }";

/** Why nobody would get an alert of this kind. */
function unalerted({ management }: AuditInput, kind: Alerts["on"][number]): Gap | undefined {
  if (management === undefined) return { ...UNMANAGED, unblock: ALERTS };
  const { alertsOn, broken, scheduler } = management;
  if (alertsOn === undefined) return { evidence: "the config has no alerts", unblock: ALERTS };
  if (!alertsOn.includes(kind)) {
    return {
      evidence: `no receiver gets alerts of the kind ${kind}`,
      unblock: `add ${kind} to a receiver's \`on\``,
    };
  }
  return broken.alerts ?? scheduler;
}

/** The finding for a failure that an operator has to handle. Its outcome depends on whether the operator gets an alert. */
export function needsOperator(
  situation: AuditInput,
  evidence: string,
  unblock?: string,
  kind: Alerts["on"][number] = "refusal",
): readonly AuditFinding[] {
  const silence = unalerted(situation, kind);
  const advice = unblock === undefined ? {} : { unblock };
  if (silence === undefined) return [{ outcome: "alertOnly", evidence, ...advice }];
  return [
    {
      outcome: silence.certainty === "unknown" ? "unknown" : "unprotected",
      evidence,
      ...adviceOf(silence),
      ...advice,
    },
    ...situation.management === undefined
      ? []
      : [{ evidence: `no alert is sent: ${silence.evidence}`, ...adviceOf(silence) }],
  ];
}

/**
 * The findings for a failure that Quorate handles automatically, unless `gap` prevents that. `otherwise` says what
 * happens then.
 */
export function unlessGap(
  situation: AuditInput,
  gap: Gap | undefined,
  handled: string,
  otherwise: string,
): readonly AuditFinding[] {
  if (gap === undefined) return [{ outcome: "handled", evidence: handled }];
  if (gap.certainty === "unknown") {
    return [{ outcome: "unknown", evidence: `${handled}, but ${gap.evidence}`, ...adviceOf(gap) }];
  }
  return needsOperator(
    situation,
    gap.isImplied ? otherwise : `${otherwise}; ${gap.evidence}`,
    gap.unblock,
  );
}

/** The finding for a second obstacle, which would remain after the operator has fixed the first. */
export const laterGap = (first: Gap | undefined, second: Gap | undefined): readonly AuditFinding[] =>
  first === undefined || second === undefined || second.certainty === "unknown"
    ? []
    : [{ evidence: `also in the way: ${second.evidence}`, ...adviceOf(second) }];

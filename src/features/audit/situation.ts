/**
 * All that the rows of an audit are computed from, and the questions that several rows ask.
 *
 * @module
 */
import type { Alerts } from "../../config/config.ts";
import { allows, type WorkKind } from "../../model/allowed_work.ts";
import type { AuditFinding } from "../../model/audit.ts";
import type { Drill } from "../../model/drill.ts";
import type { NodeFacts } from "../../model/node.ts";
import { memberOn } from "../../model/observation.ts";
import type { CheckResult } from "../../model/plan.ts";
import { type Emergency, problemsIn, type Readiness } from "../../model/readiness.ts";
import type { Refusal } from "../../model/refusal.ts";
import { type Outlook, outlookOn } from "../../playbook/contract/node_tests.ts";
import type { ReadinessRun } from "../readiness/node_tests.ts";
import type { Voter } from "../readiness/rule_checks.ts";
import type { HostTests } from "./host_tests.ts";

export type Problem = Pick<Refusal, "evidence" | "unblock">;

/** The management node of a service that has a config. */
export interface Management {
  /** Why no scheduler runs, or why that is unknown. Undefined: one runs. */
  readonly scheduler: (Problem & { readonly isUnknown?: boolean }) | undefined;
  /** Undefined: the config has no `alerts:`. */
  readonly alertsOn: Alerts["on"] | undefined;
  readonly hasMetrics: boolean;
  readonly hasLeases: boolean;
  /** Another service on the members' hosts that has no `policy.reboot`. */
  readonly withoutReboots: string | undefined;
  /** Protections that are configured and do not work. */
  readonly broken: Partial<
    Record<"alerts" | "metrics" | "clients" | "certificates" | "reboots", Problem | undefined>
  >;
  readonly drill: Drill | undefined;
}

export interface Situation {
  readonly run: ReadinessRun;
  readonly checked: Pick<CheckResult, "seen" | "memory" | "wallMs">;
  /** Undefined while a member is unhealthy. */
  readonly readiness: Readiness | undefined;
  readonly hosts: Readonly<Record<string, HostTests>>;
  /** Undefined: there is no config, and `run` has the one that adoption would write. */
  readonly management: Management | undefined;
}

/** A healthy voter, and what is known of its host. */
export interface Audited extends Voter {
  readonly facts: NodeFacts;
  readonly tests: HostTests | undefined;
  readonly outlook: Outlook;
}

export const votersOf = ({ run, checked: { seen }, hosts }: Situation): readonly Audited[] =>
  run.target.nodes.flatMap((node) => {
    const member = memberOn(seen, node.name), facts = seen.nodes[node.name];
    if (member?.role !== "voter" || member.health !== "healthy" || facts === undefined) return [];
    const outlook = outlookOn(run.service, node, seen, facts);
    return [{ member, node, facts, tests: hosts[node.name], outlook }];
  });

/** The findings of each voter. Those that are the same on several voters become one. */
export function forVoters(
  s: Situation,
  of: (voter: Audited) => readonly AuditFinding[],
): readonly AuditFinding[] {
  const voters = votersOf(s);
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
  fix: facts.trouble?.unblock ?? `see \`quorate hosts\` for ${node.name}`,
});

/** Why Quorate would not do some work. Without `evidence`, the row's own text says it all. */
export interface Gap {
  readonly evidence?: string;
  readonly unblock: string;
  readonly isUnknown?: boolean;
}

/** Why Quorate would not even try this kind of work without an operator. */
export function cannotAct(
  { management, run: { target: { policy } } }: Situation,
  kind: WorkKind,
): Gap | undefined {
  if (management === undefined) return { unblock: "let Quorate manage the cluster" };
  if (policy.readOnly !== undefined) {
    return { evidence: "it is read-only", unblock: "fix what policy.readOnly names, and remove that key" };
  }
  if (policy.paused) return { evidence: "Quorate is paused", unblock: "policy.paused: false" };
  const isAllowed = allows(policy, kind) ||
    (kind === "spare" && allows(policy, "add") && allows(policy, "remove"));
  if (!isAllowed) return { evidence: `policy.allow lacks ${kind}`, unblock: `add ${kind} to policy.allow` };
  return management.scheduler;
}

/** The first readiness check for this emergency that has not passed, on one of these nodes. */
export function notReady(
  { readiness, management }: Situation,
  emergency: Emergency,
  isAbout: (node: string) => boolean = () => true,
): Gap | undefined {
  if (readiness === undefined) {
    const command = management === undefined ? "repair the others" : "see `quorate status`";
    return {
      evidence: "that is tested only while all members are healthy",
      unblock: command,
      isUnknown: true,
    };
  }
  const problems = problemsIn(readiness).filter((one) =>
    !one.byDesign && one.neededFor.includes(emergency) && isAbout(one.node)
  );
  const first = problems.find(({ result }) => result !== "unknown") ?? problems[0];
  return first && { ...first, isUnknown: first.result === "unknown" };
}

const ALERTS = "alerts: { webhook: URL }";

/** Why nobody would get an alert of this kind. */
function unalerted({ management }: Situation, kind: Alerts["on"][number]): Gap | undefined {
  if (management === undefined) return { evidence: "Quorate does not manage the cluster", unblock: ALERTS };
  const { alertsOn, broken, scheduler } = management;
  if (alertsOn === undefined) return { evidence: "the config has no alerts", unblock: ALERTS };
  if (!alertsOn.includes(kind)) {
    return { evidence: `alerts.on lacks ${kind}`, unblock: `add ${kind} to alerts.on` };
  }
  return broken.alerts ?? scheduler;
}

/** An operator has to act. The outcome depends on whether one gets an alert. */
export function needsOperator(
  s: Situation,
  evidence: string,
  fix?: string,
  kind: Alerts["on"][number] = "refusal",
): readonly AuditFinding[] {
  const silence = unalerted(s, kind);
  if (silence === undefined) return [{ outcome: "alertOnly", evidence, fix }];
  return [
    { outcome: silence.isUnknown ? "unknown" : "unprotected", evidence, fix: fix ?? silence.unblock },
    ...s.management === undefined
      ? []
      : [{ evidence: `no alert is sent: ${silence.evidence}`, fix: silence.unblock }],
  ];
}

/** The findings for work that Quorate does unless there is a gap. `otherwise` says what happens without that work. */
export function unlessGap(
  s: Situation,
  gap: Gap | undefined,
  handled: string,
  otherwise: string,
): readonly AuditFinding[] {
  if (gap === undefined) return [{ outcome: "handled", evidence: handled }];
  if (gap.isUnknown) {
    return [{ outcome: "unknown", evidence: `${handled}, but ${gap.evidence}`, fix: gap.unblock }];
  }
  return needsOperator(
    s,
    gap.evidence === undefined ? otherwise : `${otherwise}; ${gap.evidence}`,
    gap.unblock,
  );
}

/** An obstacle that would remain after the operator has closed the gap that the row shows. */
export const laterGap = (first: Gap | undefined, second: Gap | undefined): readonly AuditFinding[] =>
  first === undefined || second?.evidence === undefined || second.isUnknown
    ? []
    : [{ evidence: `also in the way: ${second.evidence}`, fix: second.unblock }];

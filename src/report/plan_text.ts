/**
 * Plans as text: the problems of each service, one block for each change, and a summary of all.
 *
 * @module
 */
import { outOfSync } from "../model/problems/assessment.ts";
import { waitingText } from "../model/policy/deferral.ts";
import { windowText } from "../model/policy/time_window.ts";
import { screenBody, type ScreenOptions } from "./first_screen.ts";
import { headlineOf, problemText } from "./headline.ts";
import type { ServicePlan } from "../model/runs/plan.ts";
import { isRefusal, keyOf, type Refusal } from "../model/problems/refusal.ts";
import { acceptanceLines, refusalBlock } from "./refusal_text.ts";
import { approvalText, heldChanges } from "./plan_approval.ts";
import { changeText, shownChange, stepsText, tallyOf } from "./plan_change_block.ts";
import { count, quorumLine } from "./format.ts";
import type { ShownPlan } from "./impact.ts";
import { blank, type Line, type Span } from "./lines.ts";
import { warningLines } from "./warning_text.ts";
import { outsideHostLines } from "./succession_text.ts";

const PARTIAL = "More changes and restarts may follow. They can be planned only after those above.";

/** One service's plan, preceded by the problems that no change solves. `verbose` adds every step with its command. */
export function planText(plan: ShownPlan, verbose = false, options: ScreenOptions = {}): readonly Line[] {
  const { assessment } = plan;
  const refusals = otherRefusals(plan);
  const state = plan.seen.state === "lost" && assessment?.availability === "unknown"
    ? "unknown"
    : plan.seen.state;
  return [
    [["bold", `${plan.name} (${plan.plugin}): `], headline(plan, assessment?.standing ?? [])],
    [["dim", "  state   "], quorumLine(state, plan.seen.quorum)],
    ...(plan.paused ? [[["dim", "  paused  "], ["yellow", plan.paused]] as const] : []),
    ...outsideHostLines(plan.outsideHosts),
    ...assessment && showsFirstScreen(plan)
      ? [
        ...screenBody({ ...plan, assessment }, { ...options, verbose }),
        ...acceptanceLines(plan.refusals.filter((refusal) => !refusals.includes(refusal)), "quorate apply"),
      ]
      : [],
    ...(plan.certificates
      ? [blank, ...plan.certificates.map((text): Line => [["green", "  + "], text])]
      : []),
    ...(verbose ? stepsText(plan.certificateSteps ?? []) : []),
    ...plan.changes.flatMap((
      change,
      index,
    ) => [blank, ...changeText(change, plan.seen, plan.impacts?.[index], verbose)]),
    ...rebootText(plan),
    ...(plan.isPartial ? [blank, [["yellow", `  ${PARTIAL}`]] as const] : []),
    ...(refusals.length === 0 ? [] : [blank, ...refusalBlock(refusals)]),
    ...approvalText(plan, verbose),
    ...warningText(plan),
  ];
}

/** Whether a plan shows anything that changes alone do not resolve. */
export const hasProblems = ({ assessment, refusals }: ServicePlan): boolean =>
  refusals.length + (assessment?.standing.length ?? 0) > 0 || assessment?.lastFailure !== undefined;

/**
 * Whether the plan begins with the summary of problems (the first screen). It does not for the dry run of a request, or
 * if nothing is broken.
 */
function showsFirstScreen({ seen, assessment, isRequest, diagnoses = [] }: ShownPlan): boolean {
  if (isRequest || !assessment?.problems.length) return false;
  return assessment.problems.some(isRefusal) || assessment.availability === "notServing" ||
    assessment.availability === "unknown" || diagnoses.length > 0 ||
    seen.quorum.healthy < seen.quorum.voters;
}

/** The refusals that the first screen does not show, such as those that arise after the planned changes. */
function otherRefusals(plan: ShownPlan): readonly Refusal[] {
  const { problems = [], standing = [] } = plan.assessment ?? {};
  const shown = showsFirstScreen(plan) ? problems.filter(isRefusal).map(keyOf) : [];
  return [...standing, ...plan.refusals].filter((refusal) => !shown.includes(keyOf(refusal)));
}

/** The last line of all plans: "Plan: 1 to add, 0 to change, 1 to remove." */
export function planSummary(plans: readonly ShownPlan[], verbose: boolean): Line {
  const tallies = plans.flatMap(({ changes }) => changes.map((planned) => tallyOf(shownChange(planned))));
  const [added, changed, removed] = ([0, 1, 2] as const).map((column) =>
    tallies.reduce((total, tally) => total + tally[column], 0)
  );
  const files = plans.flatMap(({ certificates = [] }) => certificates).length;
  const hasWork = tallies.length + files > 0;
  const filesText = files === 0 ? "" : `, ${count(files, "TLS file")} to write`;
  const work = `${added} to add, ${changed} to change, ${removed} to remove${filesText}.`;
  const noWork = plans.some(({ reboots }) => reboots) ? "no changes except reboots." : "no changes.";
  const held = plans.flatMap(heldChanges).length;
  const troubled = plans.filter(hasProblems).length;
  const attention = ` ${count(troubled, "service")} ${troubled === 1 ? "needs" : "need"} attention.`;
  return [
    ["bold", "Plan: "],
    hasWork ? work : noWork,
    held === 0 ? "" : ` ${count(held, "change")} held back.`,
    ["yellow", troubled === 0 ? "" : attention],
    ["dim", hasWork && !verbose && troubled === 0 ? " Add -v to see every step." : ""],
  ];
}

const rebootText = ({ reboots }: ShownPlan): readonly Line[] =>
  reboots === undefined ? [] : [
    blank,
    ...reboots.nodes.map((node): Line => [
      ["yellow", "  ~ "],
      `reboot ${node} in the window ${windowText(reboots.window)}: an update requires it`,
    ]),
  ];

/**
 * The warnings that are relevant to changes: those about versions, about options that have no effect, and about the
 * whole service.
 */
function warningText({ assessment }: ServicePlan): readonly Line[] {
  const warnings = (assessment?.warnings ?? []).filter(({ code, nodes, about }) =>
    code === "version" || code === "notInEffect" || about === "options" || nodes.length === 0
  );
  return warnings.length === 0 ? [] : [blank, ...warningLines(warnings)];
}

function headline(plan: ShownPlan, standing: readonly Refusal[]): Span {
  if (plan.case === "steady" && plan.certificates) return ["cyan", "certificates are due"];
  if (plan.case === "steady" && waitingText(plan.assessment?.verdict) && standing.length === 0) {
    return ["cyan", "planned changes wait"];
  }
  const unmet = outOfSync(plan.assessment);
  if (plan.case === "steady" && unmet !== undefined && standing.length === 0) {
    return ["yellow", `nothing to change, but ${unmet}`];
  }
  if (plan.case === "steady" && plan.reboots && standing.length === 0) {
    return ["cyan", "in sync, but reboots are due"];
  }
  switch (plan.case) {
    case "steady":
      return standing.length === 0
        ? ["green", "in sync, nothing to do"]
        : ["yellow", `nothing to change, but ${problemText(standing)}`];
    case "refused":
      return ["yellow", problemText(plan.refusals)];
    case "quorumLost":
      return ["red", "the quorum is lost"];
    case "waiting":
      return ["yellow", headlineOf(plan.refusals) ?? "the state is not clear yet"];
    default:
      return ["cyan", `${count(plan.changes.length, "change")} pending`];
  }
}

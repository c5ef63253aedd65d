/**
 * `status` of many services: one line for each, the most urgent first, and then the details of those with a problem.
 *
 * @module
 */
import { waitingText } from "../../model/policy/deferral.ts";
import type { Warning } from "../../model/problems/assessment.ts";
import { problemsIn } from "../../model/problems/readiness.ts";
import { URGENCIES, type Urgency, URGENCY_TEXT, urgencyOf } from "../../model/problems/urgency.ts";
import { changeTitle, namedChange } from "../../model/runs/change.ts";
import {
  blank,
  columns,
  cut,
  hang,
  type Line,
  plainText,
  type Span,
  type Style,
} from "../../report/lines.ts";
import type { ScreenOptions } from "../../report/first_screen.ts";
import { isGoodNews } from "../../report/warning_text.ts";
import type { CheckedService } from "./json_and_exit_code.ts";
import { brokenIn } from "./protections.ts";
import { statusParts, statusText } from "./text.ts";
import { count } from "../../report/format.ts";

/** The result of a service's check, or why the check has failed. */
export type StatusResult = CheckedService | { readonly service: string; readonly failed: string };

const STYLE: Readonly<Record<Urgency, Style>> = {
  clientsAffected: "red",
  needsOperator: "yellow",
  automatic: "cyan",
  none: "green",
};

/** The details have the whole text. */
const NOTE_COLUMNS = 56;

const urgencyOfResult = (result: StatusResult): Urgency =>
  "failed" in result ? "needsOperator" : urgencyOf(result);

/** Sorts the services, the most urgent first. Services of equal urgency keep their order. */
export function byUrgency(services: readonly StatusResult[]): readonly StatusResult[] {
  const groups = Map.groupBy(services, urgencyOfResult);
  return URGENCIES.flatMap((urgency) => groups.get(urgency) ?? []);
}

export const serviceNameOf = (result: StatusResult): string =>
  "failed" in result ? result.service : result.seen.service;

/** The service's urgency, such as "an operator is needed", in its color. */
export function urgencySpan(result: StatusResult): readonly [Style, string] {
  const urgency = urgencyOfResult(result);
  const isUnproven = urgency === "clientsAffected" && "assessment" in result &&
    result.assessment.availability === "unknown";
  return [STYLE[urgency], isUnproven ? "clients may be affected" : URGENCY_TEXT[urgency]];
}

const warningsIn = (checked: CheckedService): readonly Warning[] =>
  statusParts(checked, false).warnings.filter((warning) => !isGoodNews(warning));

/** What is wrong with the service, the worst first. A warning is no problem, because it may last for good. */
function problemTexts(result: StatusResult): readonly string[] {
  if ("failed" in result) return ["could not be checked"];
  const { assessment, readiness, unsent = [] } = result;
  const { verdict } = assessment;
  const isPending = verdict.kind === "change" && urgencyOf(result) !== "none";
  return [
    ...[...assessment.problems, ...brokenIn(result)].map(({ evidence }) => evidence),
    ...isPending ? [`pending: ${changeTitle(namedChange(verdict.change))}`] : [],
    ...problemsIn(readiness).some(({ result }) => result !== "unsupported") ? ["a repair may fail"] : [],
    ...unsent.length > 0 ? ["alerts are not sent"] : [],
  ];
}

const hasProblem = (result: StatusResult): boolean =>
  urgencyOfResult(result) !== "none" || problemTexts(result).length > 0;

/** What holds back the work on a service. */
function holdsOf({ target: { policy }, assessment: { verdict } }: CheckedService): readonly string[] {
  const waiting = verdict.kind === "steady" ? waitingText(verdict) : undefined;
  return [
    ...policy.paused ? ["paused"] : [],
    ...policy.readOnly === undefined ? [] : ["read-only"],
    ...waiting === undefined ? [] : [waiting],
  ];
}

/**
 * Whether the status page has nothing to add to the service's row. A notice about a version does not count, because it
 * is the same for a whole fleet.
 */
export const isUneventful = (result: StatusResult): boolean =>
  !("failed" in result) && !hasProblem(result) && holdsOf(result).length === 0 &&
  warningsIn(result).every(({ code }) => code === "version");

/** Formats the status of all services. `verbose` also shows the details of those without a problem. */
export function fleetText(services: readonly StatusResult[], options: ScreenOptions = {}): readonly Line[] {
  const isFleet = services.length > 1;
  const sorted = byUrgency(services);
  const details = sorted.filter((result) => !isFleet || options.verbose || hasProblem(result))
    .map((result) => "failed" in result ? failedText(result) : statusText(result, options));
  const blocks = isFleet
    ? [columns([HEADER, ...sorted.map(rowOf)]), [summary(services)], ...details]
    : details;
  return blocks.flatMap((block) => [blank, ...block]).slice(1);
}

const HEADER = ["SERVICE", "STATE", "VOTERS", "NOTE"].map((title): Span => ["dim", title]);

function rowOf(result: StatusResult): readonly Span[] {
  const start = [["bold", serviceNameOf(result)], urgencySpan(result)] as const;
  const problem = problemTexts(result).slice(0, 1);
  if ("failed" in result) return [...start, "?", ...problem];
  const { healthy, voters } = result.seen.quorum;
  const warnings = warningsIn(result).length;
  const notes = [...holdsOf(result), ...problem, ...warnings > 0 ? [count(warnings, "warning")] : []];
  const isKnown = result.assessment.availability !== "unknown";
  return [
    ...start,
    isKnown ? `${healthy} of ${voters}` : "?",
    plainText(cut([notes.join("; ")], NOTE_COLUMNS)),
  ];
}

/** The summary line, such as "3 services: an operator is needed for 1, nothing to do for 2". */
export function summary(services: readonly StatusResult[]): Line {
  const groups = Map.groupBy(byUrgency(services).map(urgencySpan), ([, text]) => text);
  const parts = [...groups].map((
    [text, spans],
  ): Span => [spans[0]?.[0] ?? "dim", `${text} for ${spans.length}`]);
  return [`${count(services.length, "service")}: `, ...parts.flatMap((part) => [", ", part]).slice(1)];
}

const failedText = ({ service, failed }: { readonly service: string; readonly failed: string }) => [
  [["bold", `${service}: `], ["red", "could not be checked"]] as const,
  ...hang("  error  ", failed, "red"),
];

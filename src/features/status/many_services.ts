/**
 * `status` of many services: those that need an operator first, then one line for each healthy one, and a summary.
 *
 * @module
 */
import { waitingText } from "../../model/policy/deferral.ts";
import { outOfSync, type Warning } from "../../model/problems/assessment.ts";
import { failedChanges } from "../../model/runs/change_key.ts";
import { problemsIn } from "../../model/problems/readiness.ts";
import { blank, hang, type Line, type Span, type Style } from "../../report/lines.ts";
import type { ScreenOptions } from "../../report/first_screen.ts";
import { isGoodNews } from "../../report/warning_text.ts";
import type { CheckedService } from "./json_and_exit_code.ts";
import { brokenIn } from "./protections.ts";
import { statusText } from "./text.ts";
import { count, votersText } from "../../report/format.ts";

/** The result of a service's check, or why the check has failed. */
export type StatusResult = CheckedService | { readonly service: string; readonly failed: string };

/** The states of a service, the most urgent first. */
const URGENCY = [
  "quorum lost",
  "failed",
  "blocked",
  "with a problem",
  "with a broken protection",
  "waiting",
  "with changes pending",
  "in sync",
] as const;
type Urgency = typeof URGENCY[number];
const style: Readonly<Record<Urgency, Style>> = {
  "quorum lost": "red",
  failed: "red",
  blocked: "yellow",
  "with a problem": "yellow",
  "with a broken protection": "yellow",
  waiting: "yellow",
  "with changes pending": "cyan",
  "in sync": "green",
};

const urgencyOf = (result: StatusResult): Urgency => {
  if ("failed" in result) return "failed";
  const { assessment: { verdict, outage, standing }, memory } = result;
  if (outage !== undefined) return "quorum lost";
  const unlessBroken = (calm: Urgency): Urgency =>
    brokenIn(result).length > 0 ? "with a broken protection" : calm;
  switch (verdict.kind) {
    case "quorumLost":
      return "quorum lost";
    case "refused":
      return result.assessment.severity === "waiting" ? unlessBroken("waiting") : "blocked";
    case "wait":
      return unlessBroken("waiting");
    case "change":
      // If a pending change has already failed, report the service as failed.
      if (result.assessment.lastFailure !== undefined) return "failed";
      return failedChanges(memory ?? {}).length > 0 ? "failed" : unlessBroken("with changes pending");
    case "steady":
      if (standing.length > 0 || outOfSync(result.assessment)) return "with a problem";
      return unlessBroken(waitingText(result.assessment.verdict) ? "waiting" : "in sync");
  }
};

/** Sorts the services, the most urgent first. Services of equal urgency keep their order. */
export const byUrgency = (services: readonly StatusResult[]): readonly StatusResult[] =>
  URGENCY.flatMap((urgency) => services.filter((result) => urgencyOf(result) === urgency));

export const serviceNameOf = (result: StatusResult): string =>
  "failed" in result ? result.service : result.seen.service;

/** The service's state, such as "quorum lost", in its color. */
export const urgencySpan = (result: StatusResult): Span => [style[urgencyOf(result)], urgencyOf(result)];

const warningsIn = ({ assessment }: CheckedService): readonly Warning[] =>
  assessment.warnings.filter((warning) => !warning.minor && !isGoodNews(warning));

/**
 * Whether one line says enough about this service. A notice about a version does not count: it is the same for a whole
 * fleet, and `status SERVICE` shows it.
 */
export function isUneventful(result: StatusResult): boolean {
  if ("failed" in result || urgencyOf(result) !== "in sync") return false;
  const { assessment, target, unsent = [], readiness } = result;
  if (assessment.problems.length > 0 || target.policy.paused || unsent.length > 0) return false;
  const isReady = problemsIn(readiness).every((problem) => problem.result === "unsupported");
  return isReady && warningsIn(result).every(({ code }) => code === "version");
}

/**
 * Formats the status of all services, with a summary if there are several. `verbose` also shows the steady services in
 * full.
 */
export function fleetText(services: readonly StatusResult[], options: ScreenOptions = {}): readonly Line[] {
  const isFleet = services.length > 1;
  const blocks: (readonly Line[])[] = isFleet ? [[summary(services)]] : [];
  const briefLines: Line[] = [];
  for (const result of byUrgency(services)) {
    if ("failed" in result) blocks.push(failedText(result));
    else if (isFleet && !options.verbose && isUneventful(result)) briefLines.push(briefLine(result));
    else blocks.push(statusText(result, options));
  }
  if (briefLines.length > 0) blocks.push(briefLines);
  return blocks.flatMap((block) => [blank, ...block]).slice(1);
}

function briefLine(checked: CheckedService): Line {
  const notices = warningsIn(checked).length;
  return [
    ["bold", `${checked.seen.service} (${checked.plugin}): `],
    ["green", "in sync"],
    `, ${votersText(checked.seen.quorum)}`,
    ["yellow", notices === 0 ? "" : `, ${count(notices, "notice")} about its version`],
  ];
}

/** The summary line, such as "3 services: 1 quorum lost, 2 in sync". */
export function summary(services: readonly StatusResult[]): Line {
  const parts = URGENCY.flatMap((urgency) => {
    const total = services.filter((result) => urgencyOf(result) === urgency).length;
    return total === 0 ? [] : [[style[urgency], `${total} ${urgency}`] as const];
  });
  return [
    `${count(services.length, "service")}: `,
    ...parts.flatMap((part, index) => index === 0 ? [part] : [", ", part]),
  ];
}

const failedText = ({ service, failed }: { readonly service: string; readonly failed: string }) => [
  [["bold", `${service}: `], ["red", "could not be checked"]] as const,
  ...hang("  error  ", failed, "red"),
];

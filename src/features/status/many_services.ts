/**
 * `status` of many services: those that need an operator first, then one line for each healthy one, and a summary.
 *
 * @module
 */
import type { Warning } from "../../model/assessment.ts";
import { failedChanges } from "../../model/change_key.ts";
import { problemsIn } from "../../model/readiness.ts";
import { hang, type Line, type Span, type Style } from "../../report/lines.ts";
import type { ScreenOptions } from "../../report/first_screen.ts";
import { isGoodNews } from "../../report/warning_text.ts";
import type { CheckedService } from "./json_and_exit_code.ts";
import { brokenIn } from "./protections.ts";
import { statusText } from "./text.ts";
import { count, votersText } from "../../report/format.ts";

/** The result of a service's check, or why the check has failed. */
export type StatusResult = CheckedService | { readonly service: string; readonly failed: string };

/** The most urgent first. */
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
      // A change that has failed is not only pending.
      return failedChanges(memory ?? {}).length > 0 ? "failed" : unlessBroken("with changes pending");
    case "steady":
      return standing.length > 0 ? "with a problem" : unlessBroken("in sync");
  }
};

/** The most urgent first. Services of equal urgency keep their order. */
export const byUrgency = (services: readonly StatusResult[]): readonly StatusResult[] =>
  URGENCY.flatMap((urgency) => services.filter((one) => urgencyOf(one) === urgency));

export const nameOf = (one: StatusResult): string => "failed" in one ? one.service : one.seen.service;

/** Such as "quorum lost", in its style. */
export const urgencySpan = (one: StatusResult): Span => [style[urgencyOf(one)], urgencyOf(one)];

const warningsIn = ({ assessment }: CheckedService): readonly Warning[] =>
  assessment.warnings.filter((warning) => !warning.minor && !isGoodNews(warning));

/** One line says enough about it. A notice about a version is the same for a whole fleet, and `status SERVICE` shows it. */
export const isUneventful = (one: StatusResult): boolean =>
  "assessment" in one && one.assessment.problems.length === 0 && urgencyOf(one) === "in sync" &&
  !one.target.policy.paused && !one.unsent?.length &&
  problemsIn(one.readiness).every(({ result }) => result === "unsupported") &&
  warningsIn(one).every((n) => n.code === "version");

/** All services. A single service gets no summary. `verbose` also shows the steady ones in full. */
export function fleetText(services: readonly StatusResult[], options: ScreenOptions = {}): readonly Line[] {
  const sorted = byUrgency(services);
  const brief = (one: StatusResult): boolean => !options.verbose && services.length > 1 && isUneventful(one);
  const blocks = sorted.filter((one) => !brief(one)).flatMap((one): readonly Line[] => [
    ...("failed" in one ? failedText(one) : statusText(one, options)),
    [],
  ]);
  const lines = sorted.filter(brief).flatMap((one): readonly Line[] => {
    if ("failed" in one) return [];
    const { length } = warningsIn(one);
    return [[
      ["bold", `${one.seen.service} (${one.plugin}): `],
      ["green", "in sync"],
      `, ${votersText(one.seen.quorum)}`,
      ["yellow", length === 0 ? "" : `, ${count(length, "notice")} about its version`],
    ]];
  });
  const all = [...blocks, ...lines];
  if (services.length > 1) return [summary(services), [], ...(lines.length === 0 ? all.slice(0, -1) : all)];
  return all.slice(0, -1);
}

/** "3 services: 1 quorum lost, 2 in sync". */
export function summary(services: readonly StatusResult[]): Line {
  const parts = URGENCY.flatMap((urgency) => {
    const n = services.filter((one) => urgencyOf(one) === urgency).length;
    return n === 0 ? [] : [[style[urgency], `${n} ${urgency}`] as const];
  });
  return [`${count(services.length, "service")}: `, ...parts.flatMap((p, i) => i === 0 ? [p] : [", ", p])];
}

const failedText = ({ service, failed }: { readonly service: string; readonly failed: string }) => [
  [["bold", `${service}: `], ["red", "could not be checked"]] as const,
  ...hang("  error  ", failed, "red"),
];

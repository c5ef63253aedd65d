/**
 * `status` of many services: those that need people first, those that are well in a line each, and one line about all.
 *
 * @module
 */
import { outageOf } from "../../classify/outage.ts";
import { failedChanges } from "../../model/change_key.ts";
import { problemsIn } from "../../model/readiness.ts";
import { hang, type Line, type Style } from "../../report/lines.ts";
import { isWarning, noticesOf } from "../../report/warnings.ts";
import { type CheckedService, needsNobody } from "./json_and_exit_code.ts";
import { brokenIn } from "./protections.ts";
import { statusText } from "./text.ts";
import { dependableQuorum } from "../../rules/reports/dependable_quorum.ts";
import { count, votersText } from "../../report/format.ts";

/** What a look at a service came to; one that could not be made has failed. */
export type Glance = CheckedService | { readonly service: string; readonly failed: string };

/** From what needs a person most to what needs nobody. */
const URGENCY = [
  "quorum lost",
  "failed",
  "blocked",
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
  "with a broken protection": "yellow",
  waiting: "yellow",
  "with changes pending": "cyan",
  "in sync": "green",
};

const urgencyOf = (glance: Glance): Urgency => {
  if ("failed" in glance) return "failed";
  const { verdict, memory } = glance;
  if (outageOf(glance.seen, verdict) !== undefined) return "quorum lost";
  const unlessBroken = (calm: Urgency): Urgency =>
    brokenIn(glance).length > 0 ? "with a broken protection" : calm;
  switch (verdict.kind) {
    case "quorumLost":
      return "quorum lost";
    case "refused":
      return needsNobody(glance) ? unlessBroken("waiting") : "blocked";
    case "wait":
      return unlessBroken("waiting");
    case "change":
      // A change that has failed is not only pending.
      return failedChanges(memory ?? {}).length > 0 ? "failed" : unlessBroken("with changes pending");
    case "steady":
      return unlessBroken("in sync");
  }
};

/** Sorted by who needs people most; among equals in the order that they came in. */
export const byUrgency = (services: readonly Glance[]): readonly Glance[] =>
  URGENCY.flatMap((urgency) => services.filter((one) => urgencyOf(one) === urgency));

/** All services. One alone needs no line about all; `verbose` shows the steady ones in full as well. */
export function fleetText(services: readonly Glance[], verbose: boolean): readonly Line[] {
  const sorted = byUrgency(services);
  // A notice about a version is the same for a whole fleet: it is counted, and `status SERVICE` shows it.
  const brief = (one: Glance): boolean =>
    !verbose && services.length > 1 && "verdict" in one && urgencyOf(one) === "in sync" &&
    !one.target.policy.paused && !one.unsent?.length &&
    problemsIn(one.readiness).every(({ result }) => result === "unsupported") &&
    noticesOf(one.seen, one.target.policy).filter(isWarning).every((n) => n.code === "version");
  const blocks = sorted.filter((one) => !brief(one)).flatMap((one): readonly Line[] => [
    ...("failed" in one ? failedText(one) : statusText(one, verbose)),
    [],
  ]);
  const lines = sorted.filter(brief).flatMap((one): readonly Line[] => {
    if ("failed" in one) return [];
    const { length } = noticesOf(one.seen, one.target.policy).filter(isWarning);
    return [[
      ["bold", `${one.seen.service} (${one.plugin}): `],
      ["green", "in sync"],
      `, ${votersText(dependableQuorum(one.seen))}`,
      ["yellow", length === 0 ? "" : `, ${count(length, "notice")} about its version`],
    ]];
  });
  const all = [...blocks, ...lines];
  if (services.length > 1) return [summary(services), [], ...(lines.length === 0 ? all.slice(0, -1) : all)];
  return all.slice(0, -1);
}

/** "3 services: 1 quorum lost, 2 in sync". */
export function summary(services: readonly Glance[]): Line {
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

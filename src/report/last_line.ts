/**
 * The last line of a run: the situation, the margin, what helps, and the rule.
 *
 * @module
 */
import { headlineOf, isPause, marginOf, remedySentence, rulesOf } from "./headline.ts";
import { ASSESSED, type Event, type SideEffect } from "../model/runs/event.ts";
import type { Quorum } from "../model/quorum/quorum.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import { count } from "./format.ts";
import { duration } from "../model/text/duration.ts";
import type { Line } from "./lines.ts";
import { outOfSync } from "../model/problems/assessment.ts";
import { isAboutClients } from "../model/network/clients.ts";

type End = Extract<Event, { readonly event: "runEnded" }>;

/** What the run has reported before its end. */
export interface Course {
  readonly seen?: { readonly state: string; readonly quorum: Quorum };
  readonly refusals: readonly Refusal[];
  /** `recover` or `restore` has started a new cluster. */
  readonly recovered: boolean;
}

/** Whether the operator got what was asked for, a run stopped harmlessly, or something is wrong. */
export function resultOf({ outcome }: End, { recovered, refusals }: Course): "done" | "skipped" | "failed" {
  if (outcome === "steady" || outcome === "converged" || (recovered && outcome === "unfinished")) {
    return "done";
  }
  return outcome === "yielded" || (refusals.length > 0 && refusals.every(isPause)) ? "skipped" : "failed";
}

const sentences = (...all: readonly (string | undefined)[]): string =>
  all.flatMap((one) => one === undefined ? [] : ` ${one}`).join("");

const SIDE_EFFECTS: Readonly<Record<SideEffect, string>> = {
  publish: "the client addresses were published",
  hook: "a hook was run",
};

/** What a run has done that left the cluster as it was. */
export function unchangedText({ sideEffects = [] }: End): string {
  if (sideEffects.length === 0) return "Nothing was changed.";
  return `The cluster was not changed, but ${sideEffects.map((one) => SIDE_EFFECTS[one]).join(", and ")}.`;
}

/** The last line of a run. `explained` is true if earlier lines have already said why the run ends. */
export function lastLine(end: End, { seen, refusals, recovered }: Course, explained: boolean): Line {
  const { service, outcome, changed, ms } = end;
  const why = end.why === undefined || explained ? "" : `: ${end.why}`;
  const after = `${changed === 0 ? "" : `after ${count(changed, "change")} `}in ${duration(ms)}`;
  const problem = headlineOf(refusals);
  const remedy = refusals.map((r) => remedySentence(r, recovered)).find((one) => one !== undefined);
  const rules = refusals.length === 0 ? undefined : `(${rulesOf(refusals)})`;
  const clientWarning: Line = end[ASSESSED]?.assessment.standing.some(isAboutClients)
    ? [["yellow", `, but clients need attention: see \`quorate status ${service}\``]]
    : [];
  const unmet = outOfSync(end[ASSESSED]?.assessment);
  const settingsWarning: Line = unmet === undefined
    ? []
    : [["yellow", `, but ${unmet}: see \`quorate status ${service}\``]];
  if (recovered && outcome !== "quorumLost") {
    const next = nextAfterRecovery(end, refusals, why);
    return [
      ["green", `${service}: the cluster serves again.`],
      sentences(marginOf(seen), next, remedy, rules),
    ];
  }
  if (end.waiting !== undefined) {
    const done = changed === 0 ? "" : `${count(changed, "change")} made in ${duration(ms)}; `;
    return [["cyan", `${service}: ${done}${end.waiting}`], why, ...clientWarning];
  }
  switch (outcome) {
    case "steady":
      if (clientWarning.length > 0) {
        return [`${service}: nothing to change (${after})${why}`, ...clientWarning];
      }
      if (unmet !== undefined) return [`${service}: nothing to change (${after})${why}`, ...settingsWarning];
      return [["green", `${service}: in sync, nothing to do`], ` (${after})${why}`];
    case "converged":
      return [["green", `${service}: converged ${after}`], why, ...clientWarning, ...settingsWarning];
    case "yielded":
      return [`${service}: skipped, another run has the lock${why}`];
    case "failed":
      return [["red", `${service}: failed ${after}`], why];
    case "refused":
      return [
        ["yellow", `${service}: ${problem ?? "the change is blocked"}${why}.`],
        sentences(
          marginOf(seen),
          remedy,
          changed === 0 ? unchangedText(end) : `Stopped ${after}.`,
          rules,
        ),
      ];
    case "quorumLost":
      return [
        ["red", `${service}: the quorum is lost${why}.`],
        sentences(rules && `See the fix above. ${rules}`),
      ];
    case "unfinished":
      return problem === undefined
        ? [["yellow", `${service}: not finished ${after}`], `${why}; the next run continues`]
        : [
          ["yellow", `${service}: ${problem}.`],
          sentences(marginOf(seen), remedy, `Stopped ${after}.`, rules),
        ];
  }
}

function nextAfterRecovery({ outcome }: End, refusals: readonly Refusal[], why: string): string | undefined {
  if (outcome === "converged") return undefined;
  if (outcome === "failed") return `A later change failed${why}; \`quorate apply\` tries again.`;
  if (refusals.length === 0) return "Run `quorate apply` to add the other members.";
  return `Next: ${headlineOf(refusals) ?? "see the fix above"}.`;
}

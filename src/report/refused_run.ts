/**
 * The end of an `apply` that a rule has stopped: the first screen, and what the run has changed.
 *
 * @module
 */
import { duration } from "../model/text/duration.ts";
import { ASSESSED, type Event } from "../model/runs/event.ts";
import { restsOnDoubt } from "../model/problems/contradiction.ts";
import { isRefusal, keyOf, type Refusal } from "../model/problems/refusal.ts";
import { firstScreen, type ScreenOptions } from "./first_screen.ts";
import { count } from "./format.ts";
import { unchangedText } from "./last_line.ts";
import type { Line } from "./lines.ts";
import { acceptanceLines, refusalBlock } from "./refusal_text.ts";

/** Makes a filter for the lines of each event. It replaces the last refusals of a run, and its last line, with the first screen. */
export function endingInScreen(
  screen: ScreenOptions,
): (event: Event, lines: readonly Line[]) => readonly Line[] {
  // Only the next event shows whether a refusal ends the run, so its lines wait for that event.
  const waiting = new Map<
    string,
    { readonly lines: readonly Line[]; readonly refusals: readonly Refusal[] }
  >();
  return (event, lines) => {
    const key = `${event.service} ${event.run}`;
    const before = waiting.get(key);
    waiting.delete(key);
    if (event.event === "refused" || event.event === "quorumLost") {
      const refusals = event.event === "refused" ? event.refusals : [event.refusal];
      // A verbose log has every event, so it also lists each refusal with all of its advice.
      waiting.set(key, { lines: screen.verbose ? [] : lines, refusals });
      return screen.verbose ? lines : before?.lines ?? [];
    }
    if (before === undefined) return lines;
    return refusedRunLines(event, before.refusals, screen) ?? [...before.lines, ...lines];
  };
}

/** Undefined unless this event ends a run with an assessment of these refusals. */
function refusedRunLines(
  event: Event,
  refusals: readonly Refusal[],
  options: ScreenOptions,
): readonly Line[] | undefined {
  if (event.event !== "runEnded" || event.outcome === "failed") return undefined;
  const { [ASSESSED]: assessed, diagnoses, changed, ms } = event;
  const { problems = [] } = assessed?.assessment ?? {};
  const shown = problems.filter(isRefusal).map(keyOf);
  const others = refusals.filter((refusal) =>
    !shown.includes(keyOf(refusal)) && !restsOnDoubt(refusal, problems)
  );
  if (assessed === undefined || others.length === refusals.length) return undefined;
  return [
    ...firstScreen({ ...assessed, diagnoses }, options),
    ...options.verbose ? [] : refusalBlock(others),
    ...acceptanceLines(refusals),
    // A run that has no finished change may still have run some steps.
    [
      event.outcome === "refused" && changed === 0
        ? unchangedText(event)
        : `Stopped after ${changed === 0 ? "" : `${count(changed, "change")} in `}${duration(ms)}.`,
    ],
  ];
}

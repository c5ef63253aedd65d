/**
 * Writes the events of a run as lines of a trace.
 *
 * @module
 */
import type { Happening } from "../model/runs/event.ts";

/** The line of an event, unless the trace omits it. */
export const told = (happening: Happening): string | undefined => {
  switch (happening.event) {
    case "changeStarted":
      return `${happening.case} ${happening.subject}`;
    case "stepFailed":
      return `step ${happening.step.id} failed: ${happening.failure.what} ${happening.failure.output ?? ""}`;
    case "stepSkipped":
      return `step ${happening.step.id} skipped: ${happening.why}`;
    case "undone":
      return `undid ${happening.step}: ${happening.ok ? "done" : "not done"}, ${happening.detail}`;
    case "refused":
      return `refused: ${happening.refusals.map((r) => `${r.rule} ${r.evidence}`).join("; ")}`;
    case "quorumLost":
      return `quorum lost: ${happening.refusal.evidence}`;
    case "yielded":
      return `yields to ${happening.holder}`;
    case "runEnded":
      return `ends ${happening.outcome}, ${happening.changed} changed${
        happening.why === undefined ? "" : `: ${happening.why}`
      }`;
    default:
      return undefined;
  }
};

/**
 * Recognizes the failure of an async call that an author's file has not awaited, such as a `fetch` in a hook. Steps are computed
 * synchronously, so no step depends on that call, and the run can continue.
 *
 * @module
 */
import { stackSpot, textOfError } from "./source_positions.ts";

let hasCustomFiles = false;

/** Call this before an author's file runs. */
export function expectStrayRejections(): void {
  hasCustomFiles = true;
}

/** The warning for an unhandled rejection. Undefined if it is a defect of Quorate. */
export function strayRejectionText(reason: unknown): string | undefined {
  const own = stackSpot(reason);
  // The stack of a failed `fetch` names only the runtime. If Quorate had awaited the call, it would name Quorate's files.
  const namesQuorate = reason instanceof Error && /^\s+at .*file:\/\//m.test(reason.stack ?? "");
  if (own === undefined && (namesQuorate || !hasCustomFiles)) return undefined;
  const place = own === undefined ? "probably in a playbook or plugin" : `in ${own.path}:${own.spot.line}`;
  return `an async call ${place} failed, and nothing awaited it: ${textOfError(reason)}. ` +
    "Quorate calls these files many times, also with sample members, so do such work in a step";
}

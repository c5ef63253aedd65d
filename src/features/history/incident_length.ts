/**
 * Says how long an incident has lasted. It began at some time between two checks.
 *
 * @module
 */
import type { Incident } from "./types.ts";

/** The usual time between two scheduled checks, with their random delay. */
const USUAL_GAP_MS = 90_000;

/** Formats the length of an incident: "4.1s", or "4.1s to 3m" if the fault may have begun long before it was seen. */
export function incidentLength(
  { fromMs, toMs, lastHealthyMs = fromMs, planned }: Pick<
    Incident,
    "fromMs" | "toMs" | "lastHealthyMs" | "planned"
  >,
  format: (ms: number) => string,
): string {
  const seenMs = toMs - fromMs;
  const isUncertain = !planned && fromMs - lastHealthyMs > Math.max(seenMs, USUAL_GAP_MS);
  return isUncertain ? `${format(seenMs)} to ${format(toMs - lastHealthyMs)}` : format(seenMs);
}

/**
 * The progress of a step that copies data, as text.
 *
 * @module
 */
import type { Happening } from "../model/event.ts";
import { bytes } from "./format.ts";
import { duration } from "../model/duration.ts";

/** The amount, the rate, and the time left if the total is known. */
export function progressText(e: Extract<Happening, { event: "stepProgress" }>): string {
  const rate = `${bytes(e.bytesPerSecond)}/s`;
  if (e.totalBytes === undefined) return `${bytes(e.bytes)}, ${rate}`;
  const seconds = Math.ceil((e.totalBytes - e.bytes) / e.bytesPerSecond);
  const left = seconds > 0 && Number.isFinite(seconds) ? `, ${duration(1000 * seconds)} left` : "";
  return `${bytes(e.bytes)} of ${bytes(e.totalBytes)}, ${rate}${left}`;
}

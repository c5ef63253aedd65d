/**
 * The progress of a step that copies data, as text.
 *
 * @module
 */
import type { Happening } from "../model/runs/event.ts";
import { bytes } from "./format.ts";
import { duration } from "../model/text/duration.ts";

/** The amount, the rate, and the time left if the total is known. */
export function progressText(progress: Extract<Happening, { event: "stepProgress" }>): string {
  const rate = `${bytes(progress.bytesPerSecond)}/s`;
  if (progress.totalBytes === undefined) return `${bytes(progress.bytes)}, ${rate}`;
  const seconds = Math.ceil((progress.totalBytes - progress.bytes) / progress.bytesPerSecond);
  const left = seconds > 0 && Number.isFinite(seconds) ? `, ${duration(1000 * seconds)} left` : "";
  return `${bytes(progress.bytes)} of ${bytes(progress.totalBytes)}, ${rate}${left}`;
}

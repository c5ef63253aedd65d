/**
 * Reads the line `history` of a latch, which is a JSON object.
 *
 * @module
 */
import { isCounter, type LatchHistory } from "../model/history/position.ts";

/** Parses the line `history`. A line that is damaged, or belongs to another cluster than the latch, counts as missing. */
export function readHistory(line: string | undefined, clusterId: string): LatchHistory | undefined {
  if (line === undefined) return undefined;
  try {
    const history: unknown = JSON.parse(line);
    return isHistory(history) && history.clusterId === clusterId ? history : undefined;
  } catch {
    return undefined;
  }
}

function isHistory(value: unknown): value is LatchHistory {
  const { position, atMs, acceptance, removed, served }: Readonly<Record<string, unknown>> = Object(value);
  const hasPosition = typeof position === "object" && position !== null &&
    Object.values(position).every(isCounter);
  const hasIds = [removed, served].every((ids) =>
    Array.isArray(ids) && ids.every((id) => typeof id === "string")
  );
  return hasPosition && hasIds && Number.isSafeInteger(atMs) && Number.isSafeInteger(acceptance);
}

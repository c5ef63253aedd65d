/**
 * Reads the line `history` of a latch, which is a JSON object.
 *
 * @module
 */
import { isCounter, type LatchHistory } from "../model/position.ts";

/** A damaged line counts as missing, so it proves nothing. So does that of another cluster than the latch's. */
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

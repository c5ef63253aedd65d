/**
 * Reads from a node check on which path and file system the data and the log are stored.
 *
 * @module
 */
import type { DataPlace } from "../model/facts/node.ts";
import { outputOf } from "../playbook/checks/answers.ts";
import type { Asks } from "../playbook/contract/plugin.ts";
import { memoryType } from "./disk_and_clock.ts";
import type { FoundPlace } from "./mount_proof.ts";

/** The answers about a separate log directory have the prefix `log-`. */
type AnswerPrefix = "" | "log-";

export function placeOf(asks: Asks, prefix: AnswerPrefix = ""): DataPlace | undefined {
  const dataPath = outputOf(asks[`${prefix}path`]) ?? "";
  const fsId = outputOf(asks[`${prefix}disk-free`])?.split(" ")[0] ?? "";
  return dataPath.startsWith("/") && /^[0-9a-f]+$/.test(fsId) ? { dataPath, fsId } : undefined;
}

/** Adds what `look_place` reports about the mount of an empty directory to its location. */
export function foundPlace(
  place: DataPlace,
  asks: Asks,
  bootedMs: number | undefined,
  prefix: AnswerPrefix = "",
): FoundPlace {
  const lines = outputOf(asks[`${prefix}disk-place`])?.split("\n") ?? [];
  const valueOf = (key: string): string | undefined =>
    lines.find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1) || undefined;
  const mount = valueOf("mount");
  const fsUuid = valueOf("fsUuid");
  // The answer has four times: the creation and last change of the file system, and then the same two for the mark.
  const [createdSeconds = NaN, , , markedSeconds = NaN] = valueOf("times")?.split(" ").map(Number) ?? [];
  return {
    ...place,
    ...mount && { mount },
    ...fsUuid && { fsUuid },
    attached: valueOf("attached")?.split(" ") ?? [],
    isNewer: createdSeconds > markedSeconds,
    sameBoot: bootedMs !== undefined && markedSeconds * 1000 > bootedMs,
    holdsMark: valueOf("holdsMark") === "yes",
    inMemory: memoryType(asks[`${prefix}disk-free`]) !== undefined,
  };
}

/**
 * Removes trailing slashes. It uses a loop, because a regular expression could take quadratic time on a path that a
 * node supplies.
 */
export function withoutFinalSlashes(path: string): string {
  let end = path.length;
  while (end > 1 && path[end - 1] === "/") end--;
  return path.slice(0, end);
}

/**
 * Reads the history of a service from the state directory.
 *
 * @module
 */
import * as v from "valibot";
import { servicePaths, statePaths } from "../../state/paths.ts";
import { reasonOf, StateError } from "../../state/state_error.ts";
import { readLastCheck, ROTATION } from "./files.ts";
import { type HistoryRecord, recordSchema } from "./record.ts";
import { replay } from "./replay.ts";
import type { History } from "./types.ts";

interface Wanted {
  readonly sinceMs?: number | undefined;
  readonly nowMs: number;
  /** Leaves out the backups that succeeded, which are most of the records. */
  readonly withoutBackups?: true;
}

/**
 * Reads a service's history. The period begins at `sinceMs`, or at the first record if that is later, and ends at
 * `nowMs`. Damaged lines are skipped. Throws a StateError if the files cannot be read.
 */
export async function readHistory(
  dir: string,
  service: string,
  { sinceMs = -Infinity, nowMs, withoutBackups }: Wanted,
): Promise<History> {
  const base = servicePaths(dir, service).history;
  const last = readLastCheck(dir, service);
  let records: readonly HistoryRecord[] = [];
  // An incident that began before the period is read from its start.
  const isQuietBefore = (one: HistoryRecord): boolean =>
    one.kind === "check" && Date.parse(one.time) <= sinceMs && one.state === "held" &&
    one.members.length >= one.desired && one.members.every(({ health }) => health === "healthy");
  for (let age = 0; age <= ROTATION.keep && !records.some(isQuietBefore); age++) {
    const path = age === 0 ? base : `${base}.${age}`;
    const text = await Deno.readTextFile(path).catch((error) => ifMissing(path, error, ""));
    records = [
      ...text.split("\n").flatMap((line) => recordsIn(line, withoutBackups ? Infinity : sinceMs)),
      ...records,
    ];
  }
  return replay(service, records, last, { sinceMs, nowMs });
}

/** The names of the services that have a history, sorted. */
export async function recordedServices(dir: string): Promise<readonly string[]> {
  const folder = statePaths(dir).histories;
  const files = await Array.fromAsync(Deno.readDir(folder)).catch((error) => ifMissing(folder, error, []));
  const names = files.flatMap(({ name }) =>
    /^((?:[^%]|%[0-7][0-9A-F])+)\.jsonl(?:\.\d+)?$/.exec(name)?.[1] ?? []
  );
  return [...new Set(names.map(decodeURIComponent))].toSorted();
}

function ifMissing<T>(path: string, error: unknown, empty: T): T {
  if (error instanceof Deno.errors.NotFound) return empty;
  throw new StateError(`Cannot read the history ${path}: ${reasonOf(error, "read")}`);
}

function recordsIn(line: string, backupsSinceMs: number): readonly HistoryRecord[] {
  try {
    const value = JSON.parse(line);
    // Validation costs more than parsing, so an unwanted backup is dropped first.
    const isUnwanted = value.backup && !value.failed && Date.parse(value.time) < backupsSinceMs;
    return isUnwanted ? [] : [v.parse(recordSchema, value)];
  } catch {
    return [];
  }
}

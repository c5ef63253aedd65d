/**
 * Writes the history of a service, and its last check. Nothing here waits for a lock or for the disk, so no other process can delay
 * a repair. Processes that write at once can only cause a repeated record.
 *
 * @module
 */
import { dirname } from "node:path";
import * as v from "valibot";
import { appendLine, type JournalRotation, sizeOf } from "../../state/journal.ts";
import { servicePaths } from "../../state/paths.ts";
import { type HistoryRecord, type LastCheck, lastCheckSchema } from "./record.ts";

export const ROTATION: JournalRotation = { maxBytes: 1024 * 1024, keep: 7 };

/** Reads the last check. The result is empty if the file is missing, damaged or unreadable. */
export function readLastCheck(dir: string, service: string): LastCheck {
  try {
    const [line = ""] = Deno.readTextFileSync(servicePaths(dir, service).lastCheck).split("\n", 1);
    return v.parse(lastCheckSchema, JSON.parse(line));
  } catch {
    return {};
  }
}

export interface Update {
  readonly records?: readonly HistoryRecord[];
  readonly last?: LastCheck;
}

/**
 * Appends the records that `decide` returns. `isCurrent` is true if the history ends with the state in `last`. Throws
 * the file system's error. The last check then stays unchanged, so that the time without records is shown as unknown.
 */
export function updateHistory(
  dir: string,
  service: string,
  decide: (last: LastCheck, isCurrent: boolean) => Update,
  rotation: JournalRotation = ROTATION,
): void {
  const paths = servicePaths(dir, service);
  const before = readLastCheck(dir, service);
  let bytes = sizeOf(paths.history);
  const isCurrent = before.bytes === bytes;
  const { records = [], last } = decide(before, isCurrent);
  if (records.length === 0 && last === undefined) return;
  for (const record of records) bytes += appendLine(paths.history, JSON.stringify(record), rotation);
  const isKnown = isCurrent || records.some(({ kind }) => kind === "check");
  overwrite(paths.lastCheck, JSON.stringify({ ...before, ...last, bytes: isKnown ? bytes : undefined }));
}

/**
 * Overwrites the file in place with one write, which works even on a full disk. Anything after the first line is left
 * over from a longer line.
 */
function overwrite(path: string, line: string): void {
  const open = (): Deno.FsFile => Deno.openSync(path, { write: true, create: true, mode: 0o600 });
  const created = (): Deno.FsFile => {
    Deno.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    return open();
  };
  using file = sizeOf(path) > 0 ? open() : created();
  file.writeSync(new TextEncoder().encode(`${line}\n`));
}

/**
 * Follows the new events of the journal, across rotations by any tool.
 *
 * @module
 */
import type { Event } from "../model/runs/event.ts";
import {
  type Damaged,
  type EventFilter,
  eventOf,
  filesIn,
  matchesFilter,
  piecesIn,
  unreadable,
} from "./journal_files.ts";

/**
 * Yields each new event until `stop` aborts. No event is missed, even if several files are rotated between two polls.
 * `tick` waits until the next poll.
 */
export async function* followJournal(
  dir: string,
  filter: EventFilter,
  stop: AbortSignal,
  tick: () => Promise<void>,
): AsyncGenerator<Event | Damaged> {
  let open = await openLast(dir);
  try {
    while (!stop.aborted) {
      // The files are listed before the read, so a rotation in between is handled by the next poll.
      const files = await filesIn(dir);
      if (open !== undefined) yield* readNewLines(open, filter);
      const next = await openNext(files, open);
      if (next === undefined) await tick();
      else {
        // A process that had the file open during the rotation may have written one more line.
        if (open !== undefined) yield* readNewLines(open, filter);
        open?.file.close();
        open = next;
      }
    }
  } finally {
    open?.file.close();
  }
}

/** A file of the journal that is being read. */
interface OpenFile {
  readonly file: Deno.FsFile;
  readonly path: string;
  readonly inode: number | null;
  /** The number of complete lines that were read. */
  lines: number;
  /** The beginning of a line that has no end yet. */
  rest: Uint8Array;
}

async function openAt(path: string | undefined): Promise<OpenFile | undefined> {
  if (path === undefined) return undefined;
  try {
    const file = await Deno.open(path);
    return { file, path, inode: (await file.stat()).ino, lines: 0, rest: new Uint8Array() };
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw unreadable(path, error);
  }
}

/** Opens the newest file, at its end. */
async function openLast(dir: string): Promise<OpenFile | undefined> {
  const [newest] = await filesIn(dir);
  const last = await openAt(newest);
  if (last === undefined) return undefined;
  last.lines = (await piecesIn(last.file)).lines;
  return last;
}

/** Opens the next newer file. Undefined if the open file is the newest. `files` is sorted newest first. */
async function openNext(files: readonly string[], open: OpenFile | undefined): Promise<OpenFile | undefined> {
  for (const [age, path] of open === undefined ? [] : files.entries()) {
    const inode = await Deno.stat(path).then((info) => info.ino, () => null);
    if (inode === open?.inode) return await openAt(files[age - 1]);
  }
  // No file is open yet, or it was deleted. So reading continues with the oldest remaining file.
  return await openAt(files.at(-1));
}

async function* readNewLines(
  open: OpenFile,
  filter: EventFilter,
): AsyncGenerator<Event | Damaged> {
  const piece = new Uint8Array(65_536);
  for (let n = await open.file.read(piece); n !== null; n = await open.file.read(piece)) {
    const bytes = new Uint8Array(open.rest.length + n);
    bytes.set(open.rest);
    bytes.set(piece.subarray(0, n), open.rest.length);
    const end = bytes.lastIndexOf(0x0a) + 1;
    open.rest = bytes.subarray(end);
    if (end === 0) continue;
    for (const line of new TextDecoder().decode(bytes.subarray(0, end - 1)).split("\n")) {
      open.lines++;
      const event = line === "" ? undefined : eventOf(line);
      if (event !== undefined && matchesFilter(event, filter)) yield event;
      else if (event === undefined && line !== "") yield { path: open.path, line: open.lines };
    }
  }
}

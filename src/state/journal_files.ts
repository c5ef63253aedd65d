/**
 * Lists the files of the journal, and reads their lines. Includes rotated files, whichever tool rotated them.
 *
 * @module
 */
import type { Event } from "../model/runs/event.ts";
import { statePaths } from "./paths.ts";
import { reasonOf, StateError } from "./state_error.ts";

/** A damaged line of the journal, which holds no event. Line numbers start at 1. */
export interface Damaged {
  readonly path: string;
  readonly line: number;
}

export interface EventFilter {
  readonly service?: string;
  /** A prefix of the run's id. */
  readonly run?: string;
}

export const matchesFilter = (event: Event, { service, run }: EventFilter): boolean =>
  (service === undefined || event.service === service) && (run === undefined || event.run.startsWith(run));

export const unreadable = (path: string, error: unknown): StateError =>
  new StateError(`Cannot read the journal ${path}: ${reasonOf(error, "read")}`);

/** The files of the journal, the newest first. */
export async function filesIn(dir: string): Promise<readonly string[]> {
  const base = statePaths(dir).journal;
  const paths: string[] = [];
  for (let n = 0;; n++) {
    const path = n === 0 ? base : `${base}.${n}`;
    const there = await Deno.stat(path).then(() => true, (error) => {
      if (error instanceof Deno.errors.NotFound) return false;
      throw unreadable(path, error);
    });
    // Right after a rotation there is no current file yet.
    if (there) paths.push(path);
    else if (n > 0) return paths;
  }
}

const PIECE_BYTES = 1024 ** 2;

/** A range of whole lines. `line` is the number of its first one. */
interface LineRange {
  readonly start: number;
  readonly end: number;
  readonly line: number;
}

/** Reads a file to its end, and divides it into ranges of a bounded size. `lines` counts its complete lines. */
export async function piecesIn(
  file: Deno.FsFile,
): Promise<{ readonly ranges: readonly LineRange[]; readonly lines: number }> {
  const ranges: LineRange[] = [];
  const buffer = new Uint8Array(PIECE_BYTES);
  let next = { start: 0, line: 1 };
  let size = 0;
  for (let length = await file.read(buffer); length !== null; length = await file.read(buffer)) {
    const bytes = buffer.subarray(0, length);
    let { start: end, line } = next;
    for (let at = bytes.indexOf(0x0a); at >= 0; at = bytes.indexOf(0x0a, at + 1)) {
      end = size + at + 1;
      line++;
    }
    ranges.push({ ...next, end });
    next = { start: end, line };
    size += length;
  }
  return { ranges: [...ranges, { ...next, end: size }], lines: next.line - 1 };
}

/** Consecutive lines of a file. `line` is the number of the first one. */
export interface JournalPiece extends Damaged {
  readonly lines: readonly string[];
}

/** Reads one piece. It returns the same lines each time, also after a rotation. */
export type PieceReader = () => Promise<JournalPiece>;

/**
 * Yields the whole journal in pieces, the newest piece first. A file that a rotation has removed meanwhile is skipped. The
 * files stay open until `openFiles` is disposed.
 */
export async function* piecesBackwards(dir: string, openFiles: DisposableStack): AsyncGenerator<PieceReader> {
  for (const path of await filesIn(dir)) {
    try {
      const file = openFiles.use(await Deno.open(path));
      for (const range of (await piecesIn(file)).ranges.toReversed()) {
        yield () => readPiece(path, file, range);
      }
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw unreadable(path, error);
    }
  }
}

async function readPiece(
  path: string,
  file: Deno.FsFile,
  { start, end, line }: LineRange,
): Promise<JournalPiece> {
  try {
    const bytes = new Uint8Array(end - start);
    await file.seek(start, Deno.SeekMode.Start);
    const length = await file.read(bytes) ?? 0;
    return { path, line, lines: new TextDecoder().decode(bytes.subarray(0, length)).split("\n") };
  } catch (error) {
    throw unreadable(path, error);
  }
}

export function eventOf(line: string): Event | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return isEvent(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Checks only the four fields that every event has, because only Quorate writes the journal. */
function isEvent(value: unknown): value is Event {
  if (typeof value !== "object" || value === null) return false;
  const fields = new Map<string, unknown>(Object.entries(value));
  return ["time", "run", "service", "event"].every((name) => typeof fields.get(name) === "string");
}

/**
 * Reads past runs from the journal, and follows new events. Includes rotated files, whichever tool rotated them.
 *
 * @module
 */
import type { Event } from "../model/event.ts";
import { reasonOf, StateError } from "./state_error.ts";
import { statePaths } from "./paths.ts";

/** The events of one service in one run, in order. Without a `runEnded`, the run is still active, or was killed. */
export interface JournalRun {
  readonly run: string;
  readonly service: string;
  readonly events: readonly Event[];
  /** If earlier runs had the same result: when the first of them began, as far back as the journal was read. */
  readonly since?: string;
  /** Only with `since`: how many runs were merged into this one. */
  readonly count?: number;
}

/** A key for the result of a run. Undefined if the run must not be merged with others. */
type Gist = (events: readonly Event[]) => string | undefined;

interface JournalFilter {
  readonly service?: string;
  /** A prefix of the run's id. */
  readonly run?: string;
  /** The maximum number of runs. The newest are returned. */
  readonly runs: number;
  /** Only the runs with an event at or after this time, in milliseconds since 1970. */
  readonly sinceMs?: number;
  /** Consecutive runs of a service with the same key are merged into the newest of them. */
  readonly gist?: Gist;
}

/** A damaged line of the journal, which holds no event. Line numbers start at 1. */
export interface Damaged {
  readonly path: string;
  readonly line: number;
}

/**
 * Reads the newest runs, and returns them oldest first. Damaged lines are skipped, and listed in `damaged`. Throws a
 * StateError if the files cannot be read.
 */
export async function readJournal(
  dir: string,
  filter: JournalFilter,
): Promise<{ readonly runs: readonly JournalRun[]; readonly damaged: readonly Damaged[] }> {
  let runs = new Map<string, { run: string; service: string; events: Event[] }>();
  const damaged: Damaged[] = [];
  const { sinceMs } = filter;
  const isRecent = ({ events }: JournalRun): boolean =>
    sinceMs === undefined || Date.parse(events.at(-1)?.time ?? "") >= sinceMs;
  const wanted = (): readonly JournalRun[] => mergeRepeats(runs.values().filter(isRecent), filter.gist);
  // Reads from the newest file backwards. It needs one run more than the limit, because the oldest may be incomplete.
  for (const path of await filesIn(dir)) {
    const older: typeof runs = new Map();
    for (const [at, line] of (await readText(path)).split("\n").entries()) {
      if (line === "") continue;
      const event = eventOf(line);
      if (event === undefined) damaged.push({ path, line: at + 1 });
      if (event === undefined || !matchesFilter(event, filter)) continue;
      const key = `${event.run} ${event.service}`;
      const run = older.get(key) ?? { run: event.run, service: event.service, events: [] };
      run.events.push(event);
      older.set(key, run);
    }
    for (const [key, run] of runs) {
      const begun = older.get(key);
      if (begun === undefined) older.set(key, run);
      else begun.events.push(...run.events);
    }
    runs = older;
    if (wanted().length > filter.runs || !runs.values().every(isRecent)) break;
  }
  return { runs: wanted().slice(-filter.runs), damaged };
}

function mergeRepeats(runs: Iterable<JournalRun>, gist: Gist = () => undefined): readonly JournalRun[] {
  const newest = new Map<string, { readonly run: JournalRun; readonly key: string | undefined }>();
  const kept = new Set<JournalRun>();
  for (const run of runs) {
    const key = gist(run.events);
    const before = newest.get(run.service);
    const same = key !== undefined && before?.key === key ? before.run : undefined;
    if (same !== undefined) kept.delete(same);
    const one = same === undefined
      ? run
      : { ...run, since: same.since ?? same.events[0]?.time ?? "", count: (same.count ?? 1) + 1 };
    kept.add(one);
    newest.set(run.service, { run: one, key });
  }
  return [...kept];
}

const matchesFilter = (event: Event, { service, run }: Pick<JournalFilter, "service" | "run">): boolean =>
  (service === undefined || event.service === service) && (run === undefined || event.run.startsWith(run));

/**
 * Yields each new event until `stop` aborts. No event is missed, even if several files are rotated between two polls.
 * `tick` waits until the next poll.
 */
export async function* followJournal(
  dir: string,
  filter: Pick<JournalFilter, "service" | "run">,
  stop: AbortSignal,
  tick: () => Promise<void>,
): AsyncGenerator<Event | Damaged> {
  let open = await openLast(dir);
  if (open !== undefined) await open.file.seek(0, Deno.SeekMode.End);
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

const unreadable = (path: string, error: unknown): StateError =>
  new StateError(`Cannot read the journal ${path}: ${reasonOf(error, "read")}`);

async function openLast(dir: string): Promise<OpenFile | undefined> {
  const [newest] = await filesIn(dir);
  const last = await openAt(newest);
  if (last === undefined) return undefined;
  last.lines = (await readText(last.path)).split("\n").length - 1;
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
  filter: Pick<JournalFilter, "service" | "run">,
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

/** The files of the journal, the newest first. */
async function filesIn(dir: string): Promise<readonly string[]> {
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

/** Reads a journal file. The text is empty if a rotation has removed the file since it was listed. */
const readText = (path: string): Promise<string> =>
  Deno.readTextFile(path).catch((error) => {
    if (error instanceof Deno.errors.NotFound) return "";
    throw unreadable(path, error);
  });

function eventOf(line: string): Event | undefined {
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

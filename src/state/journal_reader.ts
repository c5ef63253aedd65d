/**
 * Reads past runs from the journal. It holds only one piece of a file, and the runs that it will return.
 *
 * @module
 */
import type { Event } from "../model/runs/event.ts";
import {
  type Damaged,
  type EventFilter,
  eventOf,
  type JournalPiece,
  matchesFilter,
  type PieceReader,
  piecesBackwards,
} from "./journal_files.ts";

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

interface JournalFilter extends EventFilter {
  /** The maximum number of runs. The newest are returned. */
  readonly runs: number;
  /** Only the runs with an event at or after this time, in milliseconds since 1970. */
  readonly sinceMs?: number;
  /** Consecutive runs of a service with the same key are merged into the newest of them. */
  readonly gist?: Gist;
}

interface JournalPart {
  readonly runs: readonly JournalRun[];
  readonly damaged: readonly Damaged[];
}

const reachesInto = (sinceMs: number | undefined, events: readonly Event[]): boolean =>
  sinceMs === undefined || Date.parse(events.at(-1)?.time ?? "") >= sinceMs;

/**
 * Reads the newest runs, and returns them oldest first. Damaged lines are skipped, and listed in `damaged`. Throws a
 * StateError if the files cannot be read.
 */
export async function readJournal(
  dir: string,
  filter: JournalFilter,
): Promise<JournalPart> {
  const { sinceMs, gist } = filter;
  const isRecent = ({ events }: Pick<JournalRun, "events">): boolean => reachesInto(sinceMs, events);
  // A run whose start has not been read yet may still get events, so it is merged only at the end. An earlier run than
  // `sinceMs` must not be counted.
  const gistIfWhole: Gist = (events) =>
    events[0]?.event === "runStarted" && isRecent({ events }) ? gist?.(events) : undefined;
  let runs: readonly JournalRun[] = [];
  let damaged: readonly Damaged[] = [];
  using openFiles = new DisposableStack();
  for await (const read of piecesBackwards(dir, openFiles)) {
    const older = runsIn(await read(), filter);
    damaged = [...older.damaged, ...damaged];
    runs = mergeRepeats(joined(older.runs, runs), gistIfWhole);
    // It needs one run more than the limit, because the oldest may be incomplete.
    const whole = runs.filter(({ events }) => gist === undefined || events[0]?.event === "runStarted");
    if (whole.length > filter.runs || !runs.every(isRecent)) break;
  }
  return { runs: mergeRepeats(runs.filter(isRecent), gist).slice(-filter.runs), damaged };
}

/**
 * Yields all runs since a time in parts, the oldest first, so that memory does not grow with their number. A first pass goes back
 * to the start of the period, and notes which runs continue in a later piece. The second pass holds back only those runs, and the
 * ones that began after them.
 */
export async function* runsSince(
  dir: string,
  filter: EventFilter,
  sinceMs: number,
): AsyncGenerator<JournalPart> {
  using openFiles = new DisposableStack();
  const pieces: { readonly read: PieceReader; readonly continuing: ReadonlySet<string> }[] = [];
  const withoutStart = new Set<string>();
  for await (const read of piecesBackwards(dir, openFiles)) {
    const continuing = new Set(withoutStart);
    pieces.unshift({ read, continuing });
    const { runs } = runsIn(await read(), filter);
    if (runs.some((run) => !continuing.has(keyOf(run)) && !reachesInto(sinceMs, run.events))) break;
    for (const run of runs) {
      if (run.events[0]?.event === "runStarted") withoutStart.delete(keyOf(run));
      else withoutStart.add(keyOf(run));
    }
  }
  let heldBack: readonly JournalRun[] = [];
  for (const { read, continuing } of pieces) {
    const { runs, damaged } = runsIn(await read(), filter);
    const all = joined(heldBack, runs);
    const firstOpen = all.findIndex((run) => continuing.has(keyOf(run)));
    const whole = firstOpen < 0 ? all : all.slice(0, firstOpen);
    heldBack = all.slice(whole.length);
    yield { runs: whole.filter(({ events }) => reachesInto(sinceMs, events)), damaged };
  }
}

const keyOf = ({ run, service }: Pick<JournalRun, "run" | "service">): string => `${run} ${service}`;

function runsIn(
  { path, line, lines }: JournalPiece,
  filter: EventFilter,
): JournalPart {
  const runs = new Map<string, JournalRun & { readonly events: Event[] }>();
  const damaged: Damaged[] = [];
  for (const [index, text] of lines.entries()) {
    if (text === "") continue;
    const event = eventOf(text);
    if (event === undefined) damaged.push({ path, line: line + index });
    if (event === undefined || !matchesFilter(event, filter)) continue;
    runs.getOrInsert(keyOf(event), { run: event.run, service: event.service, events: [] }).events.push(event);
  }
  return { runs: [...runs.values()], damaged };
}

/** The runs of both lists, in the order of their start. A run may begin in one list, and continue in the other. */
function joined(older: readonly JournalRun[], newer: readonly JournalRun[]): readonly JournalRun[] {
  const all = new Map(older.map((run) => [keyOf(run), run]));
  for (const run of newer) {
    const begun = all.get(keyOf(run));
    all.set(keyOf(run), begun === undefined ? run : { ...run, events: [...begun.events, ...run.events] });
  }
  return [...all.values()];
}

function mergeRepeats(runs: Iterable<JournalRun>, gist: Gist = () => undefined): readonly JournalRun[] {
  const newest = new Map<string, { readonly run: JournalRun; readonly key: string | undefined }>();
  const kept = new Set<JournalRun>();
  for (const run of runs) {
    const key = gist(run.events);
    const before = newest.get(run.service);
    const same = key !== undefined && before?.key === key ? before.run : undefined;
    if (same !== undefined) kept.delete(same);
    const one = same === undefined ? run : {
      ...run,
      since: same.since ?? same.events[0]?.time ?? "",
      count: (same.count ?? 1) + (run.count ?? 1),
    };
    kept.add(one);
    newest.set(run.service, { run: one, key });
  }
  return [...kept];
}

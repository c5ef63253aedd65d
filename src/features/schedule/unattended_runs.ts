/**
 * Recognizes a scheduler that Quorate has not installed, such as a user's crontab, by the times at which it starts `apply`.
 *
 * Each config path, with the services that its command line names, has one record. So two crontab lines do not disturb each
 * other's rhythm. A run holds a shared lock on its record, and sets the file's time when it ends. Only reports read the
 * records, so they are written in place, and not flushed.
 *
 * If such runs stop, no incident begins, because the operator may have removed the scheduler. The heartbeat covers
 * that.
 *
 * A scheduler is recognized after three runs without a terminal, at even intervals and over at least 90 s. It is no
 * longer reported once two runs in a row are missing.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import * as v from "valibot";
import { statePaths } from "../../state/paths.ts";
import { parseRecord } from "../../state/record.ts";

const recordSchema = v.object({
  /** The services of the newest run, with the absolute paths of their config files. */
  services: v.array(v.object({ config: v.string(), service: v.string() })),
  /** When the newest runs have started, oldest first. */
  startsMs: v.array(v.number()),
});
type RunsRecord = v.InferOutput<typeof recordSchema>;
type Services = RunsRecord["services"];

const KEPT_STARTS = 32;
/** A script that runs `apply` a few times in a row is over sooner than this. */
const SHORTEST_SCHEDULE_MS = 90_000;
/** A scheduler may skip its starts during a long repair, so a rhythm counts for this long after it was last seen. */
const LONG_RUN_MS = 2 * 3_600_000;
const UNUSED_RECORD_MS = 30 * 86_400_000;

/**
 * Records the start of a run without a terminal. Dispose the result at its end. `selection` is what its command line selects.
 * A state directory that cannot be written is ignored, because the run itself reports that.
 */
export function recordUnattendedRun(
  dir: string,
  selection: readonly string[],
  services: Services,
  startMs: number,
): Disposable | undefined {
  const folder = statePaths(dir).unattendedRuns;
  const name = createHash("sha256").update(JSON.stringify(selection)).digest("hex").slice(0, 16);
  const path = join(folder, `${name}.json`);
  try {
    using opened = new DisposableStack();
    Deno.mkdirSync(folder, { recursive: true, mode: 0o700 });
    const file = opened.use(Deno.openSync(path, { read: true, write: true, create: true, mode: 0o600 }));
    file.tryLockSync(false);
    const earlier = parseRecord(recordSchema, Deno.readTextFileSync(path))?.startsMs ?? [];
    const startsMs = [...earlier, Math.round(startMs)].slice(-KEPT_STARTS);
    file.truncateSync(file.writeSync(new TextEncoder().encode(JSON.stringify({ services, startsMs }))));
    if (earlier.length === 0) removeUnused(folder);
    opened.defer(() => touch(file));
    return opened.move();
  } catch {
    return undefined;
  }
}

function touch(file: Deno.FsFile): void {
  try {
    file.utimeSync(new Date(), new Date());
  } catch { /* The file keeps the time of the run's start. */ }
}

/** A pipeline may check the config out at another path for each run, which would add records without end. */
function removeUnused(folder: string): void {
  for (const { name } of Deno.readDirSync(folder)) {
    const path = join(folder, name);
    if (Date.now() - Number(Deno.statSync(path).mtime) > UNUSED_RECORD_MS) Deno.removeSync(path);
  }
}

/** A schedule that the recorded runs show. */
export interface ObservedSchedule {
  readonly services: Services;
  readonly everyMs: number;
  readonly lastStartMs: number;
  /** False if the runs have stopped. */
  readonly isActive: boolean;
}

/** The schedules in the state directory `dir`, the one with the newest run first. A record that cannot be read shows none. */
export function observedSchedules(dir: string, nowMs: number): readonly ObservedSchedule[] {
  const folder = statePaths(dir).unattendedRuns;
  const names = orNone(() => [...Deno.readDirSync(folder)].map(({ name }) => name));
  return names.flatMap((name) => orNone(() => scheduleIn(join(folder, name), nowMs)))
    .sort((first, second) => second.lastStartMs - first.lastStartMs);
}

/** The schedule that applies this service: an active one, or else the one that stopped last. `config` is absolute. */
export function observedScheduleOf(
  dir: string,
  { config, service }: Services[number],
  nowMs: number,
): ObservedSchedule | undefined {
  const schedules = observedSchedules(dir, nowMs)
    .filter(({ services }) => services.some((one) => one.config === config && one.service === service));
  return schedules.find(({ isActive }) => isActive) ?? schedules[0];
}

function orNone<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read();
  } catch {
    return [];
  }
}

/** The last text of each record, parsed. A record lists all services, and a report reads it for each of them. */
const parsed = new Map<string, { readonly text: string; readonly record: RunsRecord | undefined }>();

function recordAt(path: string): RunsRecord | undefined {
  const text = Deno.readTextFileSync(path);
  if (parsed.get(path)?.text !== text) parsed.set(path, { text, record: parseRecord(recordSchema, text) });
  return parsed.get(path)?.record;
}

function scheduleIn(path: string, nowMs: number): readonly ObservedSchedule[] {
  const { services = [], startsMs = [] } = recordAt(path) ?? {};
  const rhythm = rhythmOf(startsMs);
  if (rhythm === undefined) return [];
  const { everyMs, seenMs } = rhythm;
  using file = Deno.openSync(path);
  const isRunning = !file.tryLockSync(true);
  const idleMs = isRunning ? 0 : Math.abs(nowMs - Number(file.statSync().mtime));
  // One start may be missed, as during a reboot.
  const isActive = idleMs <= 2 * everyMs + 60_000 && nowMs - seenMs <= 4 * everyMs + LONG_RUN_MS;
  return [{ services, everyMs, lastStartMs: Math.max(...startsMs), isActive }];
}

/** Finds the newest series of consecutive starts that is a schedule. Returns its interval, and its last start. */
export function rhythmOf(startsMs: readonly number[]): { everyMs: number; seenMs: number } | undefined {
  const gaps = startsMs.slice(1).map((ms, index) => ms - (startsMs[index] ?? ms));
  for (let end = gaps.length; end >= 2; end--) {
    // The longest series comes first, because it gives the most exact interval.
    for (let begin = 0; begin <= end - 2; begin++) {
      const series = gaps.slice(begin, end);
      const spanMs = series.reduce((sum, ms) => sum + ms);
      if (spanMs < SHORTEST_SCHEDULE_MS || !isEven(series)) continue;
      return { everyMs: 1000 * Math.round(spanMs / series.length / 1000), seenMs: startsMs[end] ?? 0 };
    }
  }
  return undefined;
}

/** Three starts prove a schedule only if they are as punctual as cron. From five on, they may have a random delay. */
const isEven = (gaps: readonly number[]): boolean =>
  Math.min(...gaps) >= (gaps.length < 4 ? 0.9 : 0.5) * Math.max(...gaps);

/**
 * The files by which the starts of `watch --cron` for one config know of each other.
 *
 * The running `watch` holds `flock` on the first file for its whole life, and sets that file's time while its event loop
 * runs. Each start rewrites the second file. They are written in place and not flushed, because they mean nothing after
 * a reboot.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import * as v from "valibot";
import { pathExists } from "./path_exists.ts";
import { statePaths } from "./paths.ts";
import { parseRecord } from "./record.ts";

const startSchema = v.object({
  pid: v.pipe(v.number(), v.integer(), v.minValue(1)),
  /** The absolute path of the config's file or folder. */
  config: v.string(),
  /** Identifies the executable and the arguments. */
  line: v.string(),
});
export type CronStart = v.InferOutput<typeof startSchema>;

/** A start, with the time of its file. `start` is undefined while the file is being written. */
interface DatedStart {
  readonly start: CronStart | undefined;
  readonly wallMs: number;
}

/** The files for the config at this absolute path. */
export function cronWatchPaths(dir: string, config: string) {
  const name = createHash("sha256").update(config).digest("hex").slice(0, 16);
  return pathsOf(join(statePaths(dir).cronWatches, `${name}.lock`));
}

const pathsOf = (lock: string) => ({
  lock,
  lastStart: lock.replace(/\.lock$/, ".start"),
  /** Exists from the end of a frozen process until every destination has the alert about it. */
  frozen: lock.replace(/\.lock$/, ".frozen"),
} as const);

/** Undefined if the file cannot be read. */
export function readStart(path: string): DatedStart | undefined {
  try {
    const start = parseRecord(startSchema, Deno.readTextFileSync(path));
    return { start, wallMs: Number(Deno.statSync(path).mtime) };
  } catch {
    return undefined;
  }
}

/** Opens the file, and creates it if it is missing. Throws the file system's error. */
export const openStart = (path: string): Deno.FsFile =>
  Deno.openSync(path, { write: true, create: true, mode: 0o600 });

/** It writes before it truncates, because a full disk may not return the block. Throws the file system's error. */
export function writeStart(file: Deno.FsFile, start: CronStart): void {
  file.truncateSync(file.writeSync(new TextEncoder().encode(JSON.stringify(start))));
}

function allPaths(dir: string): readonly ReturnType<typeof pathsOf>[] {
  const folder = statePaths(dir).cronWatches;
  if (!pathExists(folder)) return [];
  return [...Deno.readDirSync(folder)].filter(({ name }) => name.endsWith(".lock"))
    .map(({ name }) => pathsOf(join(folder, name)));
}

/** The configs for which `watch --cron` was started after this time. Throws if the state directory cannot be read. */
export const configsStartedSince = (dir: string, wallMs: number): readonly string[] =>
  allPaths(dir).flatMap(({ lastStart }) => {
    const last = readStart(lastStart);
    return last?.start !== undefined && last.wallMs > wallMs ? last.start.config : [];
  });

export interface RunningCronWatch extends CronStart {
  /** When its event loop has last run, and when cron has last started its line. */
  readonly aliveMs: number;
  readonly lastStartMs: number;
}

/** Every `watch --cron` that holds its lock in the state directory `dir`. Throws if that cannot be read. */
export function runningCronWatches(dir: string): readonly RunningCronWatch[] {
  return allPaths(dir).flatMap(({ lock, lastStart }) => {
    using file = Deno.openSync(lock);
    const holder = file.tryLockSync(false) ? undefined : readStart(lock);
    if (holder?.start === undefined) return [];
    return [{ ...holder.start, aliveMs: holder.wallMs, lastStartMs: readStart(lastStart)?.wallMs ?? 0 }];
  });
}

/**
 * Lets a crontab line keep one `watch` running. cron starts it every minute, and all but one of the starts exit.
 *
 * Only the kernel's lock decides which start stays. A frozen holder is killed, which the engine survives at any step. It
 * is never passed by, so the locks of the services and the nodes mean what they mean for any other run.
 *
 * The wall clock may jump. So its age only makes a holder a suspect, and the holder measures the absence of starts with
 * its monotonic clock.
 *
 * @module
 */
import { dirname } from "node:path";
import { quote } from "../../playbook/dsl/render.ts";
import { type CronStart, cronWatchPaths, openStart, readStart, writeStart } from "../../state/cron_watch.ts";
import { reasonOf } from "../../state/state_error.ts";
import { clock } from "../compose.ts";
import { here } from "../local_exec.ts";

/** The time limits, in milliseconds. */
export const CRON_LIMITS = {
  /** The holder shows that it is alive, and reads the last start. */
  tickMs: 1_000,
  /** A holder that is silent for this long is frozen. */
  silentMs: 120_000,
  /** The holder ends if cron has not started its line for this long. */
  unwantedMs: 180_000,
  /** A start waits this long for a holder that is ending. It is less than a minute, so that starts do not pile up. */
  patienceMs: 50_000,
};
type Limits = Readonly<typeof CRON_LIMITS>;

/** A suspect is watched for this many ticks. */
const CONFIRMING_TICKS = 5;

/** The right to be the one `watch` of a config. Dispose it at the end. */
export interface Tenure extends Disposable {
  /** Aborts, with the reason as text, when this `watch` is no longer wanted. */
  readonly ended: AbortSignal;
}

/** Why a start cannot replace the holder of the lock. */
export class TakeoverError extends Error {
  override readonly name = "TakeoverError";
}

/**
 * Records the start, and takes the config's lock in the state directory `dir`. Undefined if another `watch` does the
 * work. Throws a {@linkcode TakeoverError}.
 */
export async function takeTenure(
  dir: string,
  start: CronStart,
  limits: Limits = CRON_LIMITS,
): Promise<Tenure | undefined> {
  const paths = cronWatchPaths(dir, start.config);
  using held = new DisposableStack();
  const ended = new AbortController();
  const tenure = (): Tenure => {
    const kept = held.move();
    return { ended: ended.signal, [Symbol.dispose]: () => kept.dispose() };
  };
  // Like a scheduled `apply`, each start then runs alone. Its passes alert about the state directory.
  const endBeforeNextStart = (error: unknown): void => {
    const why = `the start cannot be recorded in ${dir}: ${reasonOf(error)}`;
    held.adopt(setTimeout(() => ended.abort(why), limits.patienceMs), clearTimeout);
  };
  let lock: Deno.FsFile;
  try {
    Deno.mkdirSync(dirname(paths.lock), { recursive: true, mode: 0o700 });
    lock = held.use(openStart(paths.lock));
  } catch (error) {
    endBeforeNextStart(error);
    return tenure();
  }
  try {
    using lastStart = openStart(paths.lastStart);
    writeStart(lastStart, start);
  } catch (error) {
    endBeforeNextStart(error);
  }
  if (!await replaceHolder(lock, paths, start, limits)) return undefined;
  try {
    writeStart(lock, start);
  } catch (error) {
    endBeforeNextStart(error);
  }
  const whyUnwanted = startsOf(paths.lastStart, start, limits);
  const timer = setInterval(() => {
    try {
      lock.utimeSync(new Date(), new Date());
    } catch { /* No start can write to such a directory either, so this process ends. */ }
    const why = isAt(lock, paths.lock) ? whyUnwanted() : "its lock file was deleted or replaced";
    if (why !== undefined) ended.abort(why);
  }, limits.tickMs);
  held.defer(() => clearInterval(timer));
  return tenure();
}

/** Whether the next start would find this very file. */
function isAt(file: Deno.FsFile, path: string): boolean {
  try {
    return Deno.statSync(path).ino === file.statSync().ino;
  } catch {
    return false;
  }
}

/** Returns a function that says why the holder should end, if it should. */
function startsOf(path: string, own: CronStart, { unwantedMs }: Limits): () => string | undefined {
  let last = { wallMs: readStart(path)?.wallMs, noticedAt: clock.now() };
  return () => {
    const { start, wallMs = last.wallMs } = readStart(path) ?? {};
    if (start !== undefined && start.line !== own.line) {
      return "it was started with other arguments, or another executable";
    }
    if (wallMs !== last.wallMs) last = { wallMs, noticedAt: clock.now() };
    return clock.now() - last.noticedAt > unwantedMs ? "cron no longer starts it" : undefined;
  };
}

type Paths = ReturnType<typeof cronWatchPaths>;

/** Takes the lock if it is free, or if its holder is frozen or has another line. Returns whether it has the lock. */
async function replaceHolder(
  lock: Deno.FsFile,
  paths: Paths,
  own: CronStart,
  limits: Limits,
): Promise<boolean> {
  if (lock.tryLockSync(true)) return true;
  const holder = readStart(paths.lock);
  // `schedule show` takes the lock for a moment, so a single failure does not prove that there is a holder.
  if (await awaitLock(lock, RETRY_MS)) return true;
  if (holder?.start === undefined) return false;
  if (Math.abs(clock.wall() - holder.wallMs) >= limits.silentMs) {
    if (await awaitLock(lock, CONFIRMING_TICKS * limits.tickMs)) return true;
    if (readStart(paths.lock)?.wallMs === holder.wallMs) {
      return await replaceFrozen(lock, paths, holder.start, limits);
    }
  }
  return holder.start.line !== own.line && await awaitLock(lock, limits.patienceMs);
}

const RETRY_MS = 50;

async function awaitLock(lock: Deno.FsFile, patienceMs: number): Promise<boolean> {
  const deadline = clock.now() + patienceMs;
  do {
    await clock.sleep(RETRY_MS);
    if (lock.tryLockSync(true)) return true;
  } while (clock.now() < deadline);
  return false;
}

/** A pid may have been reused, so the process is killed only if the kernel lists it as the holder of this very lock. */
async function replaceFrozen(
  lock: Deno.FsFile,
  paths: Paths,
  { pid }: CronStart,
  limits: Limits,
): Promise<true> {
  const reply = await here(
    `for fd in /proc/${pid}/fd/*; do
      [ "$fd" -ef ${quote(paths.lock)} ] || continue
      grep -q '^lock:.*FLOCK.*WRITE' "/proc/${pid}/fdinfo/\${fd##*/}" || continue
      true >${quote(paths.frozen)}
      kill -KILL ${pid}
      exit
    done
    exit 1`,
    { timeoutMs: 10_000 },
  );
  const isKilled = reply.kind === "exited" && reply.code === 0;
  if (await awaitLock(lock, isKilled ? limits.patienceMs : RETRY_MS)) return true;
  throw new TakeoverError(
    isKilled
      ? `the frozen watch (pid ${pid}) was killed, but has not exited, so nothing is checked or repaired`
      : `the watch that holds ${paths.lock} is frozen, so nothing is checked or repaired. It is not the recorded process ${pid}, so Quorate does not kill it. To find it: fuser -v ${
        quote(paths.lock)
      }`,
  );
}

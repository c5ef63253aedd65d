/**
 * The local lock of a service: `flock` on a file, which the kernel releases however the process ends. The file is never
 * deleted, because two processes could then lock two files of the same name.
 *
 * The first line of the file names the holder, and the second one the change that it has begun. Both only inform runs that
 * wait; safety does not depend on them. The calls are synchronous: a run makes only a few, and threads would cost more.
 *
 * @module
 */
import type { LockNote } from "../model/io/store.ts";

interface LockFile {
  /** Takes the lock without waiting. Undefined if another process holds it. Throws the file system's error. */
  take(): AsyncDisposable | undefined;
  announce(change: string): void;
  note(): LockNote | undefined;
}

export function lockFile(path: string): LockFile {
  let held: { readonly file: Deno.FsFile; readonly holder: string } | undefined;
  return {
    take() {
      const file = Deno.openSync(path, { read: true, write: true, create: true, mode: 0o600 });
      if (!file.tryLockSync(true)) {
        file.close();
        return undefined;
      }
      held = { file, holder: `${Deno.hostname()}:${Deno.pid} since ${new Date().toISOString()}\n` };
      rewrite(file, held.holder);
      return {
        [Symbol.asyncDispose]() {
          held = undefined;
          rewrite(file, "");
          file.close();
          return Promise.resolve();
        },
      };
    },
    announce(change) {
      if (held !== undefined) rewrite(held.file, `${held.holder}${change}\n`);
    },
    note() {
      try {
        const [, holder, changing] = /^(\P{Cc}+)\n(?:(\P{Cc}+)\n)?/u.exec(Deno.readTextFileSync(path)) ?? [];
        return holder === undefined ? undefined : { holder, changing };
      } catch {
        return undefined;
      }
    },
  };
}

/**
 * Replaces the content of the lock file. It writes before it truncates, so that a reader never finds a held lock's file
 * empty.
 */
function rewrite(file: Deno.FsFile, text: string): void {
  try {
    file.seekSync(0, Deno.SeekMode.Start);
    file.truncateSync(text === "" ? 0 : file.writeSync(new TextEncoder().encode(text)));
  } catch { /* On a full disk the lock is held all the same. */ }
}

/**
 * Shows other processes that `watch` is running for a service. It holds `flock` on a file, which the kernel releases however the
 * process ends. The file contains the interval in milliseconds.
 *
 * @module
 */
import { dirname } from "node:path";
import { servicePaths } from "./paths.ts";

/**
 * Announces that `watch` is running, until the result is disposed. Undefined if another process has the lock at this
 * moment, or if the state directory `dir` cannot be written.
 */
export function announceWatch(dir: string, service: string, intervalMs: number): Disposable | undefined {
  const path = servicePaths(dir, service).watchLock;
  let file: Deno.FsFile | undefined;
  try {
    Deno.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    file = Deno.openSync(path, { write: true, create: true, mode: 0o600 });
    if (file.tryLockSync(true)) {
      file.truncateSync(file.writeSync(new TextEncoder().encode(String(intervalMs))));
      return file;
    }
  } catch { /* The passes report such a state directory. */ }
  file?.close();
  return undefined;
}

/** The announcements of one `watch`. Each follows its service into the state directory of that service's cluster. */
export class WatchPresence implements Disposable {
  readonly #held = new Map<string, { readonly dir: string; readonly lock: Disposable }>();

  constructor(readonly intervalMs: number) {}

  announce(dir: string, service: string): void {
    const before = this.#held.get(service);
    if (before?.dir === dir) return;
    before?.lock[Symbol.dispose]();
    const lock = announceWatch(dir, service, this.intervalMs);
    if (lock === undefined) this.#held.delete(service);
    else this.#held.set(service, { dir, lock });
  }

  [Symbol.dispose](): void {
    for (const { lock } of this.#held.values()) lock[Symbol.dispose]();
  }
}

/** The `watch` that is running for this service. Throws if the state directory cannot be read. */
export function runningWatch(
  dir: string,
  service: string,
): { readonly intervalMs: number; readonly sinceMs: number } | undefined {
  const path = servicePaths(dir, service).watchLock;
  try {
    using file = Deno.openSync(path);
    if (file.tryLockSync(false)) return undefined;
    return {
      intervalMs: Number(Deno.readTextFileSync(path)),
      sinceMs: file.statSync().mtime?.getTime() ?? 0,
    };
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

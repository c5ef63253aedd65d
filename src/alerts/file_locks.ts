/**
 * Lets one process at a time send the alerts of a service, or write the metrics.
 *
 * @module
 */
import { dirname } from "node:path";

const RETRY_MS = 100;

/** After this time the alerts are sent without the lock, so that a frozen process cannot suppress them. */
export const PATIENCE_MS = 5_000;

/** If a lock is not available within `patienceMs`, the work runs without it: a duplicate alert is better than none. */
export async function withLocks<Result>(
  paths: readonly string[],
  patienceMs: number,
  work: () => Promise<Result>,
): Promise<Result> {
  const files = await Promise.all(paths.map((path) => takeLock(path, patienceMs)));
  return await work().finally(() => files.forEach((file) => file?.close()));
}

/** Like `withLocks`, for one lock that the caller releases by closing the file. */
export async function takeLock(path: string, patienceMs: number): Promise<Deno.FsFile | undefined> {
  try {
    await Deno.mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const file = await Deno.open(path, { write: true, create: true, mode: 0o600 });
    const began = performance.now();
    while (!await file.tryLock(true) && performance.now() - began < patienceMs) {
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
    return file;
  } catch {
    // Continue without the lock. The run itself reports a state directory that cannot be written.
    return undefined;
  }
}

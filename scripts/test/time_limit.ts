/**
 * Keeps one job that hangs from holding up the whole run.
 *
 * @module
 */
import { descendantsOf } from "./process_tree.ts";

export interface TimeLimit {
  /** Settles when the process has exited. */
  readonly hasExitedInTime: Promise<boolean>;
  /** Aborts shortly after that, because a process that the job has left behind may keep its output open. */
  readonly outputEnd: AbortSignal;
  /** Starts the time again, because a job that makes progress is only slow. */
  restart(): void;
}

/**
 * Interrupts the process after `seconds`, so that it can stop its hosts and name its running test. Its descendants are killed
 * when it has exited, or together with it `graceSeconds` later.
 */
export function limitTime(child: Deno.ChildProcess, seconds?: number, graceSeconds = 30): TimeLimit {
  let isLate = false;
  let descendants: readonly number[] = [];
  const interrupt = (): void => {
    isLate = true;
    descendants = descendantsOf(child.pid);
    signalAll([child.pid], "SIGINT");
  };
  const kill = (): void => signalAll([child.pid, ...descendantsOf(child.pid)], "SIGKILL");
  let timers: readonly ReturnType<typeof setTimeout>[] = [];
  let hasExited = false;
  const stopTimers = (): void => timers.forEach((timer) => clearTimeout(timer));
  const restart = (): void => {
    if (seconds === undefined || isLate || hasExited) return;
    stopTimers();
    timers = [setTimeout(interrupt, seconds * 1000), setTimeout(kill, (seconds + graceSeconds) * 1000)];
  };
  restart();
  const outputEnd = new AbortController();
  const hasExitedInTime = child.status.then(() => {
    hasExited = true;
    stopTimers();
    signalAll(descendants, "SIGKILL");
    AbortSignal.timeout(graceSeconds * 1000).addEventListener("abort", () => outputEnd.abort());
    return !isLate;
  });
  return { hasExitedInTime, outputEnd: outputEnd.signal, restart };
}

export function signalAll(pids: readonly number[], signal: Deno.Signal): void {
  for (const pid of pids) {
    try {
      Deno.kill(pid, signal);
    } catch {
      // The process has just exited.
    }
  }
}

/** The text of a stream, until it closes or `end` aborts. */
export async function* textUntil(
  end: AbortSignal,
  stream: ReadableStream<Uint8Array<ArrayBuffer>>,
): AsyncGenerator<string> {
  const reader = stream.getReader();
  const decoder = new TextDecoder();
  end.addEventListener("abort", () => reader.cancel());
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    yield decoder.decode(piece.value, { stream: true });
  }
}

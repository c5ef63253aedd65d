/**
 * Stops a run on a signal. The running step is finished and no other starts, because the next run would have to find out
 * what an interrupted step has done. A second interrupt ends the process at once.
 *
 * @module
 */
import type { Signals } from "./process_env.ts";
import { EXIT } from "../cli.ts";

const ASKS: readonly Deno.Signal[] = ["SIGINT", "SIGTERM", "SIGHUP"];

interface Stop {
  readonly signal: AbortSignal;
  /** From now on the run has so long; then it is asked to stop by itself. */
  deadline(ms: number): void;
  close(): void;
}

/** Listens until closed; `tell` is given what a person at the terminal should know. */
export function stopSignals(signals: Signals, tell: (text: string) => void): Stop {
  const stop = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  let asked = false;
  const listening = ASKS.map((name) =>
    signals.on(name, () => {
      if (asked && name === "SIGINT") signals.leave(EXIT.interrupted);
      if (asked) return;
      asked = true;
      tell("stopping after the current step; interrupt again to exit immediately");
      stop.abort();
    })
  );
  return {
    signal: stop.signal,
    deadline(ms) {
      timer = setTimeout(() => stop.abort("the run's --deadline has passed"), ms);
    },
    close() {
      clearTimeout(timer);
      listening.forEach((end) => end());
    },
  };
}

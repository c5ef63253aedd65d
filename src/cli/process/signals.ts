/**
 * Stops a run on a signal. The current step is completed, because the next run would otherwise have to determine what it has
 * done. No further step starts. A second interrupt exits the process immediately.
 *
 * @module
 */
import type { ProcessSignals } from "./process_env.ts";
import { EXIT } from "../cli.ts";

const STOP_SIGNALS: readonly Deno.Signal[] = ["SIGINT", "SIGTERM", "SIGHUP"];

interface Stop {
  readonly signal: AbortSignal;
  /** Stops the run after this time. */
  deadline(ms: number): void;
  close(): void;
}

/** Listens for signals until closed. `notify` receives the messages for the operator. */
export function stopSignals(signals: ProcessSignals, notify: (text: string) => void): Stop {
  const stop = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  let isStopping = false;
  const listening = STOP_SIGNALS.map((name) =>
    signals.on(name, () => {
      if (isStopping && name === "SIGINT") signals.leave(EXIT.interrupted);
      if (isStopping) return;
      isStopping = true;
      notify("stopping after the current step; interrupt again to exit immediately");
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

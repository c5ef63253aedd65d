/**
 * Reports the progress of a step that copies data: a transfer, a copy on one node, or a member that copies the leader's data.
 *
 * @module
 */
import type { StepName } from "../../model/runs/event.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import type { Execution } from "./step_context.ts";

/** Called with the bytes copied so far, and the total if it is known. */
export type Progress = (bytes: number, totalBytes: number | undefined) => void;

const REPORT_MS = 1_000;
const MEASURE_MS = 2_000;
/** A command with at least this timeout is assumed to copy all data, so its progress is reported. */
const COPY_TIMEOUT_MS = 600_000;
/** Growth below this size is not reported as a copy, because it may be only a mark or a log file. */
const LEAST_COPY_BYTES = 1_000_000;

/** Returns a function that reports progress at most once a second, with the average rate since its first call. */
export function progressOf({ run, emit }: Pick<Execution, "run" | "emit">, step: StepName): Progress {
  const { clock } = run.outside;
  let first: { readonly at: number; readonly bytes: number } | undefined;
  let reportedAt = -Infinity;
  return (bytes, totalBytes) => {
    const now = clock.now();
    // Measure the rate from the start again if the transfer has restarted.
    if (first === undefined || bytes < first.bytes) first = { at: now, bytes };
    if (now - Math.max(first.at, reportedAt) < REPORT_MS) return;
    reportedAt = now;
    const bytesPerSecond = Math.round(1000 * (bytes - first.bytes) / (now - first.at));
    emit({
      event: "stepProgress",
      step,
      bytes,
      bytesPerSecond,
      ...totalBytes !== undefined && totalBytes >= bytes && { totalBytes },
    });
  };
}

/**
 * Reports the size of the data on a joining node, until the returned value is disposed. The total is the size of the
 * leader's database.
 */
export function followCatchUp(execution: Execution, step: StepName, node: string): Disposable | undefined {
  const { clock, dataBytes } = execution.run.outside;
  const report = progressOf(execution, step);
  const { members, nodes } = execution.view.newest;
  const total = nodes[members.find((member) => member.leader)?.node ?? ""]?.view?.database?.bytes;
  return dataBytes && poll(clock, MEASURE_MS, () => dataBytes(node), (bytes) => report(bytes, total));
}

/**
 * Reports how much a snapshot, a test or a replay has written on its node, until the returned value is disposed. Such a
 * step may make several copies and delete them again, so the growth is added up, and the total is unknown.
 */
export function followCopies(
  execution: Pick<Execution, "run" | "emit">,
  name: StepName,
  { action, effect, on, timeoutMs }: Step,
): Disposable | undefined {
  const { clock, copiedBytes } = execution.run.outside;
  const mayCopyData = action.do === "run" && effect.does === "nothing" && timeoutMs >= COPY_TIMEOUT_MS;
  if (!mayCopyData || on.on !== "node" || copiedBytes === undefined) return undefined;
  const report = progressOf(execution, name);
  // The rate counts from the start of the step. A copy that has ended before its first report would otherwise show 0 B/s.
  report(0, undefined);
  let previous = Infinity;
  let written = 0;
  // The first measurement is the baseline, so it must precede most of the first copy.
  return poll(clock, 0, () => copiedBytes(on.node), (bytes) => {
    written += Math.max(0, bytes - previous);
    previous = bytes;
    if (written >= LEAST_COPY_BYTES) report(written, undefined);
  });
}

function poll(
  clock: Execution["run"]["outside"]["clock"],
  firstPauseMs: number,
  measure: () => Promise<number | undefined>,
  report: (bytes: number) => void,
): Disposable {
  const end = new AbortController();
  void (async () => {
    for (let pauseMs = firstPauseMs; !end.signal.aborted; pauseMs = MEASURE_MS) {
      await clock.sleep(pauseMs, end.signal);
      const bytes = end.signal.aborted ? undefined : await measure();
      if (bytes !== undefined && !end.signal.aborted) report(bytes);
    }
  })();
  return { [Symbol.dispose]: () => end.abort() };
}

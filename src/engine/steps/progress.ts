/**
 * Reports the progress of a step that copies data: a transfer, or a member that copies the leader's data.
 *
 * @module
 */
import type { StepName } from "../../model/event.ts";
import type { Execution } from "./step_context.ts";

/** Gets the bytes so far, and the total if it is known. */
export type Progress = (bytes: number, totalBytes: number | undefined) => void;

const REPORT_MS = 1_000;
const MEASURE_MS = 2_000;

/** Reports at most once a second, with the average rate since its first call. */
export function progressOf({ run, emit }: Pick<Execution, "run" | "emit">, step: StepName): Progress {
  const { clock } = run.outside;
  let first: { readonly at: number; readonly bytes: number } | undefined;
  let reportedAt = -Infinity;
  return (bytes, totalBytes) => {
    const now = clock.now();
    // A transfer that is repeated starts again.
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

/** Until it is disposed, reports the size of the data on a node that joins. The total is the size of the leader's database. */
export function followCatchUp(execution: Execution, step: StepName, node: string): Disposable {
  const { clock, dataBytes } = execution.run.outside;
  const end = new AbortController();
  const report = progressOf(execution, step);
  const { members, nodes } = execution.view.newest;
  const total = nodes[members.find((member) => member.leader)?.node ?? ""]?.view?.database?.bytes;
  void (async () => {
    while (dataBytes !== undefined && !end.signal.aborted) {
      await clock.sleep(MEASURE_MS, end.signal);
      const bytes = end.signal.aborted ? undefined : await dataBytes(node);
      if (bytes !== undefined && !end.signal.aborted) report(bytes, total);
    }
  })();
  return { [Symbol.dispose]: () => end.abort() };
}

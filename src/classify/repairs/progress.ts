/**
 * Decides whether a process that does not serve makes progress. Data on disk that grows beyond its former size always counts.
 * Reading data, or receiving it into memory, counts only for a limited time, so that a member which repeats a transfer forever is
 * restarted. Log output never counts.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Member, Policy } from "../../model/facts/observation.ts";
import type { Stall } from "../../model/facts/proof.ts";
import { full } from "../../rules/hosts/node_fit.ts";

/** The smallest growth in size that counts as progress. A process that loads or receives data exceeds it within seconds. */
const STEP_BYTES = 4 * 1024 ** 2;
/**
 * The smallest read rate that counts as progress: 0.5 MB/s, which is more than elections and the checks themselves
 * cause.
 */
const READ_BYTES_PER_MS = 500;
/**
 * How many times a member may read the size of its data and still count as making progress. A compaction or a second
 * try reads the data again, but not more often than this.
 */
const MOST_READINGS = 5;

/**
 * Returns `known` if the member has made no progress since that measurement, and otherwise a new measurement. Undefined
 * if its progress cannot be measured.
 */
export function progressMark(
  known: Stall | undefined,
  facts: NodeFacts,
  member: Member | undefined,
  nowMs: number,
  { joinTimeoutMs }: Pick<Policy, "joinTimeoutMs">,
): Stall | undefined {
  const { run = runWithoutProcess(facts), workBytes = 0, memoryBytes = 0, storedBytes } = facts.activity ??
    {};
  if (run === undefined) return undefined;
  const last = known?.run === run && known.sinceMs <= nowMs ? known : undefined;
  const mark = {
    run,
    sinceMs: nowMs,
    workBytes,
    memoryBytes: mostOf(last?.memoryBytes, memoryBytes),
    storedBytes: mostOf(last?.storedBytes, storedBytes),
  };
  if (last === undefined) return mark;
  // A member that cannot store what it receives is busy, but makes no progress. For example, a learner on a full disk
  // fetches snapshots forever.
  if (member?.writeFault !== undefined || full({ name: facts.node }, facts) !== undefined) return last;
  if (mark.storedBytes > (last.storedBytes ?? 0)) return mark;
  const elapsedMs = nowMs - last.sinceMs;
  const readBytes = Math.max(0, workBytes - last.workBytes);
  const busyMs = (last.busyMs ?? 0) + elapsedMs;
  const busyBytes = (last.busyBytes ?? 0) + readBytes;
  const mostBytes = storedBytes === undefined
    ? Infinity
    : MOST_READINGS * (mark.storedBytes + mark.memoryBytes);
  const isBusy = mark.memoryBytes > (last.memoryBytes ?? 0) ||
    (readBytes >= Math.max(STEP_BYTES, elapsedMs * READ_BYTES_PER_MS) && busyBytes <= mostBytes);
  return isBusy && busyMs <= joinTimeoutMs ? { ...mark, busyMs, busyBytes } : last;
}

/** The peak size so far. It is updated only if the size has grown by at least `STEP_BYTES`. */
const mostOf = (before = 0, now = 0): number => now - before >= STEP_BYTES ? now : before;

/** An id for a start that has no process yet, so that its lack of progress is measured too. */
function runWithoutProcess({ reached, unit }: NodeFacts): string | undefined {
  if (!reached) return "unreachable";
  return unit.active === "activating" ? `start ${unit.restarts}` : undefined;
}

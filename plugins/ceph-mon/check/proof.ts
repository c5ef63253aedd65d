/**
 * Reads the evidence that a monitor in the quorum is working (S5). A successful read through the leader proves that for
 * a follower (Ceph calls it a peon) only if no request is stuck in that follower.
 *
 * @module
 */
import { advise, type Asked, outputOf, type ServiceView } from "quorate";
import type { MonitorStatus } from "./mon_status.ts";

const COMMAND_NOT_FOUND = 127;

/** The state of the write-ahead log, and the age of the oldest waiting request in seconds: `written 0.4`. */
const PROOF_LINE = /^(written|stale|unknown) ([\d.]+)( blocked)?\n$/;

/** A commit takes milliseconds, so a request that has waited this long makes the monitor's health unknown. */
const DOUBTFUL_S = 1;
/** A wait this long is a fault: even a commit that waits for a dead monitor ends with an election after 10 s. */
const FAULTY_S = 15;

/** Parses `asked`, the answer of `ceph_prove`. */
export function proofOf(
  asked: Asked,
  { name, state, quorumAgeS }: MonitorStatus,
  node: string,
): Partial<Pick<ServiceView, "durable" | "trouble" | "writeFaults">> {
  const [, logState, requestAgeS, blocked] = PROOF_LINE.exec(outputOf(asked) ?? "") ?? [];
  if (asked.code === COMMAND_NOT_FOUND && asked.err.includes("awk")) {
    return { durable: "unknown", trouble: "awk is not installed, so its waiting requests cannot be read" };
  }
  if (logState === undefined) {
    return { durable: "unknown", trouble: "its admin socket has stopped answering" };
  }
  // Cap the wait at the age of the quorum, because requests also wait while there is no quorum.
  const waitedS = state === "peon" ? Math.min(Number(requestAgeS), quorumAgeS ?? 0) : 0;
  const why = "it is in the quorum, but the requests of its clients hang";
  if (waitedS >= FAULTY_S) {
    const fix = advise({ findCause: node }, { note: "it may also be on the leader's host" });
    return { durable: "unknown", trouble: why, writeFaults: { [name]: { why, fix } } };
  }
  // A request that waits for an exited monitor will wait for longer than that, too.
  const isBlocked = state === "peon" && blocked !== undefined;
  if (waitedS >= DOUBTFUL_S || isBlocked) return { durable: "unknown", trouble: why };
  if (logState === "unknown") return {};
  return { durable: logState === "written" ? "yes" : "unknown" };
}

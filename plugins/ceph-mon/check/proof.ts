/**
 * Reads the evidence that a monitor in the quorum is working (S5). A successful read through the leader proves that for
 * a peon only if no request is stuck in the peon.
 *
 * @module
 */
import { type Asked, outputOf, type ServiceView } from "quorate";
import type { MonitorStatus } from "./mon_status.ts";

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
  const [, logState, requestAgeS] = /^(written|stale|unknown) ([\d.]+)\n$/.exec(outputOf(asked) ?? "") ?? [];
  if (asked.code === 127 && asked.err.includes("awk")) {
    return { durable: "unknown", trouble: "awk is not installed, so its waiting requests cannot be read" };
  }
  if (logState === undefined) {
    return { durable: "unknown", trouble: "its admin socket has stopped answering" };
  }
  // Requests also wait while there is no quorum.
  const waitedS = state === "peon" ? Math.min(Number(requestAgeS), quorumAgeS ?? 0) : 0;
  const why = "it is in the quorum, but the requests of its clients hang";
  if (waitedS >= FAULTY_S) {
    const fix = `find the cause with \`quorate explain ${node}\`; it may also be on the leader's host`;
    return { durable: "unknown", trouble: why, writeFaults: { [name]: { why, fix } } };
  }
  if (waitedS >= DOUBTFUL_S) return { durable: "unknown", trouble: why };
  return logState === "unknown" ? {} : { durable: logState === "written" ? "yes" : "unknown" };
}

/**
 * The network between the members of a service, as each member's host sees it. It explains faults; no safety rule reads it.
 *
 * @module
 */
import type { Path } from "./network.ts";

/** The result of a TCP connection, which needs only small packets. */
interface PortResult {
  readonly port: number;
  readonly use: "peer" | "client";
  /** `closed`: the host answers, but no process listens there. */
  readonly state: "open" | "closed" | "blocked" | "unknown";
  /** The error of a blocked attempt, such as `timed out`. */
  readonly why?: string;
  /**
   * Set if the port is closed although the member should have it open: the sockets on which the member's process
   * listens instead.
   */
  readonly listensOn?: readonly string[];
}

export type TestedPath = Path & PortResult;

/** The result of the largest packets that TCP would send on a path. */
interface FullSizeResult {
  /**
   * `lost`: small packets are answered, but full-size packets never are. `unknown`: no probe was answered, or none
   * could be sent.
   */
  readonly state: "ok" | "lost" | "unknown";
  /** The size of the IP packet. */
  readonly bytes?: number;
}

/** The path from one node to another. Where `from` is `to`, it only shows how the node resolves its own name. */
export interface PathCell {
  readonly from: string;
  readonly to: string;
  /** The name or IP address at which the members connect to `to`. */
  readonly address: string;
  /**
   * The IP address to which the node `from` resolves `address`. Null if the name does not resolve, and omitted if the
   * result is unknown.
   */
  readonly resolved?: string | null;
  /** The IP address that other nodes resolve the name to. Only set if `resolved` is not an address of `to`. */
  readonly expected?: string;
  /** Set if `from` has no usable route: the route that discards the packets, or the kernel's error. */
  readonly noRoute?: string;
  readonly ports: readonly PortResult[];
  readonly fullSize: FullSizeResult;
}

/** One cell for each ordered pair of `nodes`. */
export interface PathMatrix {
  readonly nodes: readonly string[];
  readonly cells: readonly PathCell[];
}

/** The possible faults of a path. Each fault can cause the faults that follow it in this list. */
export const PATH_FAULTS = ["name", "route", "blocked", "closed", "size"] as const;
export type PathFault = typeof PATH_FAULTS[number];

/**
 * The first fault of a path, if any. A node's path to itself never has one, because many hosts resolve their own name
 * to a loopback address.
 */
export function faultOf(
  { from, to, resolved, expected, noRoute, ports, fullSize }: PathCell,
): PathFault | undefined {
  if (from === to) return undefined;
  if (resolved === null || expected !== undefined) return "name";
  if (noRoute !== undefined) return "route";
  if (ports.some(({ state }) => state === "blocked")) return "blocked";
  if (ports.some(({ listensOn }) => listensOn !== undefined)) return "closed";
  return fullSize.state === "lost" ? "size" : undefined;
}

/** Whether `from` has had an answer from `to`. */
export const isAnswered = ({ ports, fullSize }: PathCell): boolean =>
  fullSize.state !== "unknown" || ports.some(({ state }) => state === "open" || state === "closed");

export const cellOf = ({ cells }: PathMatrix, from: string, to: string): PathCell | undefined =>
  cells.find((cell) => cell.from === from && cell.to === to);

/** The result of the packet test between two nodes. */
export type ProbedPair = Omit<PathCell, "ports" | "expected">;

/** What a network check has tested (S28), so that the same report need not test it again. */
export interface TestedNetwork {
  readonly ports: readonly TestedPath[];
  readonly packets: readonly ProbedPair[];
}

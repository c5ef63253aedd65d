/**
 * Finds the running members that have not opened the port through which their peers have to reach them.
 *
 * @module
 */
import { endpointIn, hostAndPort } from "../../model/network/endpoint.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { PathCell } from "../../model/network/path_matrix.ts";
import { portOf, readSockets } from "../../node/listening_sockets.ts";
import type { ServiceRun } from "../outside.ts";

/** A process younger than this may not have opened all its ports yet. */
const STARTING_MS = 10_000;

/** If a connection to a listening socket is refused, the cause must be a packet filter. */
const REJECTED = { state: "blocked", why: "refused, although the member listens" } as const;

type Run = Pick<ServiceRun, "service" | "target" | "outside">;

/** Adds an explanation to each port that is closed although its member should have it open. */
export async function withRequiredPorts(
  run: Run,
  seen: Observation,
  cells: readonly PathCell[],
): Promise<readonly PathCell[]> {
  const answers = new Map<string, Promise<readonly string[] | undefined>>();
  return await Promise.all(cells.map(async (cell) => {
    const node = run.target.nodes.find(({ name }) => name === cell.to);
    if (node === undefined) return cell;
    const leaderPorts = run.service.ports?.(node).filter(({ onlyLeader }) => onlyLeader).map(({ port }) =>
      port
    );
    const listed = listedPorts(seen, node.name);
    const required = cell.ports.filter(({ port, use }) =>
      use === "peer" && !leaderPorts?.includes(port) && (listed.length === 0 || listed.includes(port))
    );
    // If several ports are required, one open port is enough, as with Ceph's two protocols.
    if (required.length === 0 || required.some(({ state }) => state !== "closed")) return cell;

    const numbers = required.map(({ port }) => port);
    const listensOn = await answers.getOrInsertComputed(node.name, () => socketsOf(run, seen, node, numbers));
    if (listensOn === undefined) return cell;
    const own = listensOn.filter((socket) => numbers.includes(portOf(socket)));
    const listensThere = own.some((socket) =>
      [`*:${portOf(socket)}`, hostAndPort(cell.resolved ?? cell.address, portOf(socket))].includes(socket)
    );
    const isAtOtherAddress = own.length > 0 && !listensThere;
    if (!isAtOtherAddress && !hasStarted(seen, node.name)) return cell;
    const fault = listensThere ? REJECTED : { listensOn };
    return {
      ...cell,
      ports: cell.ports.map((port) => required.includes(port) ? { ...port, ...fault } : port),
    };
  }));
}

/**
 * The ports in the member's entry, in the cluster's list or else in its own. Peers use no other port, whatever the config
 * says. Empty if the entry is unknown.
 */
function listedPorts(seen: Observation, node: string): readonly number[] {
  const view = seen.nodes[node]?.view;
  const entry = memberOn(seen, node) ?? view?.members?.find(({ id }) => id === view.identity?.memberId);
  return entry?.peerUrls.flatMap((url) => endpointIn(url)?.ports ?? []) ?? [];
}

/**
 * Whether the member has finished starting. A member that is still loading its data does not answer whether it has a
 * leader.
 */
function hasStarted(seen: Observation, node: string): boolean {
  if (memberOn(seen, node)?.health === "healthy") return true;
  const { view, activity } = seen.nodes[node] ?? {};
  const answers = view?.leaderless === "yes" || view?.identity !== undefined;
  return answers && (activity?.ageMs ?? 0) >= STARTING_MS;
}

/** The sockets on which the member listens. Undefined if no process runs, or if its sockets cannot be read. */
async function socketsOf(
  { service, outside }: Run,
  seen: Observation,
  node: HostNode,
  ports: readonly number[],
): Promise<readonly string[] | undefined> {
  const activity = seen.nodes[node.name]?.activity;
  if (activity === undefined || activity.crashLoop !== undefined) return undefined;
  const pid = Number.parseInt(activity.run);
  const asks = await outside.checks.logs?.(service, node, `ask sockets 0 look_sockets ${pid}`);
  return readSockets(asks?.sockets, ports);
}

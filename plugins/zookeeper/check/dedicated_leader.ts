/**
 * Reads the check of a leader that takes no clients. With `leaderServes=no`, the leader never attaches to its client port
 * (`Leader.lead`), so it gives the same answers as a server without a majority.
 *
 * Its node therefore opens the session at a follower that is connected to its quorum port before and after that session. A
 * follower has only one such connection, and an epoch has only one leader. So if the session commits in the server's own
 * epoch, the server leads a quorum. Its own log must grow, as for any voter.
 *
 * @module
 */
import { advise, type Asks, type HostNode, outputOf, type ServiceView } from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { ownId } from "../settings/wildcard_address.ts";
import { listedId } from "./myid.ts";
import { lastLine } from "./query_errors.ts";
import { type ClientSession, readSession } from "./session.ts";

export const LEADER_SERVES = "leaderServes";
/** ZooKeeper compares the text exactly, so `No` and `false` leave the leader serving. */
export const turnsClientsAway = (value: string | undefined): boolean => value === "no";

/** The exit code of `zk_find_follower` if a connected server is silent. */
const FOLLOWERS_SILENT = 2;
/** Captures the current epoch in the answer of `zk_epochs`. */
const CURRENT_EPOCH = / (\d+)\n$/;

interface DedicatedLeader {
  /** The follower's session, under the leader's id. */
  readonly session: ClientSession;
  /** The answers, with the `srvr` that the leader would give if it took clients. */
  readonly asks: Asks;
}

/** Undefined unless the node's server is proven to lead without taking clients. */
export function dedicatedLeaderIn(
  asks: Asks,
  options: ZooKeeperOptions,
  node: HostNode | undefined,
): DedicatedLeader | undefined {
  const session = readSession(outputOf(asks["follower-read"]) ?? "");
  const epoch = CURRENT_EPOCH.exec(outputOf(asks["leader-epochs"]) ?? "")?.[1];
  if (session === undefined || epoch === undefined) return undefined;
  if (BigInt(`0x${session.zxid}`) >> 32n !== BigInt(epoch)) return undefined;

  // The followers find their leader by its line in the list, and `myid` may have changed since the start.
  const server = (node && listedId(asks, options, node)) ?? ownId(asks);
  if (server === undefined || server === session.server) return undefined;
  const out = `Zookeeper version: ${outputOf(asks["leader-version"])?.trim() ?? "unknown"}\nMode: leader\n`;
  return { session: { ...session, server }, asks: { ...asks, srvr: { code: 0, out, err: "" } } };
}

/** Corrects the view of a server that has followers which its node cannot query: it may lead, although it says that it does not serve. */
export function unlessFollowersAreSilent(
  view: ServiceView | undefined,
  asks: Asks,
  options: ZooKeeperOptions,
): ServiceView | undefined {
  const obstacle = view?.linearizable === "no" ? obstacleOf(asks, options) : undefined;
  if (view === undefined || obstacle === undefined) return view;
  return {
    ...view,
    linearizable: "unknown",
    local: "unknown",
    leaderless: "unknown",
    ...obstacle,
    trouble: `ZooKeeper takes no clients, as a leader with ${LEADER_SERVES}=no does, and ${obstacle.trouble}`,
  };
}

/** Why no follower was heard. An empty session without an error is an answer: that follower has lost its majority. */
function obstacleOf(
  { follower, "follower-read": read }: Asks,
  { clientPort }: ZooKeeperOptions,
): Pick<ServiceView, "trouble" | "toQuery"> | undefined {
  if (follower?.code === FOLLOWERS_SILENT) {
    return {
      trouble: "its followers do not answer this host",
      toQuery: advise({ findOut: `why the other servers do not answer this one on port ${clientPort}` }),
    };
  }
  if (read === undefined || read.code === 0) return undefined;
  return {
    trouble: `its follower opened no session for this host: ${lastLine(read.err) || "no answer in time"}`,
  };
}

/**
 * Reads whether a member reports that it has no leader (S19).
 *
 * The member's status is not always available: logins fail without a quorum, and after a start etcd answers no client
 * until it has had a leader. The first fallback is the metrics, which need no password. The second is the member's log.
 *
 * @module
 */
import { type Asks, outputOf, type Tri } from "quorate";
import { idOf, type JsonObject } from "./json.ts";

/** A voter without a leader starts an election after at most two election timeouts. Few sites set that timeout above 5 s. */
const RECENT_ELECTION_S = 12;

/** `etcd_server_has_leader 1` */
const HAS_LEADER_METRIC = /^etcd_server_has_leader ([01])$/m;

/** `etcd_server_id{server_id="8e9e05c52164694d"} 1` */
const SERVER_ID_METRIC = /^etcd_server_id\{server_id="(\w+)"\}/m;

export function leaderlessOf(asks: Asks, status: JsonObject | undefined): Tri {
  if (status !== undefined) return idOf(status.leader) === undefined ? "yes" : "no";
  const metrics = outputOf(asks.metrics) ?? "";
  const hasLeader = HAS_LEADER_METRIC.exec(metrics)?.[1];
  const answeringId = SERVER_ID_METRIC.exec(metrics)?.[1];
  // The metrics count only if they come from the member whose data is on the disk. The answer `disk` is
  // `CLUSTER_ID MEMBER_ID`.
  const ownId = outputOf(asks.disk)?.split(/\s/)[1] ?? answeringId;
  if (hasLeader !== undefined && answeringId === ownId) return hasLeader === "0" ? "yes" : "no";
  // The seconds since the last election in the member's log.
  const electionAgeS = /^(\d+)\n$/.exec(outputOf(asks.election) ?? "")?.[1];
  return electionAgeS !== undefined && Number(electionAgeS) <= RECENT_ELECTION_S ? "yes" : "unknown";
}

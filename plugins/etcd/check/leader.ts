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

export function leaderlessOf(asks: Asks, status: JsonObject | undefined): Tri {
  if (status !== undefined) return idOf(status.leader) === undefined ? "yes" : "no";
  const metrics = outputOf(asks.metrics) ?? "";
  const hasLeader = /^etcd_server_has_leader ([01])$/m.exec(metrics)?.[1];
  const answeringId = /^etcd_server_id\{server_id="(\w+)"\}/m.exec(metrics)?.[1];
  const ownId = outputOf(asks.disk)?.split(/\s/)[1] ?? answeringId;
  if (hasLeader !== undefined && answeringId === ownId) return hasLeader === "0" ? "yes" : "no";
  const electionAgeS = /^(\d+)\n$/.exec(outputOf(asks.election) ?? "")?.[1];
  return electionAgeS !== undefined && Number(electionAgeS) <= RECENT_ELECTION_S ? "yes" : "unknown";
}

/**
 * Reads whether a member says that it has no leader (S19).
 *
 * Its status is not always available. Without a quorum nobody can log in, and after a start etcd answers no client until it has had
 * a leader. So the metrics come next, which need no password, and last the member's own log.
 *
 * @module
 */
import { type Asks, outputOf, type Tri } from "quorate";
import { idOf, type JsonObject } from "./json.ts";

/** A voter without a leader starts an election after at most two election timeouts. Few sites set that timeout above 5 s. */
const RECENT_S = 12;

export function leaderlessOf(asks: Asks, status: JsonObject | undefined): Tri {
  if (status !== undefined) return idOf(status.leader) === undefined ? "yes" : "no";
  const metrics = outputOf(asks.metrics) ?? "";
  const hasLeader = /^etcd_server_has_leader ([01])$/m.exec(metrics)?.[1];
  const answering = /^etcd_server_id\{server_id="(\w+)"\}/m.exec(metrics)?.[1];
  const own = outputOf(asks.disk)?.split(/\s/)[1] ?? answering;
  if (hasLeader !== undefined && answering === own) return hasLeader === "0" ? "yes" : "no";
  const ageS = /^(\d+)\n$/.exec(outputOf(asks.election) ?? "")?.[1];
  return ageS !== undefined && Number(ageS) <= RECENT_S ? "yes" : "unknown";
}

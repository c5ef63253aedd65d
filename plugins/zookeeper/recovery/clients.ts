/**
 * What a recovery means for ZooKeeper's clients; sessions.sh ends the sessions.
 *
 * @module
 */
import type { Consequences, RecoverySource } from "quorate";
import { mayHaveStaleRecords } from "../settings/forced_snapshots.ts";
import type { HistoryDetails } from "./history_details.ts";

export const zookeeperConsequences = (source: RecoverySource): Consequences => ({
  clients: [...sessionEffects(source), ...unprovenRecords(source)],
});

function sessionEffects({ behind }: RecoverySource): readonly string[] {
  if (behind === undefined) return ["Sessions and their ephemeral znodes stay"];
  const sessions = behind.ageMs === 0
    ? "The age of the data is unknown, so all sessions end before a client can connect, with their ephemeral znodes"
    : "Sessions that would have expired since the data was written end before a client can connect, with their " +
      "ephemeral znodes. Longer sessions stay";
  return [
    sessions,
    "Restart the clients that cache znodes or do not open a new session: no watch reports data that went back",
  ];
}

/** Without a quorum, no leader's log can show whether these records were committed (history/restart.ts). */
function unprovenRecords({ case: kind, node, seen, surveyed, snapshot }: RecoverySource): readonly string[] {
  const { epochEnds = [] }: HistoryDetails = (kind === "recover" ? surveyed[node.name] : snapshot)?.details ??
    {};
  if (epochEnds.length === 0 || !mayHaveStaleRecords(node.name, seen)) return [];
  return [
    `A leader may have had forceSnapshotSync, so Quorate cannot rule out that the data has writes which were never committed, ` +
    `at zxid ${epochEnds.join(" and ")} or just before. They could override later writes to the same znodes`,
  ];
}

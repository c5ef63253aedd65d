/**
 * What a recovery means for ZooKeeper's clients; sessions.sh ends the sessions.
 *
 * @module
 */
import type { Consequences, RecoverySource } from "quorate";

export function zookeeperConsequences({ behind }: RecoverySource): Consequences {
  if (behind === undefined) return { clients: ["Sessions and their ephemeral znodes stay"] };
  const sessions = behind.ageMs === 0
    ? "The age of the data is unknown, so all sessions end before a client can connect, with their ephemeral znodes"
    : "Sessions that would have expired since the data was written end before a client can connect, with their " +
      "ephemeral znodes. Longer sessions stay";
  return {
    clients: [
      sessions,
      "Restart the clients that cache znodes or do not open a new session: no watch reports data that went back",
    ],
  };
}

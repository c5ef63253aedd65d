/**
 * Finds servers that run with `forceSnapshotSync`, a flag for ZooKeeper's own tests.
 *
 * A leader with it never tells a returning server to drop a record that was not committed (LearnerHandler.syncFollower). That server
 * keeps its log, and replays the record at its next start. If it then leads, the record overrides acknowledged writes on all servers.
 *
 * The flag cannot be turned off without a restart, so history/restart.ts compares the logs first. Only planned restarts wait for that.
 *
 * @module
 */
import type { NodeFacts, NodeReading, Observation } from "quorate";
import { isTrue } from "../check/member_list.ts";
import { detailsOf } from "../details.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { valueOn } from "./given.ts";

const KEY = "forceSnapshotSync";
export const FORCE_SNAPSHOTS = `-Dzookeeper.${KEY}=true`;

/** A server whose flags cannot be read may have this one. */
const mayForceSnapshots = ({ nodes }: Pick<Observation, "nodes">): boolean =>
  Object.values(nodes).some((facts) => facts.hasUnreadSettings === true || isTrue(valueOn(facts, KEY)));

/**
 * Whether a leader with the flag may have left a record in the log on this node. That outlasts the flag: once the other servers have
 * been restarted with the key in zoo.cfg that overrides it, this one is in doubt until it has been restarted with that key too.
 */
export function mayHaveStaleRecords(node: string, seen: Pick<Observation, "nodes">): boolean {
  const hasKey = (facts: NodeFacts | undefined): boolean => facts?.settings?.[KEY] !== undefined;
  const isRestartedWithKey = hasKey(seen.nodes[node]) && !detailsOf(seen.nodes[node]).restartDue;
  return mayForceSnapshots(seen) || (Object.values(seen.nodes).some(hasKey) && !isRestartedWithKey);
}

/** The way out, which restarts the servers through Quorate. */
const wayWithoutForcedSnapshots = (
  { configureMembers }: Pick<ZooKeeperOptions, "configureMembers">,
): string =>
  configureMembers
    ? `set ${KEY}: "false" under options.settings, and run \`quorate apply\``
    : "delete that flag from the units, reload systemd, and run `quorate restart SERVICE`";

export const FORCED_SNAPSHOTS_HARM =
  "so a restart can revive an uncommitted write, and lose acknowledged ones";

export function withForcedSnapshotsNotice(reading: NodeReading, options: ZooKeeperOptions): NodeReading {
  if (!isTrue(reading.running?.[KEY]?.value)) return reading;
  const text = `ZooKeeper runs with ${KEY}, ${FORCED_SNAPSHOTS_HARM}. Restart no server by hand: ${
    wayWithoutForcedSnapshots(options)
  }`;
  return { ...reading, notices: [...reading.notices, { code: "setting", certainty: "proven", text }] };
}

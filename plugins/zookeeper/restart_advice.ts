/**
 * Advice that restarts working servers. It names the hosts, and starts with what must hold before the first restart.
 *
 * @module
 */
import { type Member, type Observation, quorumOf, voters } from "quorate";

/** What is known of an ensemble's voters. */
export interface Voters {
  /** Their hosts. */
  readonly all: readonly string[];
  /** The hosts whose server was not seen to serve. */
  readonly unconfirmed: readonly string[];
  /** The hosts that may never serve again, so that waiting for them is no way out. */
  readonly lost?: readonly string[];
}

/** The member is down, and its host cannot be reached. */
export const isLost = (seen: Observation, member: Member): boolean =>
  member.health === "unhealthy" && seen.nodes[member.node ?? ""]?.reached !== true;

export const votersIn = (seen: Observation): Voters => {
  const names = (members: Observation["members"]) => members.map((m) => m.node ?? m.name);
  return {
    all: names(voters(seen)),
    unconfirmed: names(voters(seen).filter((m) => m.health !== "healthy")),
    lost: names(voters(seen).filter((m) => isLost(seen, m))),
  };
};

/** Advice to make `change` on the hosts `on`, and to restart their servers. */
export function withRestarts(
  change: string,
  { all, unconfirmed, lost = [] }: Voters,
  on: readonly string[] = all.filter((host) => !lost.includes(host)),
): string {
  const hosts = on.length === 0 ? "each server" : on.join(", ");
  const how =
    `${change}. Make this change and restart ZooKeeper on ${hosts}: one at a time, the leader last, and wait each time ` +
    "until the server serves again";
  if (all.length > 0 && all.length < 3) {
    return `choose a time when clients can wait, because each restart stops the service. Then ${how}`;
  }
  const stoppable = all.length - unconfirmed.length > quorumOf(all.length, 0).needed;
  if (stoppable) return how;
  if (lost.length > 0 && lost.length === unconfirmed.length) {
    return `bring ${
      lost.join(", ")
    } back first. If that is impossible, choose a time when clients can wait, because each ` +
      `restart stops the service (no data is at risk). Then ${how}`;
  }
  return `do not restart a working server until all servers are serving${
    unconfirmed.length === 0 ? "" : `; Quorate could not confirm that for ${unconfirmed.join(", ")}`
  }. Then ${how}`;
}

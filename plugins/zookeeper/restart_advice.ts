/**
 * Advice that restarts working servers.
 *
 * @module
 */
import { type Member, type Observation, quorumOf, type Refusal } from "quorate";

/** What is known of an ensemble's voters. */
export interface Voters {
  /** Their hosts. */
  readonly all: readonly string[];
  /** The hosts whose server was not seen to serve. */
  readonly unconfirmed: readonly string[];
}

/** The member is down, and its host cannot be reached. */
export const isLost = (seen: Observation, member: Member): boolean =>
  member.health === "unhealthy" && seen.nodes[member.node ?? ""]?.reached !== true;

/** The effect of a change of zoo.cfg by hand. `otherwise`: advice that helps without a restart. */
export const restartsByHand = (otherwise?: string): Refusal["effect"] => ({
  does: "restarts",
  byHand: true,
  ...otherwise !== undefined && { otherwise },
});

/** Advice to make `change` on the hosts `on`. Only for adoption, which has no observation that the rules could judge. */
export function withRestarts(
  change: string,
  { all, unconfirmed }: Voters,
  on: readonly string[] = all,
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
  return `do not restart a working server until all servers are serving${
    unconfirmed.length === 0 ? "" : `; Quorate could not confirm that for ${unconfirmed.join(", ")}`
  }. Then ${how}`;
}

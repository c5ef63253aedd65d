/**
 * Advice that restarts working servers.
 *
 * @module
 */
import { type AdviceText, advise, type Member, type Observation, type Refusal, voters } from "quorate";

/** Whether the member is down, and its host cannot be reached. */
export const isLost = (seen: Observation, member: Member): boolean =>
  member.health === "unhealthy" && seen.nodes[member.node ?? ""]?.reached !== true;

/** Whether no server can be restarted without a pause, and no server is expected back from maintenance. */
export const hasNoneToSpare = (seen: Observation): boolean =>
  seen.quorum.healthy === seen.quorum.needed && voters(seen).length > 1 &&
  voters(seen).every((m) => m.health !== "unknown" && !m.maintenance);

export const ALLOW_PAUSE = advise(
  { set: "options.allowPause: true" },
  ".",
  { note: "Quorate then restarts the servers anyway, and clients wait a few seconds during each restart" },
);

/** The effect of a change of zoo.cfg by hand. `otherwise`: advice that helps without a restart. */
export const restartsByHand = (otherwise?: AdviceText): Refusal["effect"] => ({
  does: "restarts",
  byHand: true,
  ...otherwise !== undefined && { otherwise },
});

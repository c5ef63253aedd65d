/**
 * Advice that restarts working servers.
 *
 * @module
 */
import type { AdviceText, Member, Observation, Refusal } from "quorate";

/** Whether the member is down, and its host cannot be reached. */
export const isLost = (seen: Observation, member: Member): boolean =>
  member.health === "unhealthy" && seen.nodes[member.node ?? ""]?.reached !== true;

/** The effect of a change of zoo.cfg by hand. `otherwise`: advice that helps without a restart. */
export const restartsByHand = (otherwise?: AdviceText): Refusal["effect"] => ({
  does: "restarts",
  byHand: true,
  ...otherwise !== undefined && { otherwise },
});
